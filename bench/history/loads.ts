/** The history scenarios whose load comes from `fanbench.c`. */
import { connectRaw } from '../../test/support/wire/resp-client.ts'
import { paceLoad, runLoad, withTokens, type LoadResult } from '../load.ts'
import type { Contender } from '../scenarios.ts'
import type { BenchServer } from '../servers.ts'
import { median } from '../statistics.ts'
import { freshTokens } from '../tokens.ts'
import { scaled, type Report } from './report.ts'
import { memoryOf, withRespcast } from './server.ts'

/** Options of the load generator, without their dashes. */
type Load = Readonly<Record<string, string | number>>

const DEFAULT_RULE = 'history bench.*'

/** An unthrottled publisher outruns the default of 100 messages, as it would outrun the default output buffer of a plain subscriber. */
const LARGEST_RULE = 'history bench.* count 100000 bytes 16mb'

/** Slices that run first, so that the code is compiled. */
const WARM_UP_SLICES = 4
const SLICES = 9

/** Compares followers with plain subscribers of a server without a rule, over TCP and WebSocket. */
export async function fanOut(scale: number): Promise<Report> {
  const report: Record<string, Report[string]> = {}
  // Both sides scan for gaps, so that the load generator reads at the same speed.
  const plain = { subs: 500, pipeline: 16, gaps: 1 }
  const follow = { ...plain, follow: '$' }
  for (const contender of ['respcast tcp', 'respcast ws'] as const) {
    const pairs = await alternate(contender, LARGEST_RULE, follow, plain, scaled(5_000, scale))
    const rates = compare(pairs, (result) => result.deliveries / result.server_cpu_s)
    report[contender] = {
      'follower deliveries/CPU s': rates.history,
      'plain deliveries/CPU s': rates.plain,
      ...rates.ratios,
      xgaps: pairs.reduce((sum, { history }) => sum + gapsOf(history), 0),
    }
  }
  return report
}

/** Compares publishing without subscribers under the default rule and under none. */
export async function recording(scale: number): Promise<Report> {
  const report: Record<string, Report[string]> = {}
  for (const channels of [1, 1_000]) {
    const load = { subs: 0, pipeline: 16, channels }
    const pairs = await alternate('respcast tcp', DEFAULT_RULE, load, load, scaled(120_000, scale))
    const rates = compare(pairs, (result) => result.published / result.server_cpu_s)
    report[channels === 1 ? '1 channel' : `${channels} channels`] = {
      'recorded/CPU s': rates.history,
      'unrecorded/CPU s': rates.plain,
      ...rates.ratios,
    }
  }
  return report
}

/** Logs in 10,000 WebSockets, then times how long they take to resume together from 100 messages behind. */
export function massResume(scale: number): Promise<Report> {
  const [subs, backlog] = [scaled(10_000, scale), 100]
  return withRespcast([DEFAULT_RULE], async (server) => {
    const admin = await connectRaw(server.port)
    const follow = await admin.askBulk('XPOSITION')
    admin.destroy()
    run('respcast tcp', server, { subs: 0, messages: backlog })
    const load = { subs, follow, backlog, messages: 0, gaps: 1 }
    const result = run('respcast ws', server, load, withTokens(freshTokens('HS256', subs)))
    return {
      [`${subs} followers`]: {
        'logins s': result.connect_s,
        'resume s': result.seconds,
        'resume CPU s': result.server_cpu_s,
        replayed: result.deliveries,
        xgaps: gapsOf(result),
      },
    }
  })
}

/** Publishes once to each of a million channels, then to a million others, under the default `history-max-memory`. */
export function manyChannels(scale: number): Promise<Report> {
  const channels = scaled(1_000_000, scale)
  return withRespcast([DEFAULT_RULE], async (server) => {
    const report: Record<string, Report[string]> = { 'at start': memoryOf(server) }
    for (const first of [0, channels]) {
      const load = { subs: 0, pipeline: 64, payload: 100, channels, first, messages: channels }
      const { published, server_cpu_s: cpuSeconds } = run('respcast tcp', server, load)
      report[`${first + channels} channels`] = {
        ...memoryOf(server),
        'recorded/CPU s': published / cpuSeconds,
      }
    }
    return report
  })
}

/** Publishes 10,000 messages a second to 5,000 `LATEST` followers at `conflate 100`. */
export function conflation(scale: number): Promise<Report> {
  const subs = scaled(5_000, scale)
  const load = { subs, follow: '$', latest: 1, gaps: 1, rate: 10_000, seconds: scaled(5, scale) }
  return withRespcast(['history bench.* count 1 conflate 100'], async (server) => {
    const paced = paceLoad('respcast ws', server, argumentsOf(load))
    try {
      // The first run compiles the code.
      await paced.run(0)
      const result = await paced.run(0)
      return {
        [`${subs} followers`]: {
          'share of a core': result.server_cpu_s / result.seconds,
          'published/s': result.published / result.seconds,
          'deliveries/s per follower': result.deliveries / subs / result.seconds,
          'p99 delay ms': (result.latency_us?.p99 ?? Number.NaN) / 1_000,
          xgaps: gapsOf(result),
        },
      }
    } finally {
      paced.stop()
    }
  })
}

/** Two neighboring slices. */
interface Pair {
  readonly history: LoadResult
  readonly plain: LoadResult
}

/** Alternates short loads between a server with a rule and one without, because the speed of a shared machine drifts within seconds. */
function alternate(
  contender: Contender,
  rule: string,
  historyLoad: Load,
  plainLoad: Load,
  messages: number,
): Promise<Pair[]> {
  return withRespcast([rule], (historyServer) =>
    withRespcast([], async (plainServer) => {
      const history = paceLoad(contender, historyServer, argumentsOf(historyLoad))
      const plain = paceLoad(contender, plainServer, argumentsOf(plainLoad))
      try {
        const pairs: Pair[] = []
        while (pairs.length < WARM_UP_SLICES + SLICES)
          pairs.push({ history: await history.run(messages), plain: await plain.run(messages) })
        return pairs
      } finally {
        history.stop()
        plain.stop()
      }
    }),
  )
}

/** Takes the medians of the slices after the warm-up, and of their ratios. */
function compare(
  pairs: readonly Pair[],
  rateOf: (result: LoadResult) => number,
): { history: number; plain: number; ratios: Report[string] } {
  const measured = pairs.slice(WARM_UP_SLICES)
  const ratios = measured.map(({ history, plain }) => rateOf(history) / rateOf(plain))
  return {
    history: median(measured.map(({ history }) => rateOf(history))),
    plain: median(measured.map(({ plain }) => rateOf(plain))),
    ratios: { ratio: median(ratios), lowest: Math.min(...ratios), highest: Math.max(...ratios) },
  }
}

function run(
  contender: Contender,
  server: BenchServer,
  load: Load,
  more: readonly string[] = [],
): LoadResult {
  const result = runLoad(contender, server, [...argumentsOf(load), ...more])
  if (result === undefined) throw new Error(`the load failed: ${argumentsOf(load).join(' ')}`)
  return result
}

function argumentsOf(load: Load): string[] {
  return Object.entries(load).flatMap(([name, value]) => [`--${name}`, String(value)])
}

function gapsOf({ gaps }: LoadResult): number {
  return gaps ?? Number.NaN
}
