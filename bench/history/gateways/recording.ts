/** What recording costs: throughput, CPU time and the upstream's memory. */
import { textOf } from '../../../test/support/topologies/ask-node.ts'
import { cpuSeconds } from '../../../test/support/topologies/cpu-time.ts'
import { Node } from '../../../test/support/topologies/node.ts'
import { scaled, type Report } from '../report.ts'
import { withFleet } from './fleet.ts'
import { channelNames, PAYLOAD_BYTES, Publisher } from './publisher.ts'
import { Receiver } from './receiver.ts'

const CHANNELS = channelNames(1_000)
/** Enough to fill every channel to the default `count`, so that each measured message also removes one. */
const WARM_UP_ROUNDS = 100
const ROUNDS = 200

/** Publishes natively to 1,000 channels as fast as two recorders write, with a follower of some or all of them. */
export async function sustainedRate(scale: number): Promise<Report> {
  const warmUp = scaled(WARM_UP_ROUNDS, scale) * CHANNELS.length
  const rounds = scaled(ROUNDS, scale)
  return {
    'plain PUBLISH': await plainRate(warmUp, 5 * rounds * CHANNELS.length),
    '10 channels followed': await recordedRate(warmUp, rounds, 10),
    'all channels followed': await recordedRate(warmUp, rounds, CHANNELS.length),
  }
}

/** Measures the growth of the upstream's `used_memory` for channels with one message, and then for further messages. */
export function upstreamMemory(scale: number): Promise<Report> {
  const [channels, more] = [scaled(5_000, scale), 19]
  return withFleet('--history bench:*', async ({ upstream }) => {
    const publisher = await Publisher.open(upstream, channelNames(channels))
    const empty = await usedMemory(upstream)
    await publisher.flood(channels)
    const withOne = await usedMemory(upstream)
    await publisher.flood(channels * more)
    return {
      [`${PAYLOAD_BYTES}-byte payloads`]: {
        'bytes per channel with one message': (withOne - empty) / channels,
        'bytes per further message': ((await usedMemory(upstream)) - withOne) / channels / more,
      },
    }
  })
}

async function plainRate(warmUp: number, count: number): Promise<Report[string]> {
  const upstream = await Node.start()
  try {
    const publisher = await Publisher.open(upstream, CHANNELS)
    await publisher.floodPlain(warmUp)
    const [startMs, startCpu] = [performance.now(), cpuSeconds(upstream.pid)]
    await publisher.floodPlain(count)
    return {
      'published/s': (count / (performance.now() - startMs)) * 1_000,
      'upstream CPU µs/message': ((cpuSeconds(upstream.pid) - startCpu) / count) * 1e6,
    }
  } finally {
    await upstream.stop()
  }
}

function recordedRate(warmUp: number, rounds: number, followed: number): Promise<Report[string]> {
  return withFleet('--history bench:*', async ({ upstream, gateways }) => {
    const publisher = await Publisher.open(upstream, CHANNELS)
    const follower = await Receiver.open(gateways[1].port)
    await follower.follow(CHANNELS.slice(-followed))
    await publisher.flood(warmUp)
    const count = rounds * CHANNELS.length
    const meters = [upstream, ...gateways].map(({ pid }) => ({ pid, start: cpuSeconds(pid) }))
    const startMs = performance.now()
    await publisher.flood(count)
    await follower.reach(publisher.published - 1)
    const seconds = (performance.now() - startMs) / 1_000
    const [ofUpstream = NaN, ofFirst = NaN, ofSecond = NaN] = meters.map(
      ({ pid, start }) => ((cpuSeconds(pid) - start) / count) * 1e6,
    )
    return {
      'recorded/s': count / seconds,
      'upstream CPU µs/message': ofUpstream,
      'recorder CPU µs/message': ofFirst,
      'recorder with follower CPU µs/message': ofSecond,
      missing: (publisher.published / CHANNELS.length) * followed - follower.received,
      disordered: follower.disordered,
      xgaps: follower.xgaps,
    }
  })
}

/** Leaves out the buffers of connections, which come and go with the load. */
async function usedMemory(upstream: Node): Promise<number> {
  await upstream.ask('SLOWLOG', 'RESET')
  const info = textOf(await upstream.ask('INFO', 'memory'))
  const field = (name: string): number => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1])
  return field('used_memory') - field('mem_clients_normal')
}
