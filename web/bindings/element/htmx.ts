// Adapts to htmx 2 and 4 through their events, so that it does not matter how the page loads them.

import { sleep } from '../../../shared/base/clock.ts'

type Headers = Record<string, string>

/** The parts of an event's `detail` that are used here. htmx 4 has only `ctx`. */
interface Detail {
  readonly headers?: Headers
  readonly xhr?: XMLHttpRequest
  readonly target?: Element
  readonly requestConfig?: {
    readonly elt: Element
    readonly triggeringEvent?: Event
    readonly verb: string
    readonly path: string
  }
  readonly ctx?: {
    readonly sourceElement: Element
    readonly sourceEvent?: Event
    /** A selector after `HX-Retarget`. */
    readonly target?: Element | string
    /** Absent if the page has called `htmx.swap` itself. */
    readonly request?: {
      readonly headers: Headers
      readonly method: string
      readonly action: string
      readonly body?: unknown
      readonly abort?: () => void
    }
    /** The request's phase, which begins with `error` after an exception. */
    readonly status?: string
    readonly response?: { readonly status: number; readonly raw?: Response }
  }
}

/** A request of htmx. */
export interface HtmxRequest {
  /** The same object at its start and at its end. */
  readonly id: object
  /** The element with the `hx-` attributes. */
  readonly source: Element | undefined
  readonly target: Element | undefined
  readonly trigger: Event | undefined
  readonly url: string
  readonly isWrite: boolean
  /** 0 without a complete response. */
  readonly status: number
  /** The requested path, if a redirect has done more than add a slash to it. */
  readonly redirectedFrom: string | undefined
  readonly abort: () => void
}

const EVENTS = {
  config: ['htmx:configRequest', 'htmx:config:request'],
  start: ['htmx:beforeRequest', 'htmx:before:request'],
  /** Only htmx 4 swaps an error page in. Canceling this event prevents that. */
  response: ['htmx:after:request'],
  /** Canceling it prevents the swap. */
  swap: ['htmx:beforeSwap', 'htmx:before:swap'],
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
  listen('config', ({ detail }) => listener(detail.ctx?.request?.headers ?? detail.headers ?? {}))
}

/** htmx 4 takes each custom element with a `name` for a form control, and would send it with the value `undefined`. */
export function omitFromHtmxParameters(tag: string): void {
  listen('config', ({ detail }) => {
    const body = detail.ctx?.request?.body
    if (!(body instanceof FormData)) return
    const names = new Set(
      [...document.querySelectorAll(tag)].map((each) => each.getAttribute('name')),
    )
    const fields = [...body]
    for (const [name] of fields) body.delete(name)
    for (const [name, value] of fields)
      if (value !== 'undefined' || !names.has(name)) body.append(name, value)
  })
}

/** Reports a phase of each request. */
export function onHtmxRequest(
  phase: Exclude<keyof typeof EVENTS, 'config'>,
  listener: (request: HtmxRequest, event: Event) => unknown,
  signal?: AbortSignal,
): void {
  listen(phase, (event) => listener(requestOf(event.detail), event), signal)
}

function requestOf(detail: Detail): HtmxRequest {
  const { ctx, requestConfig, xhr } = detail
  const url = ctx?.request?.action ?? requestConfig?.path ?? ''
  const target = ctx?.target ?? detail.target
  const answered = ctx?.response?.raw?.url ?? xhr?.responseURL
  return {
    id: ctx ?? xhr ?? detail,
    source: ctx?.sourceElement ?? requestConfig?.elt,
    target: target instanceof Element ? target : undefined,
    trigger: ctx?.sourceEvent ?? requestConfig?.triggeringEvent,
    url,
    isWrite: (ctx?.request?.method ?? requestConfig?.verb)?.toLowerCase() !== 'get',
    status: ctx?.status?.startsWith('error') ? 0 : (ctx?.response?.status ?? xhr?.status ?? 0),
    redirectedFrom: answered && pathOf(answered) !== pathOf(url) ? pathOf(url) : undefined,
    abort: () => (xhr ?? ctx?.request)?.abort?.(),
  }
}

function pathOf(url: string): string {
  return new URL(url, document.baseURI).pathname.replace(/\/?$/, '/')
}

/** An element's attribute `hx-<name>`, or an empty string. */
export function htmxAttribute(element: Element, name: 'get' | 'trigger'): string {
  return element.getAttribute(`hx-${name}`) ?? element.getAttribute(`data-hx-${name}`) ?? ''
}

/** The type of an event that makes htmx reload a stale element. Without the trigger `respcast:stale`, one for messages stands in. */
export function reloadTriggerOf(element: Element): string | undefined {
  const triggers = htmxAttribute(element, 'trigger')
  if (triggers.includes('respcast:stale')) return 'respcast:stale'
  if (!htmxAttribute(element, 'get')) return undefined
  // A filter needs a real message, and `from` listens elsewhere.
  return /(?:^|,)\s*(respcast:[^\s,[]+)(?![^\s,]|[^,]*\bfrom:)/.exec(triggers)?.[1]
}

/** The interval of `throttle` in an element's triggers, or 0. */
export function throttleMsOf(element: Element): number {
  const [, amount = 0, unit] =
    /\bthrottle:([\d.]+)(s|m\b)?/.exec(htmxAttribute(element, 'trigger')) ?? []
  return Number(amount) * (unit === 's' ? 1000 : unit === 'm' ? 60_000 : 1)
}

/** Resolves once htmx listens to the triggers of new content, which it does a moment after it has inserted it. */
export async function htmxSettled(element: Element): Promise<void> {
  while (element.isConnected && element.closest('.htmx-added')) await sleep(SETTLE_MS)
}
