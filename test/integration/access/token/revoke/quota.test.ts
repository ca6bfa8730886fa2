import { describe, expect, test } from 'vitest'
import { MOST_ENDED } from '../../../../../server/access/token/revoke/ended.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'
import { TestCore } from '../../../../support/core/test-core.ts'
import { NOW, revocationOrder, tokenFor } from '../../../../support/token/tokens.ts'
import { login, NO_CHANNEL, revocable } from '../../../../unit/access/token/revoke/support.ts'

const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000]
const CUTOFFS = ['SUB 42', 'CHANNEL room FOR SUB 42', 'CHANNEL room'].map(
  (target) => `${target} BEFORE NOW${target.includes('FOR') ? '' : ' PURPOSE RECHECK'}`,
)

/** Adds sign-outs of other users, as the command would with the default lifetime. */
function signOut(server, count) {
  const nowMs = server.clock.wallMs()
  for (let at = 0; at < count; at++) {
    const order = { target: `${nowMs}-${at}`, beforeMs: nowMs, expiresAtMs: nowMs + DAY_MS }
    server.tokens.revocations.add(revocationOrder(order), 'backend', 0)
  }
}

function withQuota(quota) {
  const tested = revocable()
  const { server } = tested
  const table = server.tokens.revocations
  table.usageOf = () => table.size / quota
  const pass = (ms) => (server.clock.advance(ms), server.turn.end())
  const setLifetime = (seconds) => (server.set('jwt-max-lifetime', `${seconds}`), pass(0))
  const works = async (claims) => {
    const client = server.connect()
    const reply = await login(client, tokenFor({ channels: ['room'] }, claims))
    return reply.startsWith('+OK') && client.send('SUBSCRIBE', 'room') !== NO_CHANNEL
  }
  return { ...tested, table, pass, setLifetime, works }
}

describe.each(CUTOFFS)('at a full quota, %s', (words) => {
  test('makes room once a lower lifetime has run out, and not before', async () => {
    const { token, table, pass, setLifetime, works } = withQuota(1)
    await token(`REVOKE ${words}`)
    pass(HOUR_MS)
    expect(await token('REVOKE SUB 7')).toContain('-TRYAGAIN too many')
    setLifetime(3600)
    pass(4_000)
    expect([table.size, await works({})]).toEqual([1, false])
    pass(26_000)
    expect(await token('REVOKE SUB 7')).toBe(':0\r\n')
  })

  test('ends within the call that lowers the lifetime', async () => {
    const { server, token, pass } = withQuota(1)
    await token(`REVOKE ${words}`)
    pass(2 * HOUR_MS)
    server.set('jwt-max-lifetime', '3600')
    expect(await token('REVOKE SUB 7')).toBe(':0\r\n')
  })

  test.each([0, MOST_ENDED])(
    'applies again if the lifetime is raised, beside %i others',
    async (others) => {
      const { server, token, table, pass, setLifetime, works } = withQuota(1 + others)
      await token(`REVOKE ${words}`)
      signOut(server, others)
      pass(2 * HOUR_MS)
      for (const _ of [1, 2]) setLifetime(3600)
      expect(table.size).toBe(0)
      setLifetime(86_400)
      const times = [NOW, NOW + 60].map((iat) => ({ iat, exp: iat + 86_400 }))
      expect([await works(times[0]), await works(times[1])]).toEqual([false, true])
    },
  )

  test('outlasts a token without iat that the lower lifetime rejects only for a while', async () => {
    const { token, pass, setLifetime, works } = withQuota(1)
    const undated = { iat: undefined, exp: NOW + 5 * 3600 }
    expect(await works(undated)).toBe(true)
    await token(`REVOKE ${words}`)
    setLifetime(3600)
    pass(4.5 * HOUR_MS)
    expect([await works(undated), await token('REVOKE SUB 7')]).toEqual([
      false,
      expect.stringContaining('-TRYAGAIN too many'),
    ])
  })
})

test.each([
  ['SUB 42', 2],
  ['JTI t', 1],
  ['SUB 42 PERSIST', 1],
  ['SUB 42 HARD TTL 86400', 1],
  ['CHANNEL room TTL 86400', 1],
])('a lower lifetime does not shorten %s, with a quota of %i', async (words, quota) => {
  const { token, table, pass, setLifetime } = withQuota(quota)
  await token(`REVOKE ${words}`)
  setLifetime(3600)
  pass(2 * HOUR_MS)
  expect(table.size).toBe(1)
})

test.each([
  [50, 86_400, 1],
  [6, 86_400, 7],
  [2, 86_400, undefined],
  [50, 3_600, undefined],
])(
  '%i calls a second with a lifetime of %i s cause a warning in minute %s',
  async (rate, lifetime, expected) => {
    const { log, lines } = recordedLog()
    const server = new TestCore({ 'jwt-max-lifetime': `${lifetime}` }, log)
    await login(server.connect(), tokenFor({}, { exp: NOW + 900 }))
    const warnings = () => lines.filter(({ quota }) => quota === 'routine')
    let minute = 0
    while (minute < 10 && warnings().length === 0) {
      minute++
      server.clock.advance(30_000)
      signOut(server, 60 * rate)
      server.clock.advance(30_000)
      await server.connect().sendAndWait('TOKEN', 'REVOKE', 'SUB', '7')
    }
    expect(warnings().length > 0 ? minute : undefined).toBe(expected)
    for (const { msg, directives } of warnings()) {
      expect(msg).toMatch(/jwt-max-lifetime, which is 86400 s.* 900 s/)
      expect(directives).toEqual(['jwt-max-lifetime'])
    }
  },
)

test('merged repeats cause no warning', async () => {
  const { server, token } = revocable()
  for (let at = 0; at < 2_000; at++) await token(`REVOKE SUB ${at % 10}`)
  expect(server.tokens.revocations.watch.warning).toBeUndefined()
})

test('the error of a full quota names the setting, and the longest lifetime of a token', async () => {
  const { session, token } = withQuota(1)
  for (const seconds of [900, 60]) await session(undefined, { exp: NOW + seconds })
  await token('REVOKE SUB 7')
  expect(await token('REVOKE SUB 8')).toMatch(
    /^-TRYAGAIN too many.*jwt-max-lifetime.*86400 s.* 900 s/,
  )
})
