import { describe, expect, test } from 'vitest'
import type { Directives } from '../../../../support/core/settings.ts'
import { NOW, tokenFor } from '../../../../support/token/tokens.ts'
import { closeOf, login, NO_CHANNEL, pmessage, revocable } from './support.ts'

const CUTOFF_MS = NOW * 1000 + 250
const REMOVE = `REVOKE CHANNEL room:9 FOR SUB 42 BEFORE ${CUTOFF_MS}`
const GRANTS = { channels: ['room:*'] }

function rooms(directives: Directives = {}) {
  const tested = revocable({
    history: [['room:*']],
    'ws-revocation': 'unsubscribe',
    ...directives,
  })
  tested.server.history.start()
  return tested
}

describe('TOKEN REVOKE CHANNEL with BEFORE', () => {
  test.each([
    'SUBSCRIBE room:9',
    'SSUBSCRIBE room:9',
    'PUBLISH room:9 hi',
    'XSUBSCRIBE STREAMS room:9 0',
    'XRANGE room:9 - +',
    'XREVRANGE room:9 + -',
  ])('denies %s to an older token, and allows it after AUTH with a later one', async (line) => {
    const { session, token, publish } = rooms()
    publish('room:9', 'kept')
    const client = await session(GRANTS)
    expect(await token(REMOVE)).toBe(':0\r\n')
    expect(client.send(...line.split(' '))).toBe(NO_CHANNEL)
    await login(client, tokenFor(GRANTS, { iat: NOW + 1 }))
    expect(client.send(...line.split(' '))).toMatch(/^[>*:]/)
  })

  test.each([
    ['the same whole second', NOW, false],
    ['the same millisecond', NOW + 0.25, false],
    ['the next millisecond', NOW + 0.251, true],
    ['the next second, within jwt-leeway', NOW + 1, true],
    ['an unknown time', undefined, false],
  ])('compares the cutoff with a token of %s', async (_time, iat, isAllowed) => {
    const { session, token } = rooms()
    await token(REMOVE)
    const client = await session(GRANTS, { iat })
    expect(client.send('PUBLISH', 'room:9', 'hi')).toBe(isAllowed ? ':0\r\n' : NO_CHANNEL)
  })

  test.each(['FOR SUB 42', 'FOR GROUP acme', 'FROM default'])(
    'with %s ends and counts only the subscriptions of older tokens',
    async (scope) => {
      const { session, token, publish } = rooms()
      const grants = { ...GRANTS, group: 'acme' }
      const [older, later] = [await session(grants), await session(grants, { iat: NOW + 1 })]
      for (const client of [older, later]) client.send('XSUBSCRIBE', 'STREAMS', 'room:9', '$')
      expect(await token(`REVOKE CHANNEL room:9 ${scope} BEFORE ${CUTOFF_MS}`)).toBe(':1\r\n')
      expect(older.read()).toContain('xunsubscribe')
      expect(later.read()).toBe('')
      publish('room:9', 'hi')
      expect(older.read()).toBe('')
      expect(later.read()).toContain('xmessage')
    },
  )

  test('filters a pattern subscription by the token that the connection has now', async () => {
    const { session, token, publish } = rooms()
    const client = await session(GRANTS)
    client.send('PSUBSCRIBE', 'room:*')
    await token(REMOVE)
    client.read()
    const received = (channel: string): string => {
      publish(channel, 'hi')
      return client.read()
    }
    expect(received('room:9')).toBe('')
    expect(received('room:8')).toBe(pmessage('room:*', 'room:8', 'hi'))
    await login(client, tokenFor(GRANTS, { iat: NOW + 1 }))
    expect(received('room:9')).toBe(pmessage('room:*', 'room:9', 'hi'))
    await login(client, tokenFor(GRANTS))
    expect(received('room:9')).toBe('')
  })

  test('lasts as long as a session of an older token can, and rejects a shorter TTL', async () => {
    const { server, token } = rooms({ 'jwt-max-lifetime': '3600' })
    expect(await token(`${REMOVE} TTL 3629`)).toBe(
      '-ERR TTL is too short: matching tokens may be valid for another 3630 seconds\r\n',
    )
    await token(REMOVE)
    server.clock.advance(3_629_000)
    expect(server.tokens.revocations.size).toBe(1)
    server.clock.advance(2_000)
    expect(server.tokens.revocations.size).toBe(0)
  })

  test('is extended when jwt-max-lifetime is raised', async () => {
    const { server, admin, token } = rooms({ 'jwt-max-lifetime': '60' })
    await token(REMOVE)
    expect(await admin.sendAndWait('CONFIG', 'SET', 'jwt-max-lifetime', '3600')).toBe('+OK\r\n')
    server.clock.advance(3_000_000)
    const client = server.connect()
    await login(client, tokenFor(GRANTS))
    expect(client.send('SUBSCRIBE', 'room:9')).toBe(NO_CHANNEL)
  })

  test('closes a session that outlives it after token-expiry-grace was raised', async () => {
    const { server, admin, session, token } = rooms({ 'jwt-max-lifetime': '60' })
    await token(REMOVE)
    expect(await admin.sendAndWait('CONFIG', 'SET', 'token-expiry-grace', '600')).toBe('+OK\r\n')
    const older = await session(GRANTS, { exp: NOW + 60 })
    const later = await session(GRANTS, { iat: NOW + 1, exp: NOW + 61 })
    server.clock.advance(89_000)
    expect(older.client.closed).toBe(false)
    server.clock.advance(2_000)
    older.read()
    expect(closeOf(older)?.reason).toContain('expired')
    expect(later.client.closed).toBe(false)
  })

  test('TOKEN EXPLAIN names a later token as the fix', async () => {
    const { token } = rooms()
    await token(REMOVE)
    expect(await token(`EXPLAIN ${tokenFor(GRANTS)} SUBSCRIBE room:9`)).toContain(
      `issue a token with an 'iat' after ${NOW}.25, or TOKEN UNREVOKE 1`,
    )
  })
})
