import { expect, test } from 'vitest'
import { NOT_PUBLISHED, UNKNOWN } from '../../../../../server/fleet/broker/answer.ts'
import { payloadOf } from '../../../../../server/core/delivery/segment.ts'
import { ModelGateway } from '../../../../support/upstream/model-upstream.ts'

const LIMITS = { windowMs: 1_000, maxIds: 100, maxIdsPerUser: 100 }

/** A gateway whose calls with ids have taken these round trips. */
function bed(roundTrips) {
  const gateway = new ModelGateway().pass(1_100)
  const { network, node, upstream } = gateway
  const answers = []
  /** Publishes each channel in an event-loop iteration of its own. */
  const publish = (...channels) => {
    for (const key of channels) {
      const message = { space: 'channel', key, payload: payloadOf(Buffer.from('x')) }
      const once = { user: 'ann', id: key, digest: key, index: 0, limits: LIMITS }
      const call = { message, once, key: 'ids', maxIds: 100, keptIds: 100, subscribers: 0 }
      upstream.ownerOf().publishing.publishOnce(call, (answer) => answers.push(answer))
      network.turn.end()
    }
  }
  /** Answers what the node has received. @returns The channels of each command. */
  const answer = () => {
    const commands = []
    node.refuse = (words) => void commands.push(words.filter((word) => /^[a-z]$/.test(word)))
    while (node.execute(node.command));
    node.deliver(node.command)
    network.turn.end()
    return commands.map((words) => [...new Set(words)].join('').replace('x', '')).filter(Boolean)
  }
  for (const ms of roundTrips) {
    if (ms === 'reconnect') {
      node.kill(node.command)
      gateway.pass(1_100)
      continue
    }
    publish('w')
    network.clock.advance(ms)
    answer()
  }
  answers.length = 0
  return { gateway, publish, answer, answers }
}

test.each([
  ['a new connection', [], [['a', 'b', 'c'], []]],
  ['a near node', [0, 1], [['a', 'b', 'c'], []]],
  ['a distant node', [50, 70], [['a', 'b', 'c'], []]],
  ['a busy node', [0, 5], [['a'], ['bc']]],
  ['a busy, distant node', [50, 120], [['a'], ['bc']]],
  ['a node that has recovered', [0, 5, 1], [['a', 'b', 'c'], []]],
  ['a node whose route got longer', [0, ...Array(13).fill(800)], [['a', 'b', 'c'], []]],
  ['a more distant node after a failover', [0, 'reconnect', 5], [['a', 'b', 'c'], []]],
])('%s, after round trips of %j ms, gets ids as %j', (_, roundTrips, calls) => {
  const { publish, answer, answers } = bed(roundTrips)
  publish('a', 'b', 'c')
  expect([answer(), answer()]).toEqual(calls)
  expect(answers).toHaveLength(3)
})

test('a waiting batch leaves before any other command', () => {
  const { gateway, publish, answer } = bed([0, 5])
  publish('a', 'b')
  gateway.publish('p', 'x')
  gateway.network.turn.end()
  expect(answer()).toEqual(['a', 'b', 'p'])
})

test('a waiting batch does not overtake a call that gets NOSCRIPT', () => {
  const { gateway, publish, answers } = bed([0, 5])
  const { node, network } = gateway
  publish('a', 'b')
  const names = []
  node.refuse = ([name]) => {
    names.push(name)
    return name === 'EVALSHA' ? 'NOSCRIPT No matching script' : undefined
  }
  for (let call = 0; call < 2; call++) {
    node.execute(node.command)
    node.deliver(node.command)
    network.turn.end()
  }
  expect(names).toEqual(['EVALSHA', 'EVALSHA'])
  expect(answers).toEqual([NOT_PUBLISHED, NOT_PUBLISHED])
})

test('a waiting batch is known not to be published when the connection ends', () => {
  const { gateway, publish, answers } = bed([0, 5])
  publish('a', 'b', 'c')
  gateway.node.kill(gateway.node.command)
  expect(answers).toEqual([UNKNOWN, NOT_PUBLISHED, NOT_PUBLISHED])
  expect(gateway.upstream.isPublishing).toBe(false)
})
