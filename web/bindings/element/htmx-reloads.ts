import { sleep } from '../../../shared/base/clock.ts'
import { deferred, type Deferred } from '../../client/deferred.ts'
import { Loads, type LoadsHost } from '../../client/subscription/loads.ts'
import { onHtmxRequest, reloadTriggerOf, throttleMsOf, type HtmxRequest } from './htmx.ts'
import { checkSession } from './page-connection.ts'

interface ReloadParts {
  readonly element: Element
  readonly host: LoadsHost
  /** Reports whether the element has dispatched an event. */
  readonly isOwn: (event: Event | undefined) => boolean
  /** The element's content may be older than its last event. */
  readonly outdated: () => void
  /** Asks for another reload. */
  readonly again: () => void
  readonly signal: AbortSignal
}

/** The state of an element's htmx reloads. */
export interface HtmxReloads {
  isRunning(): boolean
  /** Some content is that from before a failed reload. */
  hasFailed(): boolean
  /** Reports a change that only a reload that starts later will show. */
  gap(): void
}

interface Reload {
  readonly request: HtmxRequest
  readonly ended: Deferred
  /** Its response is not shown. */
  isDropped?: boolean
}

/** The paths whose reloads were redirected although the user was signed in. */
const regularRedirects = new Set<string>()

/**
 * Reports the htmx requests that an element's events trigger as the loads of its subscription. A failed one is then repeated, as during a
 * deploy of the application. It also asks for another reload in these cases:
 *
 * - `throttle` has dropped the last message, as htmx 2 does.
 * - A reload has overlapped a write that returned HTML. The older response may have come last, and with `toOthers()` no message follows.
 *
 * A reload that is rejected or redirected may mean that the session has ended. The token route decides that, so no login page is shown.
 */
export function watchHtmxReloads(parts: ReloadParts): HtmxReloads {
  const { element, host, isOwn, outdated, again, signal } = parts
  /** The reloads in flight. */
  const reloads = new Map<unknown, Reload>()
  /** The elements whose last reload has failed. */
  const failed = new Set<Element | undefined>()
  /** The writes in flight, each with whether a reload has overlapped it. */
  const writes = new Map<unknown, boolean>()
  /** No reload has started since the last gap. */
  let hasGap = false
  let wasRejected = false
  let throttled: ReturnType<typeof setTimeout> | undefined
  signal.addEventListener('abort', () => clearTimeout(throttled))

  const loads = new Loads(host, {
    // htmx starts the requests, so a load only waits for them, unless it repeats a failed one.
    async load(timeout) {
      if (failed.size > 0 && reloads.size === 0 && !signal.aborted) {
        again()
        await sleep(0)
      }
      const awaited = [...reloads.values()]
      timeout.addEventListener('abort', () => signal.aborted || awaited.forEach(giveUp))
      await Promise.all(awaited.map(({ ended }) => ended.promise))
      if (failed.size > 0) throw new Error('A reload has failed')
    },
    // `end` has printed the failures that the browser does not.
    failed: () => undefined,
  })

  function giveUp({ request }: Reload): void {
    if (!reloads.has(request.id)) return
    // htmx may report no end, as for a source that has left the document.
    end({ ...request, status: 0 })
    // It would hold up the source's next request.
    request.abort()
  }

  function end({ id, source, url, status }: HtmxRequest): void {
    const reload = reloads.get(id)
    if (!reload) return
    reloads.delete(id)
    if (reload.isDropped || status === 0 || status >= 400) {
      failed.add(source)
      outdated()
    } else failed.delete(source)
    for (const each of failed) if (!each?.isConnected) failed.delete(each)
    reload.ended.resolve()
    // A message's reload has ended the failure before its repeat.
    if (loads.hasFailed && failed.size === 0) loads.run()
    if (status >= 400 && source === element)
      console.error(`Respcast: the reload ${url} answered ${status}, so its content is outdated.`)
    const isRejected = [401, 403].includes(status)
    if (isRejected && !wasRejected) void checkSession()
    wasRejected = isRejected
  }

  // It captures, so that it runs before htmx starts a reload.
  element.addEventListener(
    'respcast:message',
    () => {
      const delayMs = throttleMsOf(element)
      clearTimeout(throttled)
      if (delayMs > 0) throttled = setTimeout(again, delayMs)
    },
    { capture: true, signal },
  )

  onHtmxRequest(
    'start',
    (request) => {
      const { id, source, trigger, isWrite } = request
      // The event of an inner element counts too, because that one may be gone by the end.
      if (isOwn(trigger) || (source === element && trigger?.type.startsWith('respcast:'))) {
        clearTimeout(throttled)
        reloads.set(id, { request, ended: deferred() })
        for (const write of writes.keys()) writes.set(write, true)
        if (hasGap) loads.fallBehind()
        hasGap = false
        loads.noteChange()
        loads.request()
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
      const reload = reloads.get(id)
      if (!redirectedFrom || regularRedirects.has(redirectedFrom) || !reload) return
      // Only a response that can be requested again is dropped.
      reload.isDropped =
        !isWrite && element.contains(target ?? null) && reloadTriggerOf(element) !== undefined
      if (reload.isDropped) event.preventDefault()
      void checkSession().then((isOnline) => {
        if (isOnline) regularRedirects.add(redirectedFrom)
        if (isOnline && reload.isDropped) loads.run()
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
    gap() {
      hasGap = true
      // htmx queues the next reload behind the running one, which must not end the wait.
      if (reloads.size === 0) return
      loads.fallBehind()
      loads.request()
    },
  }
}
