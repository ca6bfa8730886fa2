/** The column and direction that rows are sorted by. */
export interface Sorting {
  readonly key: string
  readonly descending: boolean
}

/** Sorts rows into a new array; rows that are equal stay in their order. Without a criterion they stay as they are. */
export function sortRows<Row>(
  rows: readonly Row[],
  by: ((row: Row) => string | number) | undefined,
  sorting: Sorting | undefined,
): readonly Row[] {
  if (!by || !sorting) return rows
  const sign = sorting.descending ? -1 : 1
  const keyed = rows.map((row) => ({ row, key: by(row) }))
  keyed.sort((a, b) => sign * compare(a.key, b.key))
  return keyed.map(({ row }) => row)
}

function compare(a: string | number, b: string | number): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b
  if (a === b) return 0
  return a < b ? -1 : 1
}

/** Rows rendered above and below the visible ones, so that scrolling shows no blanks. */
const MARGIN_ROWS = 10

/** The top edge of each row, followed by the bottom edge of the last one. Pixels. */
export function edgesOf(heights: readonly number[]): readonly number[] {
  let edge = 0
  return [0, ...heights.map((height) => (edge += height))]
}

/** The index of the row at a position, or the number of rows if it is below all of them. */
export function rowAt(edges: readonly number[], position: number): number {
  const next = edges.findIndex((edge) => edge > position)
  return next < 0 ? edges.length - 1 : Math.max(0, next - 1)
}

/** The range of rows that have to be in the document. Pixels. */
export function windowOf(
  edges: readonly number[],
  scrollTop: number,
  height: number,
): { readonly from: number; readonly to: number } {
  const from = Math.max(0, rowAt(edges, scrollTop) - MARGIN_ROWS)
  const to = Math.min(edges.length - 1, rowAt(edges, scrollTop + height - 1) + 1 + MARGIN_ROWS)
  return { from, to }
}

/**
 * The row that a key leads to; undefined for other keys, and where there are no rows.
 *
 * @param page Number of visible rows.
 */
export function nextRow(
  key: string,
  active: number,
  count: number,
  page: number,
): number | undefined {
  const steps: Readonly<Record<string, number>> = {
    ArrowDown: 1,
    ArrowUp: -1,
    PageDown: page,
    PageUp: -page,
    Home: -count,
    End: count,
  }
  const step = Object.hasOwn(steps, key) ? steps[key] : undefined
  if (step === undefined || count === 0) return undefined
  return Math.min(Math.max(active + step, 0), count - 1)
}

/** Reports whether the texts contain each word of a filter, ignoring case. */
export function matchesFilter(filter: string, texts: readonly string[]): boolean {
  const words = filter.toLowerCase().split(/\s+/)
  const text = texts.join('\n').toLowerCase()
  return words.every((word) => text.includes(word))
}

/** Ranks a row for a search: 0 if that is its name or the last part of it, as `42` of `jwt:42`; 1 if the name contains it; else 2. */
export function rankOf(filter: string, name: string): number {
  const [wanted, text] = [filter.trim().toLowerCase(), name.toLowerCase()]
  if (text === wanted || text.endsWith(`:${wanted}`)) return 0
  return text.includes(wanted) ? 1 : 2
}
