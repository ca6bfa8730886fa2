/** Runs one load against several servers. */
import { findCapacity } from './capacity.ts'
import type { Contender } from '../contenders.ts'
import { connectGenerator, type Generator, type Trial } from './generator.ts'
import type { Load } from './loads.ts'

/** Trials at each fixed rate. The one with the median p99 is reported. */
const REPEATS = 3

export interface Result {
  readonly name: string
  readonly version: string
  capacity: number
  /** One for each of the load's rates. */
  readonly fixed: Trial[]
  /** At three times the capacity. */
  overload?: Trial
  /** Every trial but the warm-up, for the chart. */
  readonly trials: Trial[]
  /** Why the measurement ended early. */
  failure?: string
}

export interface MeasureOptions {
  readonly binary: string
  /** The length of one trial. */
  readonly seconds: number
}

interface Entrant {
  readonly generator: Generator
  readonly result: Result
}

/** The servers alternate trial by trial, because the speed of a shared machine drifts. */
export async function measureLoad(
  load: Load,
  contenders: readonly Contender[],
  { binary, seconds }: MeasureOptions,
): Promise<Result[]> {
  const entrants: Entrant[] = []
  const stops: (() => unknown)[] = []
  try {
    for (const contender of contenders) {
      const { server, target } = await contender.start()
      stops.push(() => server.stop())
      const generator = await connectGenerator(binary, { ...target, pid: server.pid }, load)
      stops.push(() => generator.stop())
      // Warms up the JIT compiler. Servers without one get the same load.
      for (const rate of [...load.rates, load.searchFrom ?? []].flat())
        await generator.run(rate, seconds)
      const { version } = server
      const result = { name: contender.name, version, capacity: 0, fixed: [], trials: [] }
      entrants.push({ generator, result })
    }
    const results = entrants.map(({ result }) => result)
    if (load.searchFrom) await searchCapacities(entrants, load.searchFrom, seconds)
    for (const rate of load.rates) {
      await compareAt(entrants, rate, seconds)
    }
    for (const entrant of entrants.filter(({ result }) => result.capacity > 0)) {
      const overload = await attempt(entrant, entrant.result.capacity * 3, seconds)
      if (overload) entrant.result.overload = overload
    }
    return results
  } finally {
    for (const stop of stops.toReversed()) await stop()
  }
}

async function searchCapacities(
  entrants: Entrant[],
  firstRate: number,
  seconds: number,
): Promise<void> {
  const queue = entrants.map((entrant) => {
    const search = findCapacity(firstRate)
    return { entrant, search, step: search.next() }
  })
  for (let turn = queue.shift(); turn; turn = queue.shift()) {
    const { entrant, search, step } = turn
    if (step.done === true) {
      entrant.result.capacity = step.value
      continue
    }
    const trial = await attempt(entrant, step.value, seconds)
    const outcome = trial ?? { p99Ms: Infinity, planned: 1, published: 0 }
    queue.push({ entrant, search, step: search.next(outcome) })
  }
}

async function compareAt(entrants: Entrant[], rate: number, seconds: number): Promise<void> {
  for (let repeat = 0; repeat < REPEATS; repeat++) {
    for (const entrant of entrants) await attempt(entrant, rate, seconds)
  }
  for (const { result } of entrants.filter((one) => one.result.failure === undefined)) {
    const trials = result.trials.slice(-REPEATS).toSorted((a, b) => a.p99Ms - b.p99Ms)
    result.fixed.push(trials[REPEATS >> 1] as Trial)
  }
}

async function attempt(
  { generator, result }: Entrant,
  rate: number,
  seconds: number,
): Promise<Trial | undefined> {
  if (result.failure !== undefined) return undefined
  try {
    const trial = await generator.run(rate, seconds)
    result.trials.push(trial)
    return trial
  } catch (error) {
    result.failure = `at ${rate} messages/s: ${(error as Error).message}`
    return undefined
  }
}
