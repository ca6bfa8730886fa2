import { repeatDelayMs } from '../../client/subscription/loads.ts'
import { onHtmxRequest, throttleMsOf } from './htmx.ts'

interface ReloadParts {
  readonly element: Element
  /** Reports whether the element has dispatched an event. */
  readonly isOwn: (event: Event | undefined) => boolean
  /** The element's content may be older than its last event. */
  readonly outdated: () => void
  /** Asks for another reload. */
  readonly again: () => void
  readonly signal: AbortSignal
}

/**
 * Watches the htmx requests that an element's events trigger, and asks for another one when the page could stay behind:
 *
 * - A reload has failed, as during a deploy of the application.
 * - `throttle` has dropped the last message, as htmx 2 does.
 * - A reload has overlapped a write that returned HTML. The older response may have come last, and with `toOthers()` no message follows.
 *
 * @returns A function that reports whether a reload is in flight.
 */
export function watchHtmxReloads(parts: ReloadParts): () => boolean {
  const { element, isOwn, outdated, again, signal } = parts
  const reloads = new Set<unknown>()
  /** The writes in flight, each with whether a reload has overlapped it. */
  const writes = new Map<unknown, boolean>()
  let repeats = 0
  let timer: ReturnType<typeof setTimeout> | undefined
  const againIn = (delayMs: number): void => {
    clearTimeout(timer)
    timer = setTimeout(again, delayMs)
  }
  signal.addEventListener('abort', () => clearTimeout(timer))

  // It captures, so that it runs before htmx starts a reload.
  element.addEventListener(
    'respcast:message',
    () => {
      const delayMs = throttleMsOf(element)
      if (delayMs > 0) againIn(delayMs)
    },
    { capture: true, signal },
  )

  onHtmxRequest(
    'start',
    ({ id, trigger, isWrite }) => {
      if (isOwn(trigger)) {
        clearTimeout(timer)
        reloads.add(id)
        for (const write of writes.keys()) writes.set(write, true)
      } else if (isWrite) writes.set(id, reloads.size > 0)
    },
    signal,
  )

  onHtmxRequest(
    'response',
    ({ id, status }, event) => {
      if (reloads.has(id) && status >= 400) event.preventDefault()
    },
    signal,
  )

  onHtmxRequest(
    'end',
    ({ id, status }) => {
      const isOverlapped = writes.get(id)
      writes.delete(id)
      if (isOverlapped && status !== 204) {
        outdated()
        again()
      }
      if (!reloads.delete(id)) return
      if (!isTemporary(status)) return void (repeats = 0)
      outdated()
      againIn(repeatDelayMs(repeats++, Math.random))
    },
    signal,
  )
  return () => reloads.size > 0
}

function isTemporary(status: number): boolean {
  return status >= 500 || [0, 408, 429].includes(status)
}
