import { median } from './statistics.ts'

/** The median and range of several runs: `5.1 (4.8–6)`. */
export function medianAndRange(values: readonly number[], digits = 2): string {
  if (values.length === 0) return '-'
  const show = (value: number): string =>
    value.toLocaleString('en-US', { maximumSignificantDigits: digits })
  const [low, high] = [show(Math.min(...values)), show(Math.max(...values))]
  return low === high ? low : `${show(median(values))} (${low}–${high})`
}

export function markdownTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  return [head, head.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.join(' | ')} |\n`)
    .join('')
}
