import { expect, test } from 'vitest'
import { FormerMaster } from '../../../../../server/fleet/upstream/topology/former-master.ts'
import { FakeNetwork, helloOf, NODE } from '../../../../support/upstream/fake-node.ts'

/** What the node does for some seconds. */
type Phase = readonly [state: 'master' | 'replica' | 'restarted' | 'unreachable', seconds: number]

/** @returns The reported losses in whole seconds, and whether the observer has ended. */
function observe(phases: readonly Phase[]): string[] {
  const network = new FakeNetwork()
  const { clock, turn } = network
  const startMs = clock.monotonicMs()
  const second = (ms: number): number => Math.floor((ms - startMs) / 1_000)
  const events: string[] = []
  const observer = new FormerMaster(network.host(), NODE, 'first', {
    lostSince: (fromMs) => void events.push(`${second(fromMs)}-${second(clock.monotonicMs())}`),
    ended: () => void events.push('ended'),
  })
  const greeted = new Set()
  for (const [state, seconds] of phases) {
    const role = state === 'replica' ? 'replica' : 'master'
    const info = `run_id:${state === 'restarted' ? 'second' : 'first'}\r\n`
    for (let step = 0; step < seconds * 10; step++) {
      clock.advance(100)
      turn.end()
      const socket = network.last
      if (socket.isDestroyed) continue
      if (state === 'unreachable') socket.close()
      else if (!greeted.has(socket)) socket.shakeHands({ role, info })
      else if (socket.take().length > 0) socket.receive(helloOf({ role }))
      greeted.add(socket)
    }
  }
  observer.stop()
  return events
}

test.each<[string, Phase[], string[]]>([
  [
    'is demoted',
    [
      ['master', 10],
      ['replica', 2],
    ],
    ['0-10', 'ended'],
  ],
  ['is never demoted', [['master', 40]], ['0-15', '15-30']],
  [
    'is demoted while it is unreachable',
    [
      ['unreachable', 20],
      ['replica', 2],
    ],
    ['0-20', 'ended'],
  ],
  [
    'dies as a master',
    [
      ['master', 3],
      ['unreachable', 601],
    ],
    ['0-15', 'ended'],
  ],
  [
    'restarts without its clients',
    [
      ['unreachable', 3],
      ['restarted', 2],
    ],
    ['ended'],
  ],
  ['never returns', [['unreachable', 601]], ['ended']],
])('the losses at a replaced master that %s', (_name, phases, expected) => {
  expect(observe(phases)).toEqual(expected)
})
