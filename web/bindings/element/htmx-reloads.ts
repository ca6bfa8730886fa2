import { repeatDelayMs, TIMEOUT_MS } from '../../client/subscription/loads.ts'
import { onHtmxRequest, reloadTriggerOf, throttleMsOf, type HtmxRequest } from './htmx.ts'
import { checkSession } from './page-connection.ts'

interface ReloadParts {
  readonly element: Element
  /** Reports whether the element has dispatched an event. */
  readonly isOwn: (event: Event | undefined) => boolean
  /** The element's content may be older than its last event. */
  readonly outdated: () => void
  /** Asks for another reload. */
  readonly again: () => void
  /** A reload has started or ended. */
  readonly changed: () => void
  readonly signal: AbortSignal
}

/** The state of an element's htmx reloads. */
export interface HtmxReloads {
  isRunning(): boolean
  /** Some content is that from before a failed reload. */
  hasFailed(): boolean
  /** A reload is in flight, and the content is that from before a {@link gap}. */
  isCatchingUp(): boolean
  /** Reports a change that only a reload that starts later will show. */
  gap(): void
}

/** The paths whose reloads were redirected although the user was signed in. */
const regularRedirects = new Set<string>()

/**
 * Watches the htmx requests that an element's events trigger, and asks for another one when the page could stay behind:
 *
 * - A reload has failed or timed out, as during a deploy of the application.
 * - `throttle` has dropped the last message, as htmx 2 does.
 * - A reload has overlapped a write that returned HTML. The older response may have come last, and with `toOthers()` no message follows.
 *
 * A reload that is rejected or redirected may mean that the session has ended. The token route decides that, so no login page is shown.
 */
export function watchHtmxReloads(parts: ReloadParts): HtmxReloads {
  const { element, isOwn, outdated, again, changed, signal } = parts
  /** The reloads in flight, each with its timeout. */
  const reloads = new Map<unknown, ReturnType<typeof setTimeout>>()
  /** The reloads that were in flight at the last gap, until a later one has ended. */
  let beforeGap: Set<unknown> | undefined
  /** The reloads in flight whose responses are not shown. */
  const dropped = new Set<unknown>()
  /** The elements whose last reload has failed. */
  const failed = new Set<Element | undefined>()
  /** The writes in flight, each with whether a reload has overlapped it. */
  const writes = new Map<unknown, boolean>()
  let repeats = 0
  let wasRejected = false
  let timer: ReturnType<typeof setTimeout> | undefined
  const againIn = (delayMs: number): void => {
    clearTimeout(timer)
    timer = setTimeout(again, delayMs)
  }
  signal.addEventListener('abort', () => clearTimeout(timer))

  const end = ({ id, source, url, status }: HtmxRequest): void => {
    if (!reloads.has(id)) return
    clearTimeout(reloads.get(id))
    reloads.delete(id)
    if (!beforeGap?.delete(id) && beforeGap?.size === 0) beforeGap = undefined
    if (dropped.delete(id) || status === 0 || status >= 400) failed.add(source)
    else failed.delete(source)
    for (const each of failed) if (!each?.isConnected) failed.delete(each)
    // By then, htmx has started a reload that it has queued.
    queueMicrotask(changed)
    if (status >= 400 && source === element)
      console.error(`Respcast: the reload ${url} answered ${status}, so its content is outdated.`)
    const isRejected = [401, 403].includes(status)
    if (isRejected && !wasRejected) void checkSession()
    wasRejected = isRejected
    if (!isTemporary(status)) return void (repeats = 0)
    outdated()
    againIn(repeatDelayMs(repeats++, Math.random))
  }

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
    (request) => {
      const { id, source, trigger, isWrite } = request
      // The event of an inner element counts too, because that one may be gone by the end.
      if (isOwn(trigger) || (source === element && trigger?.type.startsWith('respcast:'))) {
        clearTimeout(timer)
        const giveUp = (): void => {
          // htmx may report no end, as for a source that has left the document.
          if (!signal.aborted) end({ ...request, status: 0 })
          // It would hold up the source's next request.
          request.abort()
        }
        reloads.set(id, setTimeout(giveUp, TIMEOUT_MS))
        for (const write of writes.keys()) writes.set(write, true)
        changed()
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
    'swap',
    ({ id, target, isWrite, redirectedFrom }, event) => {
      if (!redirectedFrom || regularRedirects.has(redirectedFrom) || !reloads.has(id)) return
      // Only a response that can be requested again is dropped.
      const isDropped =
        !isWrite && element.contains(target ?? null) && reloadTriggerOf(element) !== undefined
      if (isDropped) {
        event.preventDefault()
        dropped.add(id)
        outdated()
      }
      void checkSession().then((isOnline) => {
        if (isOnline) regularRedirects.add(redirectedFrom)
        if (isDropped && !signal.aborted)
          againIn(isOnline ? 0 : repeatDelayMs(repeats++, Math.random))
      })
    },
    signal,
  )

  onHtmxRequest(
    'end',
    (request) => {
      const { id, status } = request
      const isOverlapped = writes.get(id)
      writes.delete(id)
      if (isOverlapped && status !== 204) {
        outdated()
        again()
      }
      end(request)
    },
    signal,
  )
  return {
    isRunning: () => reloads.size > 0,
    hasFailed: () => failed.size > 0,
    isCatchingUp: () => beforeGap !== undefined && reloads.size > 0,
    gap() {
      beforeGap = new Set(reloads.keys())
      changed()
    },
  }
}

function isTemporary(status: number): boolean {
  return status >= 500 || [0, 408, 429].includes(status)
}
