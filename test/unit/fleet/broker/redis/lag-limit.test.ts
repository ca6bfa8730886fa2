import { describe, expect, test } from 'vitest'
import { messagesOf, ModelGateway } from '../../../../support/upstream/model-upstream.ts'
import { TestCore } from '../../../../support/core/test-core.ts'

const STEP_MS = 10

/** A gateway on a fake clock that can deliver one message per step, or skip `skipsPerStep`. */
function overloadable(limitMs, { space = 'channel', name = 'busy', skipsPerStep = 30 } = {}) {
  const gateway = new ModelGateway({ 'upstream-max-lag': `${limitMs}` }).pass(1_000)
  const { node, network, upstream } = gateway
  const client = gateway.client()
  gateway.subscribe(client, space, name)
  gateway.subscribe(gateway.client(), 'channel', 'quiet')
  gateway.pass(1_000)
  /** By message number. */
  const delays = new Map()
  const read = (peer) => {
    for (let frames = 0; frames < skipsPerStep; frames++) {
      const end = peer.outbox.indexOf('>', 1)
      if (!node.deliver(peer, end < 0 ? undefined : end)) return
      const [message] = messagesOf(client)
      if (message === undefined) continue
      const number = Number(message.split(' ')[1])
      return void delays.set(number, network.clock.wallMs() - node.published[number].atMs)
    }
  }
  const run = (ms, perStep) => {
    for (let step = 0; step < ms / STEP_MS; step++) {
      network.clock.advance(STEP_MS)
      for (let count = 0; count < perStep; count++)
        node.publish('busy', `${node.published.length}`, space === 'shard' ? space : 'channel')
      network.turn.end()
      for (const peer of node.peers) {
        while (node.execute(peer));
        read(peer)
      }
    }
  }
  /** Messages that were neither delivered nor reported as a gap. */
  const unreported = () =>
    node.published.filter(
      ({ atMs }, number) =>
        !delays.has(number) &&
        !gateway.gaps.some(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs),
    )
  return { gateway, node, upstream, client, delays, run, unreported }
}

describe('A native publisher at three times the capacity', () => {
  test('causes a growing lag without a limit, and no loss', () => {
    const { upstream, run, delays, gateway } = overloadable(0)
    run(2_900, 3)
    expect(Math.max(...delays.values())).toBeGreaterThan(1_800)
    expect(upstream.figures.readLagMs).toBeGreaterThan(1_800)
    gateway.pass(2_000)
    expect([upstream.figures.readLagMs, upstream.figures.skipped, gateway.gaps]).toEqual([0, 0, []])
  })

  test.each([
    ['channel', 'busy'],
    ['shard', 'busy'],
    ['pattern', 'b*'],
  ])('has a bounded delay with a limit, and gaps for the losses of a %s', (space, name) => {
    const { gateway, node, upstream, client, run, delays, unreported } = overloadable(400, {
      space,
      name,
    })
    for (let step = 0; step < 1_000; step++) {
      run(STEP_MS, 3)
      expect(upstream.problems).toEqual([])
      const vouchedMs = gateway.network.clock.wallMs() - upstream.lagMs
      expect(unreported()[0]?.atMs ?? Infinity).toBeGreaterThanOrEqual(vouchedMs)
    }
    run(2_000, 0)
    expect(Math.max(...delays.values())).toBeLessThanOrEqual(400 * 1.25 + STEP_MS)
    expect(delays.size).toBeGreaterThan(900)
    expect(delays.size + upstream.figures.skipped).toBe(node.published.length)
    expect(unreported()).toEqual([])
    expect(new Set(gateway.gaps.flatMap(({ holders }) => holders.map(({ id }) => id)))).toEqual(
      new Set([client.client.id]),
    )
    expect([[...upstream.figures.gaps.keys()], upstream.figures.reconnects.size]).toEqual([
      ['lag'],
      0,
    ])
  })

  test('ends a connection that is too slow to catch up by skipping', () => {
    const { upstream, run, unreported } = overloadable(400, { skipsPerStep: 2 })
    run(5_000, 3)
    run(3_000, 0)
    expect([[...upstream.figures.reconnects], unreported()]).toEqual([[['lag', 1]], []])
  })
})

test.each([
  ['a load at capacity', () => {}],
  [
    'rejected liveness probes',
    (node) => (node.refuse = ([word]) => (word === 'PUBLISH' ? 'NOPERM no' : undefined)),
  ],
  ['a lost command link', (node) => node.kill(node.command)],
])('nothing is skipped after %s', (_name, fault) => {
  const { node, run, delays, gateway } = overloadable(100)
  run(1_000, 1)
  fault(node)
  run(2_000, 1)
  expect([delays.size, gateway.gaps]).toEqual([300, []])
})

test('a limit that is probably meant in seconds is rejected', () => {
  expect(() => new TestCore({ 'upstream-max-lag': '2' })).toThrow(
    'upstream-max-lag is in milliseconds',
  )
})
