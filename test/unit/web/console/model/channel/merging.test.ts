import { describe, expect, test } from 'vitest'
import type { RespValue } from '../../../../../../shared/protocol/resp/types.ts'
import { mergeFollowers } from '../../../../../../web/console/model/channel/followers.ts'
import { mergePatterns } from '../../../../../../web/console/model/channel/patterns.ts'
import { mergeChannel } from '../../../../../../web/console/model/monitor/activity.ts'

const map = (fields: Readonly<Record<string, RespValue>>): RespValue =>
  Object.entries(fields).flat(1)
const from = (name: string, reply: RespValue) => ({ gateway: { id: name, name }, reply })

describe('mergeChannel', () => {
  const channel = (users: Record<string, number>, more: Record<string, number> = {}) =>
    map({
      'span-ms': 2_000,
      messages: 20,
      deliveries: 40,
      bytes: 200,
      subscribers: Object.values(users).reduce((sum, count) => sum + count, 0),
      'user-count': Object.keys(users).length,
      users: map(users),
      ...more,
    })

  test('sums subscribers and deliveries, and counts each message and user once', () => {
    const merged = mergeChannel([channel({ ann: 1, bob: 2 }), channel({ ann: 2 })])
    expect(merged).toMatchObject({
      rates: { messages: 10, deliveries: 40, bytes: 100 },
      subscribers: 5,
      userCount: 2,
      isUserCountExact: true,
    })
    expect([...(merged?.users ?? [])]).toEqual([
      ['ann', 3],
      ['bob', 2],
    ])
  })

  test('gives a lower bound for users if a list is truncated and another may overlap it', () => {
    const large = channel({ ann: 1 }, { 'user-count': 900 })
    expect(mergeChannel([large, channel({ bob: 1 })])).toMatchObject({
      userCount: 900,
      isUserCountExact: false,
    })
    expect(mergeChannel([large, channel({})])?.isUserCountExact).toBe(true)
  })

  test('has no rates until every gateway with subscribers has measured', () => {
    const unmeasured = { 'span-ms': 0 }
    expect(mergeChannel([channel({}), channel({ ann: 1 }, unmeasured)])?.rates).toBeUndefined()
    expect(mergeChannel([channel({}, unmeasured), channel({ ann: 1 })])?.rates).toBeDefined()
    expect(mergeChannel([])).toBeUndefined()
  })
})

test('mergeFollowers orders all gateways by lag, and keeps 100', () => {
  const follower = (id: number, state: string, lag = 0, omem = 0) => map({ id, state, lag, omem })
  const live = Array.from({ length: 98 }, () => follower(0, 'live'))
  const { total, behind, listed } = mergeFollowers([
    from(
      'a',
      map({
        total: 500,
        behind: 1,
        followers: [follower(1, 'behind', 2), follower(2, 'live', 0, 9), ...live],
      }),
    ),
    from(
      'b',
      map({ total: 2, behind: 2, followers: [follower(3, 'gap'), follower(4, 'behind', 7)] }),
    ),
  ])
  expect([total, behind, listed.length]).toEqual([502, 3, 100])
  expect(listed.slice(0, 4).map(({ gateway, id }) => gateway + id)).toEqual([
    'b3',
    'b4',
    'a1',
    'a2',
  ])
})

test('mergePatterns sums equal patterns, and keeps different binary ones apart', () => {
  const [one, other] = [Uint8Array.of(0xfe), Uint8Array.of(0xff)]
  expect(
    mergePatterns([from('a', [one, 1, other, 2]), from('b', [Uint8Array.of(0xfe), 4])]),
  ).toEqual([
    { name: one, subscribers: 5 },
    { name: other, subscribers: 2 },
  ])
})
