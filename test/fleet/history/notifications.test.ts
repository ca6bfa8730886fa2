import { expect, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'

test.each([
  ['__keyspace@0__:*', '__keyspace@0__:key', 'set', 1],
  ['__keyevent@0__:*', '__keyevent@0__:set', 'key', 1],
  ['__key*', '__keyspace@0__:key', 'set', 2],
])(
  'the rule %s records notifications, but none about the keys of gateways',
  async (glob, channel, payload, perWrite) => {
    const fleet = await RealFleet.start()
    await fleet.upstream.ask('CONFIG', 'SET', 'notify-keyspace-events', 'KEA')
    const gateway = await fleet.add('a', {
      directives: { history: [[glob]], presence: [['room:*']] },
    })
    const follower = await LineConnection.follow(gateway.port, channel)
    for (const count of [1, 2]) {
      await fleet.upstream.ask('SET', 'key', 'value')
      await eventually(() => follower.events).toEqual(Array(count).fill(payload))
    }
    expect(follower.position).toMatch(new RegExp(`-${perWrite + 1}$`))
  },
)
