import { expect, test } from 'vitest'
import type { RespValue } from '../../../../../../shared/protocol/resp/types.ts'
import {
  capacityFinding,
  deliveryLagFinding,
  findingsOf,
} from '../../../../../../web/console/model/monitor/findings.ts'
import { History, rateOf } from '../../../../../../web/console/model/monitor/history.ts'

const FIELDS = ['end-ms', 'span-ms', 'events', 'published', 'lag-ms', 'slow', 'clients']

/** Loads rows by gateway into a history. @returns The intervals, and the spans that it asked for. */
async function loadFleet(history: History, nowMs: number, rows: Record<string, RespValue[]>) {
  const spans: unknown[] = []
  const intervals = await history.load((command) => {
    spans.push(command.at(-1))
    return Promise.resolve(
      Object.entries(rows).map(([id, own]) => ({
        gateway: { id, name: id },
        reply: ['fields', FIELDS, 'rows', own],
      })),
    )
  }, nowMs)
  return { intervals, spans }
}

async function load(history: History, ...rows: RespValue[]) {
  return (await loadFleet(history, 0, { a: rows })).intervals
}

test('only recent intervals are reloaded, and the open one is replaced', async () => {
  const history = new History()
  const first = await loadFleet(history, 0, {
    a: [
      [5_000, 5_000, [], 50],
      [6_000, 1_000, [], 7],
    ],
  })
  const { intervals, spans } = await loadFleet(history, 2_000, { a: [[8_000, 3_000, [], 30]] })
  expect([...first.spans, ...spans]).toEqual(['900000', '7000'])
  expect(intervals.map(({ endMs }) => endMs)).toEqual([5_000, 8_000])
  expect(rateOf(intervals, ({ published }) => published)).toBe(10)
  expect(await load(history, [5_000, 5_000, [], 50], [9_000, 4_000, []])).toHaveLength(2)
  history.clear()
  expect(await load(history, [100, 100, []])).toHaveLength(1)
})

test('intervals older than 15 minutes are dropped', async () => {
  const history = new History()
  await load(history, [5_000, 5_000, []], [10_000, 5_000, []], [10_001, 1, []])
  expect(await load(history, [905_000, 1, []])).toMatchObject([{ endMs: 10_000 }, {}])
})

test('a gateway that joins or returns gets its whole history loaded', async () => {
  const history = new History()
  await loadFleet(history, 0, { a: [[1_000, 1_000, []]] })
  const rows = { a: [[3_000, 3_000, []]], b: [[9_000, 4_000, []]] }
  expect((await loadFleet(history, 2_000, rows)).spans).toEqual(['7000', '900000'])
  expect((await loadFleet(history, 4_000, rows)).spans).toEqual(['7000'])
})

test('gateways with different boundaries are added up without losing or doubling a count', async () => {
  const { intervals } = await loadFleet(new History(), 0, {
    young: [
      [5_000, 5_000, ['denied:channel', 1], 500, 40, 0, 7],
      [8_000, 3_000, ['denied:channel', 2], 300, 0, 1, 8],
    ],
    old: [
      [5_000, 5_000, [], 50, 3, 0, 1],
      [10_000, 5_000, ['denied:channel', 4], 50, 3, 0, 2],
      [11_000, 1_000, [], 10, 3, 0, 3],
    ],
  })
  expect(intervals).toMatchObject([
    { endMs: 5_000, published: 250, clients: 8, lagMs: 3, slow: 0 },
    {
      endMs: 10_000,
      published: 550,
      clients: 10,
      lagMs: 40,
      events: new Map([['denied:channel', 5]]),
    },
    {
      endMs: 11_000,
      published: 110,
      clients: 11,
      slow: 1,
      events: new Map([['denied:channel', 2]]),
    },
  ])
})

test('a gateway near its connection limit is named', () => {
  const reading = (clients: string) => ({
    gateway: { id: '1', name: 'left' },
    fields: new Map([
      ['connected_clients', clients],
      ['maxclients', '100'],
    ]),
  })
  expect(capacityFinding(reading('89'))).toEqual([])
  expect(capacityFinding(reading('90'))).toMatchObject([{ detail: '90 of maxclients 100 on left' }])
})

test('old trouble and intended closes need no attention', async () => {
  const intervals = await load(
    new History(),
    [5_000, 5_000, ['login:wrong-password', 3], 0, 900, 1],
    [70_000, 5_000, ['closed:quit', 9], 0, 99, 0, 89],
  )
  expect(findingsOf(intervals)).toEqual([])
})

test('trouble of the last minute is added up, losses first', async () => {
  const intervals = await load(
    new History(),
    [5_000, 5_000, ['login:wrong-password', 3, 'closed:slow-consumer', 1], 0, 250],
    [10_000, 5_000, ['login:token-expired', 4, 'rejected:maxclients', 2], 0, 0, 1, 90],
  )
  expect(findingsOf(intervals).map(({ title }) => title)).toEqual([
    '2 connections rejected',
    '1 connection closed by the server',
    '7 logins rejected',
    '1 slow consumer',
    'Event loop stalled for 250 ms',
  ])
})

test.each([
  [{}, []],
  [{ upstream_lag_usec: '999999' }, []],
  [{ upstream_lag_usec: '3000000' }, [{ detail: 'left is behind the upstream' }]],
])('a delivery lag of a second needs attention: %j', (fields, findings) => {
  const reading = { gateway: { name: 'left' }, fields: new Map(Object.entries(fields)) }
  expect(deliveryLagFinding(reading)).toMatchObject(findings)
})
