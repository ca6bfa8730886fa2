import { describe, expect, test, vi } from 'vitest'
import { recordedLog } from '../../../../support/core/recorded-log.ts'
import { TestCore } from '../../../../support/core/test-core.ts'
import {
  COMMITTED,
  coreWithControl,
  nodeRecord,
} from '../../../../support/upstream/fake-control.ts'
import { NOW, tokenFor } from '../../../../support/token/tokens.ts'
import { closeOf, login, revocable } from '../../../../unit/access/token/revoke/support.ts'

const REVOKED = '-WRONGPASS token revoked\r\n'

test.each([
  ['SUB 42', 2],
  ['SUB jwt:42', 4],
  ['CHANNEL room FOR SUB 42 BEFORE NOW', 2],
  ['SUB 42 HARD TTL 60', 9],
  ['SUB 42 PERSIST', 9],
  [`SUB 42 BEFORE ${(NOW + 60) * 1000}`, 9],
])('nine times %s keep %i records', async (line, size) => {
  const { server, token } = revocable()
  for (let i = 0; i < 9; i++) await token(`REVOKE ${line}`)
  expect(server.tokens.revocations.size).toBe(size)
})

test('other issuers, channels and directions are not repeats', async () => {
  const { server, token } = revocable()
  const lines = [
    'SUB 42',
    'SUB 42 FROM default',
    'CHANNEL 42 FOR SUB 42',
    'CHANNEL a FOR SUB 42',
    'CHANNEL a FOR SUB 42 ONLY PUBLISH',
  ]
  for (const line of [...lines, ...lines, ...lines]) await token(`REVOKE ${line} BEFORE NOW`)
  expect(server.tokens.revocations.size).toBe(2 * lines.length)
})

test('a merged call survives its own undo, that of the newest, and a step of the clock', async () => {
  const { server, token } = revocable()
  for (let i = 0; i < 2; i++) await token('REVOKE SUB 42')
  server.clock.stepWall(100_000_000)
  await token('REVOKE SUB 42')
  server.clock.advance(5_000)
  server.clock.stepWall(-100_000_000)
  expect(await token('UNREVOKE 2')).toContain('If it was merged, it still applies')
  expect(await token('UNREVOKE 4')).toBe('+OK\r\n')
  expect(await login(server.connect(), tokenFor({}))).toBe(REVOKED)
})

test("at the limit, a user's earlier removals become a sign-out that spares later tokens", async () => {
  const { server, token, session } = revocable()
  const table = server.tokens.revocations
  vi.spyOn(table, 'usageOf').mockImplementation(() => table.size / 3)
  const [old, fresh] = [await session(undefined, { iat: NOW - 10 }), await session()]
  for (const room of 'abc') {
    await token(`REVOKE CHANNEL ${room} FOR SUB 42 BEFORE ${(NOW - 5) * 1000}`)
    server.clock.advance(1)
  }
  expect(closeOf(old)).toBeUndefined()
  expect(await token('REVOKE SUB 7')).toBe(':0\r\n')
  expect([table.size, closeOf(old)?.code, closeOf(fresh)]).toEqual([3, 4403, undefined])
  expect(await token('REVOKE SUB 8')).toContain('-TRYAGAIN too many')
})

test('the log warns once before the limit', async () => {
  const { log, lines } = recordedLog()
  const server = new TestCore({}, log)
  const table = server.tokens.revocations
  vi.spyOn(table, 'usageOf').mockImplementation(() => table.size / 10)
  const warnings: number[] = []
  for (let i = 0; i < 10; i++) {
    await server.connect().sendAndWait('TOKEN', 'REVOKE', 'SUB', `${i}`)
    warnings.push(lines.filter((line) => JSON.stringify(line).includes('near their limit')).length)
  }
  expect(warnings.join('')).toBe('0000000011')
})

const recheck = (channel) => `REVOKE CHANNEL ${channel} BEFORE NOW PURPOSE RECHECK`

test('1,500 rechecks of three channels keep six records, even with the retired switch off', async () => {
  const { server, token, session } = revocable({ 'token-merge-channel-rechecks': 'no' })
  for (let at = 0; at < 1_500; at++) {
    server.clock.advance(1)
    await token(recheck(`doc:${at % 3}`))
  }
  expect(server.tokens.revocations.size).toBe(6)
  const client = await session({ channels: ['doc:*'] }, { iat: NOW + 1.49 })
  const replies = [0, 1, 2, 3].map((at) => client.send('PUBLISH', `doc:${at}`, 'x')[0])
  expect(replies.join('')).toBe('---:')
})

test("a channel's rechecks absorb no other revocation of that name", async () => {
  const { server, token } = revocable()
  const others = ['SUB 42', 'CHANNEL 42', 'CHANNEL 42 FOR SUB 42', 'CHANNEL 42 FOR ROLE 42']
  for (const line of others) await token(`REVOKE ${line} BEFORE NOW`)
  for (let at = 0; at < 5; at++) await token(recheck('42'))
  expect(server.tokens.revocations.size).toBe(others.length + 2)
})

test('a gateway merges beside its peers', async () => {
  const { server, control } = coreWithControl()
  control.nodes = [{ ...nodeRecord(), leaseEndsMs: Infinity }]
  control.commit = async () => COMMITTED
  for (let at = 0; at < 5; at++)
    await server.connect().sendAndWait('TOKEN', ...recheck('doc:1').split(' '))
  expect(server.tokens.revocations.size).toBe(2)
})

describe.each([
  'SUB 42 PURPOSE RECHECK',
  'SUB 42',
  'CHANNEL a FOR SUB 42',
  'CHANNEL a PURPOSE RECHECK',
])('repeats of %s with an old cutoff', (words) => {
  test.each([
    ['the same', 0, [62, 0]],
    ['an earlier', -5_000, [62, 0]],
    ['a slightly later', 500, [62, 0]],
    ['the same', 0, Array(90).fill(1)],
  ])('and %s time give a provisional token no more time (%#)', async (_, shiftMs, waits) => {
    const directives = { 'auth-failure-delay': '0' }
    const { server, token, session } = revocable(directives)
    await token(`REVOKE ${words} BEFORE ${NOW * 1000}`)
    const repeat = () => token(`REVOKE ${words} BEFORE ${NOW * 1000 + shiftMs}`)
    const expectExpired = () =>
      expect(session(undefined, { iat: NOW + 1, respcast_settle: true })).rejects.toThrow('expired')
    for (const seconds of waits) {
      server.clock.advance(seconds * 1000)
      await repeat()
      if (server.clock.wallMs() >= (NOW + 50) * 1000) await expectExpired()
    }
    server.clock.advance(46_000)
    await repeat()
    await expectExpired()
    expect(server.tokens.revocations.size).toBe(2)
  })
})

test('making room at the limit revives no provisional token', async () => {
  const { server, token, session } = revocable()
  const table = server.tokens.revocations
  vi.spyOn(table, 'usageOf').mockImplementation(() => table.size / 3)
  for (const room of 'abc') {
    await token(`REVOKE CHANNEL ${room} FOR SUB 42 BEFORE ${NOW * 1000}`)
    if (room === 'a') server.clock.advance(62_000)
  }
  await token('REVOKE SUB 7')
  await expect(session(undefined, { iat: NOW + 1, respcast_settle: true })).rejects.toThrow(
    'expired',
  )
})

test('repeats from a slow clock are merged at once', async () => {
  const { server, token } = revocable()
  for (let at = 0; at < 5; at++) {
    server.clock.advance(1_000)
    await token(`REVOKE SUB 42 BEFORE ${server.clock.wallMs() - 20_000}`)
  }
  expect(server.tokens.revocations.size).toBe(2)
})

test('at the limit, repeats from a slow clock still make room for each other', async () => {
  const { server, token } = revocable()
  const table = server.tokens.revocations
  vi.spyOn(table, 'usageOf').mockImplementation(() => table.size / 2)
  for (let at = 0; at < 20; at++) {
    server.clock.advance(5_000)
    expect(await token(`REVOKE SUB 42 BEFORE ${server.clock.wallMs() - 6_000}`)).toBe(':0\r\n')
  }
})
