import { linesText } from '../terminal.ts'
import { explain } from './failures.ts'
import type { Plan } from './plan.ts'
import type { Publishing } from './publish.ts'
import { percentileMs, type Tally } from './tally.ts'

/** An event loop that is busier than this makes deliveries queue in the generator. */
const MAX_UTILIZATION = 0.85

/** Less lag than this is timer jitter. */
const MAX_LAG_MS = 10

/** Causes can name a channel, so there may be many. */
const SHOWN_CAUSES = 3

/** The outcome of a run, as `--json` prints it. */
export type Result = ReturnType<typeof resultOf>

/** Sums up a run, and names its bottlenecks. */
export function resultOf(
  tally: Tally,
  mode: Plan['mode'],
  { seconds, utilization, isDisconnected }: Publishing,
) {
  const { due, sent, answered, expected, received, outOfOrder, gaps } = tally
  const [rejected, disconnects] = [sum(tally.rejections), sum(tally.disconnects)]
  const [accepted, lost] = [answered - rejected, expected - received]
  const at = (percent: number): number => percentileMs(tally.latency, percent)
  const lagP99Ms = percentileMs(tally.lag, 99)
  const isBottleneck = utilization > MAX_UTILIZATION || lagP99Ms > Math.max(MAX_LAG_MS, at(99) / 2)
  const warnings = [
    isBottleneck &&
      'The generator was the bottleneck, so these results understate the server. Give it a core of its own, or split the load over several runs at once.',
    isDisconnected && "The publisher's connection ended during the run.",
    sent < due &&
      !isBottleneck &&
      'The server or the network did not accept messages at this rate.',
    expected > 0 &&
      received === 0 &&
      'Nothing arrived. Check that the URL and the publisher reach the same deployment, and that --size is within ws-max-message-out.',
    ...commonest(tally.rejections).map(
      ([cause, count]) => `Publishes rejected (${count}): ${cause}`,
    ),
    ...commonest(tally.disconnects).map(
      ([cause, count]) => `Clients disconnected (${count}): ${explain(cause).text}`,
    ),
  ]
  return {
    ok: !isDisconnected && accepted === due && lost + outOfOrder + gaps + disconnects === 0,
    load: { ...tally.load, mode },
    seconds: Math.round(seconds * 1_000) / 1_000,
    publishes: { accepted, rejected, unanswered: sent - answered, unsent: due - sent },
    deliveries: { expected, received, lost, outOfOrder },
    gaps,
    disconnects,
    latencyMs:
      received === 0
        ? null
        : { p50: at(50), p90: at(90), p99: at(99), p999: at(99.9), max: at(100) },
    generator: { busyPercent: Math.round(utilization * 100), lagP99Ms, isBottleneck },
    warnings: warnings.filter((warning) => warning !== false),
  }
}

/** The result for people. */
export function resultText({
  seconds,
  publishes,
  deliveries,
  gaps,
  disconnects,
  latencyMs,
  generator,
  warnings,
}: Result): string {
  const rate = (count: number): string => `${Math.round(count / (seconds || 1))}/s`
  const latency = Object.entries(latencyMs ?? {}).map(
    ([name, ms]) => `${name.replace('999', '99.9')} ${ms} ms`,
  )
  return linesText([
    `Publishes   ${publishes.accepted} accepted (${rate(publishes.accepted)}), ${publishes.rejected} rejected, ${publishes.unanswered} unanswered, ${publishes.unsent} unsent`,
    `Deliveries  ${deliveries.received} received (${rate(deliveries.received)}), ${deliveries.lost} lost, ${deliveries.outOfOrder} out of order`,
    `Clients     ${disconnects} disconnects, ${gaps} gaps`,
    `Latency     ${latency.join(', ') || 'unknown'}`,
    `Generator   ${generator.busyPercent}% busy, p99 ${generator.lagP99Ms} ms behind schedule`,
    ...warnings.flatMap((warning) => ['', warning]),
  ])
}

function sum(counts: ReadonlyMap<string, number>): number {
  return [...counts.values()].reduce((total, count) => total + count, 0)
}

function commonest(counts: ReadonlyMap<string, number>): [string, number][] {
  return [...counts].sort(([, a], [, b]) => b - a).slice(0, SHOWN_CAUSES)
}
