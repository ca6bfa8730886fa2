import { describe, expect, test } from 'vitest'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import type { Directives } from '../../../support/core/settings.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { compact, hmac, NOW, payload, tokenFor } from '../../../support/token/tokens.ts'

const NO_COMMAND = "-NOPERM User jwt:42 has no permissions to run the 'subscribe' command"
const NO_CHANNEL = '-NOPERM No permissions to access a channel'

function start(directives: Directives = {}) {
  const { log, lines } = recordedLog()
  const server = new TestCore(directives, log)
  server.setUser('role:member', 'off resetchannels +subscribe &news &room:{claim.rooms[]}')
  const logIn = async (token: string, transport: 'tcp' | 'websocket' = 'tcp') => {
    const client = server.connect({ transport })
    return { client, reply: await client.sendAndWait('AUTH', 'jwt', token) }
  }
  return { server, logIn, warnings: () => lines.filter(({ msg }) => msg.startsWith('token has')) }
}

test.each([
  [undefined, 1],
  [Buffer.alloc(32), 0],
])(
  "only a signed token from the future causes a warning of its issuer's clock: %#",
  async (secret, count) => {
    const { log, lines } = recordedLog()
    const token = compact({ alg: 'HS256' }, payload({ iat: NOW + 8 }), hmac(secret))
    await new TestCore({}, log).connect().sendAndWait('AUTH', 'jwt', token)
    const warnings = lines.filter(({ level, msg }) => level === 'warn' && msg.includes('clock'))
    expect(warnings).toHaveLength(count)
  },
)

describe('A missing or unknown role', () => {
  test.each([
    [{}, `${NO_COMMAND}: the token has no role and grants no channels`, {}],
    [
      { roles: ['membr'] },
      `${NO_COMMAND}: the token has an unknown role: "membr"`,
      { role: 'membr' },
    ],
    [
      { roles: ['member', 'gäst', 'a"b'] },
      `${NO_CHANNEL}: the token has unknown roles: "g\xc3\xa4st", "a\\"b"`,
      { role: 'gäst a"b' },
    ],
  ])('%j is named in the denial and in the log', async (grants, denial, fields) => {
    const { logIn, warnings } = start()
    const { client } = await logIn(tokenFor(grants))
    expect(client.send('SUBSCRIBE', 'secret')).toBe(`${denial}\r\n`)
    expect(warnings()).toMatchObject([{ level: 'warn', user: 'jwt:42', ...fields }])
  })

  test.each([{ roles: ['member'] }, { channels: [] }])('%j is neither', async (grants) => {
    const { logIn, warnings } = start()
    const { client } = await logIn(tokenFor(grants))
    expect([client.send('SUBSCRIBE', 'secret'), warnings()]).toEqual([`${NO_CHANNEL}\r\n`, []])
  })

  test('is no mistake where acl-pubsub-default grants all channels', async () => {
    const { logIn, warnings } = start({ 'acl-pubsub-default': 'allchannels' })
    await logIn(tokenFor({}))
    expect(warnings()).toEqual([])
  })

  test('is sampled, and obeys hide-user-data-from-log', async () => {
    const { logIn, warnings } = start({ 'hide-user-data-from-log': 'yes' })
    for (let count = 0; count < 15; count++) await logIn(tokenFor({ roles: ['membr'] }))
    expect(warnings().map(({ user, role }) => [user, role])).toEqual(
      Array.from({ length: 10 }, () => ['(hidden)', '(hidden)']),
    )
  })
})

describe('A token over a limit', () => {
  const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `${at}`)
  const SIGNED_LIMITS = [
    ['too many entries in channels: the maximum is 256', { respcast: { channels: names(257) } }],
    [
      'too many channel patterns: the maximum is 256',
      { respcast: { channels: names(200), deny: names(57) } },
    ],
    [
      'token roles expand to more than 256 channel patterns',
      { respcast: { roles: ['member'] }, rooms: names(257) },
    ],
    [
      'info in the grants claim has 602 bytes of JSON, the maximum is 512',
      { respcast: { info: 'x'.repeat(600) } },
    ],
  ] as const
  const signed = (claims: Record<string, unknown>, secret?: Buffer): string =>
    compact({ alg: 'HS256' }, payload(claims), hmac(secret))

  test.each([
    ...SIGNED_LIMITS,
    ['token is longer than 32768 bytes', { x: 'x'.repeat(25_000) }] as const,
  ])('is told: %s', async (reason, claims) => {
    const { logIn } = start()
    expect((await logIn(signed(claims))).reply).toBe(`-WRONGPASS invalid token: ${reason}\r\n`)
    const { client } = await logIn(signed(claims), 'websocket')
    expect(client.sink.ends).toEqual([
      { code: 4401, reason: `unauthorized||invalid token: ${reason}` },
    ])
  })

  test.each(SIGNED_LIMITS)('is not told with a wrong signature: %s', async (_reason, claims) => {
    const { reply } = await start().logIn(signed(claims, Buffer.alloc(32)))
    expect(reply).toBe('-WRONGPASS invalid token\r\n')
  })

  test('is told the limit even if it is too large to be read', async () => {
    const { server, logIn } = start()
    server.setUser('default', 'off')
    const huge = 'x'.repeat(50_000)
    expect((await logIn(huge)).reply).toBe(
      '-ERR Protocol error: unauthenticated bulk length: token is longer than 32768 bytes\r\n',
    )
    expect((await logIn(huge, 'websocket')).client.sink.ends).toEqual([
      { code: 4401, reason: 'unauthorized||log in first, with a token of at most 32768 bytes' },
    ])
  })
})

describe.each([
  [{ sub: 42 }, "'sub' claim must be a string"],
  [{ sub: null }, "'sub' claim must be a string"],
  [{ iat: '1700000000' }, "'iat' claim must be a Unix time in seconds"],
  [{ iat: NOW + 8 }, "'iat' claim is in the future, by 8 s. Check the issuer's clock"],
  [
    { nbf: NOW + 8 },
    "token is not valid yet: 'nbf' claim is in the future. Check the issuer's clock",
  ],
  [{ respcast_settle: 1 }, "'respcast_settle' claim must be true or false"],
  // A nil slice of Go, and an array of PHP with a gap in its keys.
  [{ respcast: { subscribe: null } }, 'subscribe in the grants claim must be an array'],
  [{ respcast: { presence: { 1: 'a' } } }, 'presence in the grants claim must be an array'],
  [{ respcast: { subscibe: [] } }, 'unknown key "subscibe" in the grants claim'],
])('A token with the malformed claim %j', (claims, reason) => {
  const closeOf = async (secret) => {
    const token = compact({ alg: 'HS256' }, payload(claims), hmac(secret))
    const { logIn } = start()
    expect((await logIn(token)).reply).toBe('-WRONGPASS invalid token\r\n')
    return (await logIn(token, 'websocket')).client.sink.ends[0].reason
  }

  test('closes a WebSocket with the name of the claim', async () => {
    expect(await closeOf()).toContain(`unauthorized||invalid token: ${reason}`)
  })

  test('reveals nothing with a wrong signature', async () => {
    expect(await closeOf(Buffer.alloc(32))).toBe('unauthorized||invalid token')
  })
})

describe('After a logout, as docs/reference/revocation.md lists it', () => {
  test.each([
    ['by default', {}, [], 5, 6],
    ['with jwt-leeway 0', { 'jwt-leeway': '0' }, [], 0, 1],
    ['with BEFORE', {}, ['BEFORE', `${NOW * 1000}`], 0, 1],
    ['with BEFORE and a fractional iat', {}, ['BEFORE', `${NOW * 1000}`], 0, 0.002],
  ])('%s, the first token that logs in', async (_name, directives, options, rejected, accepted) => {
    const { server, logIn } = start(directives)
    await server.connect().sendAndWait('TOKEN', 'REVOKE', 'SUB', '42', ...options)
    server.clock.advance(accepted * 1000)
    const after = async (seconds: number): Promise<string> =>
      (await logIn(tokenFor({ roles: ['member'] }, { iat: NOW + seconds }))).reply
    expect([await after(rejected), await after(accepted)]).toEqual([
      '-WRONGPASS token revoked\r\n',
      '+OK\r\n',
    ])
  })
})
