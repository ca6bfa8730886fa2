import { describe, expect, test, vi } from 'vitest'
import { WATCH_MS, WINDOW_MS } from '../../../../../server/commands/stats/activity.ts'
import { INTERVAL_MS, KEPT_INTERVALS } from '../../../../../server/commands/stats/samples.ts'
import { payloadOf } from '../../../../../server/core/delivery/segment.ts'
import { TrafficMeter } from '../../../../../server/core/pubsub/meter.ts'
import { RespReader } from '../../../../../shared/protocol/resp/reader.ts'
import { plain, type Plain, type PlainMap } from '../../../../support/wire/ask.ts'
import { TestCore, type TestClient } from '../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'

function ask(client: TestClient, ...args: string[]): Plain {
  const reader = new RespReader()
  reader.push(Buffer.from(client.send('RESPCAST', ...args), 'latin1'))
  return plain(reader.next() ?? null)
}

function askTable(client: TestClient, ...args: string[]): Partial<PlainMap>[] {
  const { fields, rows } = ask(client, ...args) as { fields: string[]; rows: Plain[][] }
  return rows.map((row) => Object.fromEntries(fields.map((name, at) => [name, row[at]])))
}

function started(core = new TestCore()): { core: TestCore; admin: TestClient } {
  core.samples.start()
  return { core, admin: core.connect({ protocol: 3 }) }
}

describe('RESPCAST HISTORY', () => {
  test('answers each interval with its own counts and events, and last the open one', async () => {
    const { core, admin } = started()
    core.connect().send('SUBSCRIBE', 'a')
    core.connect().send('PSUBSCRIBE', '*')
    admin.send('PUBLISH', 'a', 'x')
    await core.connect().sendAndWait('AUTH', 'nobody', 'guess')
    core.clock.advance(INTERVAL_MS + 100)
    admin.send('CLIENT', 'KILL', 'ID', '2')
    const rows = askTable(admin, 'HISTORY')
    expect(rows).toMatchObject([
      { 'end-ms': 5_000, 'span-ms': 5_000, published: 1, delivered: 2, clients: 4, 'rss-kb': 6 },
      { 'end-ms': 5_100, 'span-ms': 100, published: 0, delivered: 0, clients: 3, subscribers: 1 },
    ])
    expect(rows.map((row) => row['events'])).toEqual([
      { 'login:unknown-user': 1 },
      { 'closed:killed': 1 },
    ])
    expect(askTable(admin, 'HISTORY', 'AFTER', '5000')).toHaveLength(1)
  })

  test('LAST counts back from now', () => {
    const { core, admin } = started()
    core.clock.advance(21_000)
    const ends = (ms: string) => askTable(admin, 'HISTORY', 'LAST', ms).map((row) => row['end-ms'])
    expect(ends('0')).toEqual([21_000])
    expect(ends('11000')).toEqual([15_000, 20_000, 21_000])
    expect(ends('60000')).toHaveLength(5)
  })

  test('keeps 15 minutes', () => {
    const { core, admin } = started()
    core.clock.advance(20 * 60_000)
    const rows = askTable(admin, 'HISTORY')
    expect(rows).toHaveLength(KEPT_INTERVALS + 1)
    expect(rows[0]).toMatchObject({ 'end-ms': 5 * 60_000 + INTERVAL_MS })
  })

  test('shows a stall of the event loop in its interval alone', () => {
    const { core, admin } = started()
    const onTime = core.clock.monotonicMs.bind(core.clock)
    core.clock.monotonicMs = () => onTime() + 300
    core.clock.advance(INTERVAL_MS)
    expect(askTable(admin, 'HISTORY')).toMatchObject([{ 'lag-ms': 300 }, { 'lag-ms': 0 }])
  })

  test('survives CONFIG RESETSTAT', () => {
    const { core, admin } = started()
    admin.send('PUBLISH', 'a', 'x')
    core.clock.advance(INTERVAL_MS)
    admin.send('CONFIG', 'RESETSTAT')
    expect(askTable(admin, 'HISTORY')).toMatchObject([{ published: 1 }, { published: 0 }])
  })

  test('counts deliveries of messages that others published at the upstream', () => {
    const { core, admin } = started()
    core.connect().send('SUBSCRIBE', 'a')
    core.connect().send('PSUBSCRIBE', '*')
    const payload = payloadOf(Buffer.from('x'))
    core.registry.deliver({ space: 'channel', key: 'a', payload }, 'exact')
    core.registry.deliver({ space: 'channel', key: 'a', payload }, () => true)
    expect(askTable(admin, 'HISTORY')).toMatchObject([{ published: 0, delivered: 2 }])
  })
})

describe('RESPCAST TOP', () => {
  test('ranks the ten busiest channels and the clients of the last window', () => {
    const { core, admin } = started()
    const names = Array.from({ length: 12 }, (_name, at) => `c${at + 1}`)
    core.connect().send('SUBSCRIBE', ...names)
    core.connect().send('ECHO', 'busy before'.repeat(1_000))
    expect(ask(admin, 'TOP')).toMatchObject({ 'span-ms': 0, channels: [] })
    for (const [at, name] of names.entries()) {
      for (let i = 0; i <= at; i++) admin.send('PUBLISH', name, 'xy')
    }
    core.clock.advance(WINDOW_MS)
    expect(ask(admin, 'TOP')).toMatchObject({
      'span-ms': WINDOW_MS,
      channels: [12, 11, 10, 9, 8, 7, 6, 5, 4, 3].map((n) => ({
        name: `c${n}`,
        messages: n,
        bytes: 2 * n,
      })),
      clients: [{ id: 1 }, { id: 2, 'bytes-in': 0 }],
      slow: [],
    })
    core.clock.advance(WINDOW_MS)
    expect(ask(admin, 'TOP')).toMatchObject({ channels: [], clients: [{ id: 1 }] })
  })

  test('ranks many clients in turns', async () => {
    const { core, admin } = started()
    const last = Array.from({ length: 100 }, () => core.connect()).at(-1)
    ask(admin, 'TOP')
    last?.send('ECHO', 'busy'.repeat(1_000))
    let nowMs = core.clock.monotonicMs()
    // Each look at the clock finds that a slice is over.
    core.scheduleOnEventLoop()
    vi.spyOn(core.clock, 'monotonicMs').mockImplementation(() => (nowMs += 3))
    core.clock.advance(WINDOW_MS)
    expect(ask(admin, 'TOP')).toMatchObject({ clients: [] })
    await vi.waitFor(() => {
      expect(ask(admin, 'TOP')).toMatchObject({ clients: [{ id: last?.client.id }, { id: 1 }] })
    })
  })

  test('counts no message unless somebody has asked lately', () => {
    const { core, admin } = started()
    const count = vi.spyOn(TrafficMeter.prototype, 'count')
    core.connect().send('SUBSCRIBE', 'a')
    admin.send('PUBLISH', 'a', 'before')
    ask(admin, 'TOP')
    admin.send('PUBLISH', 'a', 'x')
    core.clock.advance(WATCH_MS)
    admin.send('PUBLISH', 'a', 'after')
    expect(count.mock.calls).toEqual([['message', 'a', 1, 1]])
    count.mockRestore()
  })
})

test('RESPCAST CHANNEL answers traffic and subscribers by user, in each space', () => {
  const { core, admin } = started()
  core.connect().send('PSUBSCRIBE', 'a*')
  core.connect().send('PSUBSCRIBE', 'a*')
  expect(ask(admin, 'CHANNEL', 'a*')).toMatchObject({ subscribers: 0 })
  admin.send('PUBLISH', 'ab', 'xyz')
  core.clock.advance(WINDOW_MS)
  expect(ask(admin, 'CHANNEL', 'a*', 'PATTERN')).toEqual({
    'span-ms': WINDOW_MS,
    sampled: 0,
    messages: 1,
    deliveries: 2,
    bytes: 3,
    subscribers: 2,
    'user-count': 1,
    users: { default: 2 },
  })
})

test('RESPCAST CLIENTS and USAGE know transports and roles, and strangers count for no user', async () => {
  const { core, admin } = started()
  core.setUser('role:a', '+subscribe &a')
  await core
    .connect({ transport: 'websocket', token: tokenFor({ roles: ['a', 'none'] }) })
    .settled()
  core.connect({ transport: 'websocket' })
  const session = { user: 'jwt:42', transport: 'websocket', 'jwt-roles': 'a none' }
  expect(askTable(admin, 'CLIENTS')).toMatchObject([{ transport: 'tcp' }, session, { user: '' }])
  expect(askTable(admin, 'CLIENTS', 'USER', 'jwt:42')).toMatchObject([session])
  expect(ask(admin, 'USAGE')).toEqual({ default: 1, 'role:a': 1 })
})

test('RESPCAST DENIED lists what the caller may not run, at all or on a channel', () => {
  const { core, admin } = started()
  expect(ask(admin, 'DENIED')).toEqual([])
  core.setUser('default', '-client|kill -auth resetchannels &news:*')
  expect(ask(admin, 'DENIED')).toEqual(['client|kill'])
  expect(new Set(ask(admin, 'DENIED', 'news:a') as string[])).toEqual(
    new Set(['client|kill', 'psubscribe']),
  )
  expect(ask(admin, 'DENIED', 'other')).toContain('publish')
})

test('RESPCAST CHANGED compares values, not their spelling, and shows no secret', () => {
  const { core, admin } = started()
  core.set('ws-max-message-out', '16384kb')
  core.set('timeout', '7')
  const changed = ask(admin, 'CHANGED')
  expect(changed).not.toHaveProperty('ws-max-message-out')
  expect(changed).toHaveProperty('timeout', { default: '0', source: 'CONFIG SET' })
  expect(changed).toHaveProperty('jwt-secret', {
    default: '',
    source: 'environment RESPCAST_CONF_JWT_SECRET',
  })
})

test('RESPCAST CHECK spells out the commands and channels of each selector', () => {
  expect(
    ask(started().admin, 'CHECK', '+@all', '-@all', '+publish', '&a', '(allchannels +select|0)'),
  ).toHaveProperty('grants', [
    { commands: ['publish'], channels: ['a'] },
    { commands: ['select|0'], channels: ['*'] },
  ])
})

test.each([
  'HISTORY AFTER',
  'HISTORY AFTER x',
  'HISTORY AFTER -1',
  'HISTORY LAST -1',
  'HISTORY AFTER 1 LAST 1',
  'CLIENTS ROLE a',
  'CHANNEL a b',
  'CHANNEL a SHARD b',
  'DENIED a b',
])('RESPCAST %s is refused', (words) => {
  expect(ask(started().admin, ...words.split(' '))).toMatch(
    /^-ERR (syntax error|value is not an integer)/,
  )
})

describe.each(['CLIENTS', 'USAGE', 'CHANNEL a'])('RESPCAST %s among many clients', (line) => {
  const words = ['RESPCAST', ...line.split(' ')]

  /** @returns Its answer where no time passes, and from then on each look at the clock finds that a slice is over. */
  function crowded() {
    const { core, admin } = started()
    for (let at = 0; at < 100; at++) core.connect().send('SUBSCRIBE', 'a')
    const other = core.connect()
    other.send('PING')
    const atOnce = admin.send(...words)
    let nowMs = core.clock.monotonicMs()
    core.scheduleOnEventLoop()
    vi.spyOn(core.clock, 'monotonicMs').mockImplementation(() => (nowMs += 3))
    return { admin, other, atOnce }
  }

  test('lets others in between, and answers the same', async () => {
    const { admin, other, atOnce } = crowded()
    expect(admin.send(...words)).toBe('')
    expect(other.send('PING')).toBe('+PONG\r\n')
    await admin.settled()
    expect(admin.read()).toBe(atOnce)
  })

  test('is one slice inside EXEC', () => {
    const { admin } = crowded()
    admin.send('MULTI')
    admin.send(...words)
    expect(admin.send('EXEC')).toMatch(/^\*1\r\n%/)
  })
})
