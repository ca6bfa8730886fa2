import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { folderWith } from '../../../../support/folder.ts'
import { ISS, revocationOrder, SECRET } from '../../../../support/token/tokens.ts'
import { revocable } from './support.ts'

const LONG = 'x'.repeat(256)
const USERS = ['42', '43', 'jwt:42', 'CORP\\ann', LONG]
  .map((sub) => ({ name: `jwt:${sub}`, claims: { sub, iss: ISS } }))
  .concat({ name: 'jwt@partner:42', claims: { sub: '42', iss: 'https://partner.example' } })

async function connected() {
  const secret = join(folderWith({ secret: SECRET.toString() }), 'secret')
  const bed = revocable({
    issuer: [
      ['partner', 'issuer', 'https://partner.example'],
      ['partner', 'audience', 'respcast'],
      ['partner', 'secret-file', secret],
      ['partner', 'ceiling', 'default'],
    ],
  })
  const enter = async (claims) => {
    const client = await bed.session(undefined, claims).catch(() => undefined)
    return client?.send('SUBSCRIBE', 'room').startsWith('>') ? client : undefined
  }
  const enterAll = () => Promise.all(USERS.map(({ claims }) => enter(claims)))
  const out = (clients) =>
    USERS.filter((_, at) => clients[at]?.client.closed ?? true).map(({ name }) => name)
  const live = await enterAll()
  expect(out(live)).toEqual([])
  return { ...bed, closed: () => out(live), shutOut: async () => out(await enterAll()) }
}

const NAMES: [string, string[]][] = [
  ['42', ['jwt:42', 'jwt@partner:42']],
  ['jwt:42', ['jwt:42', 'jwt:jwt:42']],
  ['jwt:jwt:42', ['jwt:jwt:42']],
  ['jwt@partner:42', ['jwt@partner:42']],
  ['jwt@unknown:42', []],
  ['CORP\\x5cann', ['jwt:CORP\\ann']],
  ['jwt:CORP\\x5cann', ['jwt:CORP\\ann']],
  [`jwt:${LONG}`, [`jwt:${LONG}`]],
]

describe.each(['SUB % HARD PERSIST', 'SUB %', 'CHANNEL room FOR SUB % TTL 60'])('%s', (form) => {
  test.each([
    ...NAMES,
    ['jwt:43 FROM default', ['jwt:43']],
    ['jwt:42 FROM partner', []],
    ['42 FROM https://partner.example', ['jwt@partner:42']],
  ])('revokes, lists and lifts %s as one', async (name, users) => {
    const { token, closed, shutOut } = await connected()
    const line = `REVOKE ${form.replace('%', name)}`
    expect(await token(`${line} DRYRUN`)).toContain(`sessions\r\n:${users.length}\r\n`)
    expect(await token(line)).toBe(`:${users.length}\r\n`)
    expect([closed(), await shutOut()]).toEqual([users, users])
    const listed = await token('REVOCATIONS')
    expect(listed).toMatch(/^\*1\r\n%\d+\r\n\$2\r\nid\r\n:1\r\n/)
    expect(listed).toContain(`hit\r\n:${users.length}\r\n`)
    for (const user of users) expect(await token(`REVOCATIONS SUB ${user}`)).toBe(listed)
    expect(await token('UNREVOKE 1')).toBe('+OK\r\n')
    expect([await shutOut(), await token('REVOCATIONS')]).toEqual([[], '*0\r\n'])
  })
})

test.each(NAMES)('CLIENT KILL JWT-SUB accepts %s', async (name, users) => {
  const { admin, closed } = await connected()
  admin.send('CLIENT', 'KILL', 'JWT-SUB', name)
  expect(closed()).toEqual(users)
})

test.each(['CLIENT KILL JWT-ISS partner', 'TOKEN REVOKE ISSUER https://partner.example'])(
  'an issuer goes by its alias and its iss: %s',
  async (line) => {
    const { admin, closed } = await connected()
    await admin.sendAndWait(...line.split(' '))
    expect(closed()).toEqual(['jwt@partner:42'])
  },
)

test('the id of either record lifts both', async () => {
  const { token, shutOut } = await connected()
  await token('REVOKE SUB jwt:42 HARD PERSIST')
  expect(await token('REVOCATIONS SUB 42')).toContain('user\r\n$6\r\njwt:42\r\n')
  expect(await token('UNREVOKE 2')).toBe('+OK\r\n')
  expect(await shutOut()).toEqual([])
})

test('a stored record names only its literal subject, and is lifted alone', async () => {
  const { server, token, shutOut } = await connected()
  const ban = revocationOrder({ hard: true, beforeMs: undefined, expiresAtMs: undefined })
  server.tokens.revocations.add({ ...ban, target: 'jwt:42' }, 'default', 0)
  expect(await shutOut()).toEqual(['jwt:jwt:42'])
  server.clock.advance(1)
  await token('REVOKE SUB 42 FROM default HARD PERSIST')
  await token('UNREVOKE 1')
  expect(await shutOut()).toEqual(['jwt:42'])
})
