// Adapts to htmx 2 and 4 through their events, so that it does not matter how the page loads them.

import { sleep } from '../../../shared/base/clock.ts'

type Headers = Record<string, string>

/** The parts of an event's `detail` that are used here. htmx 4 has only `ctx`. */
interface Detail {
  readonly headers?: Headers
  readonly xhr?: XMLHttpRequest
  readonly requestConfig?: { readonly triggeringEvent?: Event; readonly verb: string }
  readonly ctx?: {
    readonly sourceEvent?: Event
    readonly request: { readonly headers: Headers; readonly method: string }
    readonly response?: { readonly status: number }
  }
}

/** A request of htmx. */
export interface HtmxRequest {
  /** The same object at its start and at its end. */
  readonly id: unknown
  readonly trigger: Event | undefined
  readonly isWrite: boolean
  /** 0 without a response. */
  readonly status: number
}

const EVENTS = {
  config: ['htmx:configRequest', 'htmx:config:request'],
  start: ['htmx:beforeRequest', 'htmx:before:request'],
  /** Only htmx 4 swaps an error page in. Canceling this event prevents that. */
  response: ['htmx:after:request'],
  end: ['htmx:afterRequest', 'htmx:finally:request'],
}

/** The default settle delay of htmx 2. */
const SETTLE_MS = 20

function listen(
  phase: keyof typeof EVENTS,
  listener: (event: CustomEvent<Detail>) => void,
  signal?: AbortSignal,
) {
  for (const type of EVENTS[phase]) {
    document.addEventListener(type, (event) => listener(event as CustomEvent<Detail>), {
      ...(signal && { signal }),
    })
  }
}

/** Passes the headers of each request before it is sent. */
export function onHtmxHeaders(listener: (headers: Headers) => void): void {
  listen('config', ({ detail }) => listener(detail.ctx?.request.headers ?? detail.headers ?? {}))
}

/** Reports a phase of each request. */
export function onHtmxRequest(
  phase: 'start' | 'response' | 'end',
  listener: (request: HtmxRequest, event: Event) => void,
  signal: AbortSignal,
): void {
  listen(phase, (event) => listener(requestOf(event.detail), event), signal)
}

function requestOf({ ctx, requestConfig, xhr }: Detail): HtmxRequest {
  return {
    id: ctx ?? xhr,
    trigger: ctx?.sourceEvent ?? requestConfig?.triggeringEvent,
    isWrite: (ctx?.request.method ?? requestConfig?.verb)?.toLowerCase() !== 'get',
    status: ctx?.response?.status ?? xhr?.status ?? 0,
  }
}

/** The interval of `throttle` in an element's triggers, or 0. */
export function throttleMsOf(element: Element): number {
  const triggers = element.getAttribute('hx-trigger') ?? element.getAttribute('data-hx-trigger')
  const [, amount = 0, unit] = /\bthrottle:([\d.]+)(s|m\b)?/.exec(triggers ?? '') ?? []
  return Number(amount) * (unit === 's' ? 1000 : unit === 'm' ? 60_000 : 1)
}

/** Resolves once htmx listens to the triggers of new content, which it does a moment after it has inserted it. */
export async function htmxSettled(element: Element): Promise<void> {
  while (element.isConnected && element.closest('.htmx-added')) await sleep(SETTLE_MS)
}
