import { expect, onTestFinished, test } from 'vitest'
import { CLIENTS } from '../../support/client/fallback-client.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'

const rule = (sender: string) => ({ directives: { history: [['room:*', 'sender', sender]] } })

test.each(CLIENTS)(
  'a page on %s learns that a rolling deploy has stopped the recording of senders',
  async (_name, connect) => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a', rule('yes'))
    const b = await fleet.add('b', rule('no'))
    const client = connect(`ws://127.0.0.1:${b.httpPort}/ws`, { token: await tokenOf('ann') })
    onTestFinished(() => client.close())
    const seen = []
    const note = (message) => seen.push([message.text(), message.isFromBackend])
    await client.subscribe('room:1', note, { from: 'now' }).caughtUp
    await fleet.upstream.ask('PUBLISH', 'room:1', 'backend')
    await eventually(() => seen).toEqual([['backend', true]])

    await a.restart(rule('no'))
    await eventually(() => b.lines.some(({ msg }) => msg.includes('rules are in effect'))).toBe(
      true,
    )
    await client.publish('room:1', 'page', { retry: true })
    await eventually(() => seen.length).toBe(2)
    expect(seen[1]).toEqual(['page', undefined])
  },
)
