import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createBackend } from '../../../../../server/backend/index.ts'
import { AUD, ISS, NOW, SECRET, tokenFor } from '../../../../support/token/tokens.ts'
import { closeOf, login, NO_CHANNEL, revocable } from './support.ts'

const BEFORE = `BEFORE ${NOW * 1000}`
const GRANTS = { subscribe: ['room:7'] }
const claims = (seconds, more = {}) => ({ iat: NOW + seconds, respcast_settle: true, ...more })

describe.each([
  `SUB 42 ${BEFORE}`,
  `SUB 42 ${BEFORE} PURPOSE RECHECK`,
  `CHANNEL room:7 FOR SUB 42 ${BEFORE}`,
  `CHANNEL room:7 ${BEFORE} PURPOSE RECHECK`,
  `CHANNEL room:* ${BEFORE} PURPOSE RECHECK`,
])('after REVOKE %s', (words) => {
  test.each([0.001, 15])(
    'a token from %d s later is asked to refresh, and ends whatever the grace',
    async (seconds) => {
      const { server, session, token } = revocable({ 'token-expiry-grace': '600' })
      await token(`REVOKE ${words}`)
      server.clock.advance(15_000)
      const client = await session(GRANTS, claims(seconds))
      server.clock.advance(3_000)
      expect(client.read()).toContain('expiring')
      server.clock.advance(38_000)
      client.read()
      expect(closeOf(client).code).toBe(4401)
      await expect(session(GRANTS, claims(seconds))).rejects.toThrow('token expired')
      expect(await token(`EXPLAIN ${tokenFor(GRANTS, claims(seconds))}`)).toContain(
        `1 ${words.split(' ')[0]}`,
      )
    },
  )

  test('other tokens keep their lifetime', async () => {
    const { server, session, token } = revocable()
    await token(`REVOKE ${words}`)
    server.clock.advance(60_000)
    const clients = [
      await session(GRANTS, claims(15.1)),
      await session(GRANTS, claims(1, { respcast_settle: undefined })),
      await session({ subscribe: ['news'] }, claims(1, words.startsWith('SUB') && { sub: '43' })),
    ]
    server.clock.advance(600_000)
    expect(clients.map((client) => client.read())).toEqual(['', '', ''])
  })

  test('a session that already had a later token ends too', async () => {
    const { server, session, token } = revocable()
    const client = await session(GRANTS, claims(3))
    await token(`REVOKE ${words}`)
    server.clock.advance(56_000)
    expect(client.client.closed).toBe(true)
  })

  test('a provisional token does not return when the revocation ends', async () => {
    const { server, session, token } = revocable({
      'jwt-max-lifetime': '100',
      'token-expiry-grace': '0',
    })
    await token(`REVOKE ${words}`)
    server.clock.advance(108_000)
    expect(await token('REVOCATIONS')).toBe('*0\r\n')
    await expect(session(GRANTS, claims(12, { exp: NOW + 112 }))).rejects.toThrow('token expired')
  })

  test('the ended record is dropped, although no other ends after it', async () => {
    const { server, token } = revocable({ 'jwt-max-lifetime': '100', 'token-expiry-grace': '0' })
    await token(`REVOKE ${words}`)
    for (const count of [1, 0]) {
      server.clock.advance(108_000)
      expect(server.tokens.revocations.settling.endedCount).toBe(count)
    }
  })
})

test.each([
  ['PURPOSE', 'RECHECK', true],
  ['MESSAGE', 'permissions changed', false],
])(
  'with %s %s, clients and the list are told of a recheck: %s',
  async (option, value, isRecheck) => {
    const { server, admin, session, token } = revocable()
    const client = await session()
    await admin.sendAndWait('TOKEN', 'REVOKE', 'SUB', '42', 'BEFORE', 'NOW', option, value)
    const texts = [
      client.read(),
      await login(server.connect({ transport: 'websocket' }), tokenFor(GRANTS)),
      await token('REVOCATIONS'),
    ]
    expect(texts.map((text) => text.includes('\r\nrecheck\r\n'))).toEqual([
      isRecheck,
      isRecheck,
      isRecheck,
    ])
  },
)

test("a channel's recheck tells a session that only publishes, and is routine", async () => {
  const { server, admin, session, token } = revocable()
  const client = await session({ publish: ['room:*'] })
  await token(`REVOKE CHANNEL room:7 ${BEFORE} PURPOSE RECHECK`)
  expect(client.read()).toContain('outdated')
  expect(client.send('PUBLISH', 'room:7', 'a')).toBe(NO_CHANNEL)
  expect(server.tokens.revocations.usageOf('channels')).toBe(0)
  expect(await admin.sendAndWait('RESPCAST', 'AUDIT', 'MODERATION')).toBe('*0\r\n')
})

test.each([
  ['SUB 42 LIVE', 'requires BEFORE'],
  ['SUB 42 HARD PERSIST PURPOSE RECHECK', 'requires BEFORE'],
  ['ROLE a BEFORE NOW PURPOSE RECHECK', 'does not apply'],
  ['CHANNEL a FOR ROLE b BEFORE NOW PURPOSE RECHECK', 'cannot be combined'],
  ['SUB 42 BEFORE NOW PURPOSE BAN', 'followed by RECHECK'],
])('REVOKE %s is rejected', async (words, text) => {
  expect(await revocable().token(`REVOKE ${words}`)).toContain(text)
})

test('a claim that is not a boolean rejects the token', async () => {
  await expect(revocable().session(GRANTS, { respcast_settle: 1 })).rejects.toThrow('invalid token')
})

test('with fixed grants, a recheck 3 s before the commit ends the access within a minute', async () => {
  const { server, token } = revocable()
  const now = vi.spyOn(Date, 'now').mockImplementation(() => server.clock.wallMs())
  onTestFinished(() => now.mockRestore())
  const backend = createBackend({ env: {}, jwt: { secret: SECRET, issuer: ISS, audience: AUD } })
  const route = backend.tokenRoute({ user: () => '42', grants: () => GRANTS })
  await token(`REVOKE SUB 42 ${BEFORE} PURPOSE RECHECK`)
  server.clock.advance(1_000)
  const early = await (await route(new Request('http://app.test/token', { method: 'POST' }))).text()
  const page = server.connect({ transport: 'websocket' })
  expect(await login(page, early)).toContain('+OK')
  server.clock.advance(58_000)
  page.read()
  expect(closeOf(page)?.code).toBe(4401)
})
