import type { Sample } from './measurement.ts'

/**
 * A sample for each value of one label.
 *
 * @param known Values that start at 0, since `increase()` misses a series that starts at 1.
 */
export function samplesBy(
  label: string,
  counts: Iterable<readonly [string, number]>,
  known: readonly string[] = [],
): Sample[] {
  const all = new Map([...known.map((name) => [name, 0] as const), ...counts])
  return [...all].map(([name, value]) => ({ labels: { [label]: name }, value }))
}

/** The two samples of a summary. */
export function sumAndCount(sum: number, count: number, labels: Sample['labels'] = {}): Sample[] {
  return [
    { labels, value: sum, part: 'sum' },
    { labels, value: count, part: 'count' },
  ]
}

export function total(values: Iterable<number>): number {
  return [...values].reduce((sum, value) => sum + value, 0)
}

/** Whole microseconds; -1 where nothing was measured yet. */
export function wholeMicroseconds(seconds: number): number {
  return Number.isNaN(seconds) ? -1 : Math.round(seconds * 1_000_000)
}

export function decimalSeconds(seconds: number): string {
  return seconds.toFixed(3)
}

/** `total=3,closed=2,silent=1`. */
export function countsText(counts: ReadonlyMap<string, number>): string {
  return [['total', total(counts.values())], ...counts].map((pair) => pair.join('=')).join(',')
}
