import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Command } from '../commands.ts'
import type { Answer } from '../answers.ts'
import { countsOf, numberOf, tableOf } from '../reply.ts'
import type { Interval } from './interval.ts'
import { mergeIntervals } from './merge.ts'

/** Time that the history covers. Milliseconds. */
export const HISTORY_MS = 15 * 60_000

/** Added to the time since the last load, for intervals that ended while it was in flight. Milliseconds. */
const OVERLAP_MS = 5_000

/** The page's copy of the gateways' histories. Only recent intervals are reloaded. */
export class History {
  /** By gateway id. The last interval of each is still open. */
  #known: ReadonlyMap<string, readonly Interval[]> = new Map()
  #loadedMs = -Infinity

  get isEmpty(): boolean {
    return this.#known.size === 0
  }

  /**
   * Loads what is new.
   *
   * @param nowMs Monotonic.
   * @returns The intervals of all gateways that responded, added up, oldest first. The last one is still open.
   */
  async load(
    ask: (command: Command) => Promise<readonly Answer[]>,
    nowMs: number,
  ): Promise<readonly Interval[]> {
    const known = this.#known
    const spanMs = Math.min(HISTORY_MS, Math.ceil(nowMs - this.#loadedMs) + OVERLAP_MS)
    const answers = await ask(['RESPCAST', 'HISTORY', 'LAST', String(spanMs)])
    if (spanMs < HISTORY_MS && answers.some(({ gateway }) => !known.has(gateway.id))) {
      this.clear()
      return this.load(ask, nowMs)
    }
    const lists = answers.map(({ gateway, reply }) => {
      const recent = readIntervals(reply)
      const finished = known.get(gateway.id)?.slice(0, -1) ?? []
      const older = finished.filter(({ endMs }) => endMs < (recent[0]?.endMs ?? 0))
      return [gateway.id, within([...older, ...recent], HISTORY_MS)] as const
    })
    this.#known = new Map(lists)
    this.#loadedMs = nowMs
    return mergeIntervals([...this.#known.values()])
  }

  /** Forgets everything: the next connection may reach another process. */
  clear(): void {
    this.#known = new Map()
    this.#loadedMs = -Infinity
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
      received: number('received'),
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
