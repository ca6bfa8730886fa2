// A reload may replace the element itself, or the elements inside it. If each new one were stale, the page would reload for ever. So an
// element continues where the one that it replaces has stopped, unless its HTML may lack a change of the channel.

import { onHtmxRequest } from './htmx.ts'
import { onTurboVisit } from './turbo.ts'

/** The state that an element passes to its replacement. */
export interface Freshness {
  /** The {@link tick} of the channel's last message or gap. */
  changedAt: number
  /** The {@link tick} of its last gap. */
  gapAt: number
  /** The page's URL at the last reload, unless a message has come since. */
  reloadedAt: string | undefined
  /** The element's reload URL, if it has skipped that reload. It counts as reloaded only for a replacement with the same URL. */
  skipped?: string | undefined
}

let lastTick = 0

/** A logical clock, which orders requests and changes. */
export const tick = (): number => ++lastTick

/** The live elements that left the document in this task, by name. */
const replaced = new Map<string, Freshness[]>()

let insertion: { readonly requestedAt: number } | undefined

/** The {@link tick} at which the HTML that is being inserted was requested. A page's own fetch is taken to be current. */
export function requestedAt(): number {
  return insertion?.requestedAt ?? Infinity
}

/** Announces HTML that is about to be inserted. @returns A function that ends the insertion. */
export function beginInsertion(at: number): () => void {
  const own = (insertion = { requestedAt: at })
  return () => {
    if (insertion === own) insertion = undefined
  }
}

/** Dates the HTML that htmx and Turbo Drive insert. */
export function watchInsertions(): void {
  const starts = new WeakMap<object, number>()
  onHtmxRequest('start', ({ id }) => starts.set(id, tick()))
  onHtmxRequest('swap', ({ id }) => setTimeout(beginInsertion(starts.get(id) ?? Infinity)))

  let visitAt: number | undefined
  let end = (): void => undefined
  onTurboVisit('start', () => (visitAt ??= tick()))
  onTurboVisit('render', () => (end = beginInsertion(visitAt ?? Infinity)))
  onTurboVisit('rendered', () => end())
  onTurboVisit('end', () => (visitAt = undefined))
}

/** Keeps the state of a live element that leaves the document, until the end of this task. */
export function handOver(name: string, freshness: Freshness): void {
  if (replaced.size === 0) setTimeout(() => replaced.clear())
  replaced.set(name, [...(replaced.get(name) ?? []), freshness])
}

/**
 * @param htmlAt When the new element's HTML was requested.
 * @param source The new element's reload URL.
 * @returns Undefined if it replaces no live element.
 */
export function takeOver(name: string, htmlAt: number, source: string): Freshness | undefined {
  const earlier = replaced.get(name)
  if (!earlier) return undefined
  const { href } = location
  const changedAt = Math.max(...earlier.map((each) => each.changedAt))
  const gapAt = Math.max(...earlier.map((each) => each.gapAt))
  const isCurrent =
    htmlAt > changedAt &&
    earlier.some(({ reloadedAt, skipped = source }) => reloadedAt === href && skipped === source)
  return { changedAt, gapAt, reloadedAt: isCurrent ? href : undefined, skipped: source }
}
