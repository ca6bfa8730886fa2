/** The scripts that the upstream runs, as its SLOWLOG sees them. */
import { APPEND, READ, SWEEP } from '../../../server/history/upstream/scripts.ts'
import { itemsOf } from '../../../server/fleet/upstream/replies.ts'
import { askNode, textOf, waitUntil } from '../../../test/support/topologies/ask-node.ts'
import { cpuSeconds } from '../../../test/support/topologies/cpu-time.ts'
import type { Node } from '../../../test/support/topologies/node.ts'
import { percentile } from '../../statistics.ts'
import { scaled, type Report } from '../report.ts'
import { STATE, stateField, withFleet } from './fleet.ts'
import { channelNames, Publisher } from './publisher.ts'
import { Receiver } from './receiver.ts'

const SCRIPTS = { append: APPEND, sweep: SWEEP, read: READ }
/** Keeps single commands out of the log, which would slow the scripts that call them. */
const THRESHOLD_MICROSECONDS = 100
const LOG_LENGTH = 100_000

interface Call {
  /** Undefined for a script that is not in {@link SCRIPTS}. */
  readonly script: string | undefined
  readonly ms: number
}

/** Finds the longest script while the upstream trims, expires, evicts, and serves the largest channel that a rule allows. */
export async function longestScript(scale: number): Promise<Report> {
  const channels = scaled(20_000, scale)
  return {
    trimming: await withFleet('--history bench:* count 10', async ({ upstream }) => {
      const publisher = await Publisher.open(upstream, channelNames(scaled(1_000, scale)))
      return summarize(await callsDuring(upstream, () => publisher.flood(2 * channels)))
    }),
    expiry: await withFleet('--history bench:* age 2', async ({ upstream }) => {
      const publisher = await Publisher.open(upstream, channelNames(channels / 2))
      const calls = await callsDuring(upstream, async () => {
        await publisher.flood(2 * channels)
        await waitUntil(
          'expiry',
          async () => (await upstream.ask('EXISTS', `${STATE}:expiry`)) === 0,
        )
      })
      return { ...summarize(calls), expired: publisher.published }
    }),
    eviction: await withFleet(
      `--history bench:* --history-max-memory ${scaled(8, scale)}mb`,
      async ({ upstream }) => {
        const count = Math.max(2 * channels, 3_000)
        const publisher = await Publisher.open(upstream, channelNames(count))
        const calls = await callsDuring(upstream, () => publisher.flood(count))
        return { ...summarize(calls), evicted: await stateField(upstream, 'evictions') }
      },
    ),
    'large read': await withFleet(
      '--history bench:* count 100000 bytes 16mb',
      async ({ upstream, gateways }) => {
        const channel = channelNames(1)
        await (await Publisher.open(upstream, channel)).flood(scaled(100_000, scale))
        const follower = await Receiver.open(gateways[1].port)
        const calls = await callsDuring(upstream, () => follower.follow(channel, '0'))
        return { ...summarize(calls), replayed: follower.received }
      },
    ),
  }
}

/** Counts the upstream reads when 10,000 followers at two gateways resume one channel from 100 messages behind. */
export function sharedReads(scale: number): Promise<Report> {
  const [count, backlog, channel] = [scaled(10_000, scale), 100, channelNames(1)]
  return withFleet('--history bench:*', async ({ upstream, gateways }) => {
    const position = textOf(await askNode(gateways[0], 'XPOSITION'))
    await (await Publisher.open(upstream, channel)).flood(backlog)
    const followers: Receiver[] = []
    while (followers.length < count) {
      for (const { port } of gateways) followers.push(await Receiver.open(port))
    }
    const gatewayCpu = (): number => gateways.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0)
    const startCpu = gatewayCpu()
    const resume = () => Promise.all(followers.map((one) => one.follow(channel, position)))
    const calls = await callsDuring(upstream, resume, 0)
    return {
      [`${followers.length} followers`]: {
        'upstream reads': calls.filter(({ script }) => script === 'read').length,
        'gateway CPU s': gatewayCpu() - startCpu,
        missing: followers.reduce((sum, { received }) => sum + backlog - received, 0),
        xgaps: followers.reduce((sum, { xgaps }) => sum + xgaps, 0),
      },
    }
  })
}

async function callsDuring(
  upstream: Node,
  work: () => Promise<unknown>,
  thresholdMicroseconds = THRESHOLD_MICROSECONDS,
): Promise<Call[]> {
  // The log truncates a script's text, so only a call by digest can be told from the others.
  for (const { text } of Object.values(SCRIPTS)) await upstream.ask('SCRIPT', 'LOAD', text)
  await upstream.ask('CONFIG', 'SET', 'slowlog-max-len', `${LOG_LENGTH}`)
  await upstream.ask('CONFIG', 'SET', 'slowlog-log-slower-than', `${thresholdMicroseconds}`)
  await upstream.ask('SLOWLOG', 'RESET')
  await work()
  const entries = itemsOf(await upstream.ask('SLOWLOG', 'GET', '-1'))
  if (entries.length >= LOG_LENGTH) throw new Error('the SLOWLOG has overflowed')
  return entries.flatMap((entry) => {
    const [, , microseconds, args] = itemsOf(entry)
    const [command = '', digest] = itemsOf(args).map(textOf)
    if (!/^eval/i.test(command)) return []
    const [script] = Object.entries(SCRIPTS).find(([, { sha }]) => sha === digest) ?? []
    return [{ script, ms: Number(microseconds) / 1_000 }]
  })
}

/** The longest call of each script, and the p99 of all logged calls: the log has wall time, so one preemption can set a maximum. */
function summarize(calls: readonly Call[]): Report[string] {
  const longest: Record<string, number> = {}
  for (const { script = 'other', ms } of calls) {
    const name = `longest ${script} ms`
    longest[name] = Math.max(longest[name] ?? 0, ms)
  }
  return {
    ...longest,
    'p99 ms': percentile(
      calls.map(({ ms }) => ms),
      99,
    ),
  }
}
