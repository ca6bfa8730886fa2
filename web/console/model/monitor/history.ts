import type { RespValue } from '../../../../shared/resp/types.ts'
import type { Command } from '../commands.ts'
import { countsOf, numberOf, tableOf } from '../reply.ts'

/** Time that the history covers. Milliseconds. */
export const HISTORY_MS = 15 * 60_000

/** One interval of RESPCAST HISTORY. */
export interface Interval {
  /** Milliseconds since the start of the server. */
  readonly endMs: number
  readonly spanMs: number
  readonly published: number
  readonly delivered: number
  readonly bytesIn: number
  readonly bytesOut: number
  readonly lagMs: number
  readonly clients: number
  readonly subscribers: number
  /** Clients whose socket is full. */
  readonly slow: number
  readonly usedBytes: number
  readonly residentBytes: number
  /** Counts by `kind:reason`. */
  readonly events: ReadonlyMap<string, number>
}

/** The page's copy of the server's history. Only new intervals are loaded. */
export class History {
  #finished: readonly Interval[] = []

  get isEmpty(): boolean {
    return this.#finished.length === 0
  }

  /** Loads what is new. @returns All intervals, oldest first; the last one is still open. */
  async load(send: (command: Command) => Promise<RespValue>): Promise<readonly Interval[]> {
    const known = this.#finished
    const reply = await send(['RESPCAST', 'HISTORY', 'AFTER', String(known.at(-1)?.endMs ?? 0)])
    const all = within([...known, ...readIntervals(reply)], HISTORY_MS)
    this.#finished = all.slice(0, -1)
    return all
  }

  /** Forgets everything: the next connection may reach another process. */
  clear(): void {
    this.#finished = []
  }
}

/** Reads the reply of RESPCAST HISTORY. */
export function readIntervals(reply: RespValue): Interval[] {
  return tableOf(reply).map((cell) => {
    const number = (name: string): number => numberOf(cell(name)) ?? 0
    return {
      endMs: number('end-ms'),
      spanMs: number('span-ms'),
      published: number('published'),
      delivered: number('delivered'),
      bytesIn: number('bytes-in'),
      bytesOut: number('bytes-out'),
      lagMs: number('lag-ms'),
      clients: number('clients'),
      subscribers: number('subscribers'),
      slow: number('slow'),
      usedBytes: number('used-kb') * 1024,
      residentBytes: number('rss-kb') * 1024,
      events: countsOf(cell('events')),
    }
  })
}

/** The intervals that end less than `spanMs` before the last one. */
export function within(intervals: readonly Interval[], spanMs: number): readonly Interval[] {
  const fromMs = (intervals.at(-1)?.endMs ?? 0) - spanMs
  return intervals.filter(({ endMs }) => endMs > fromMs)
}

/** A count per second over some intervals. */
export function rateOf(
  intervals: readonly Interval[],
  countOf: (interval: Interval) => number,
): number {
  const spanMs = sum(intervals.map((interval) => interval.spanMs))
  return spanMs === 0 ? 0 : (sum(intervals.map(countOf)) * 1000) / spanMs
}

/** Events of one kind by reason, the most frequent first. */
export function eventsOf(
  intervals: readonly Interval[],
  kind: string,
): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { events } of intervals) {
    for (const [name, count] of events) {
      if (!name.startsWith(`${kind}:`)) continue
      const reason = name.slice(kind.length + 1)
      counts.set(reason, (counts.get(reason) ?? 0) + count)
    }
  }
  return new Map([...counts].sort((one, other) => other[1] - one[1]))
}

/** Adds numbers up. */
export function sum(values: Iterable<number>): number {
  return [...values].reduce((total, value) => total + value, 0)
}
