// One subscription of a `<respcast-channel>`: it turns messages into DOM events, and has htmx, Turbo or a listener reload the content.

import { eventIn } from '../../client/subscription/named.ts'
import type { Delivered, Subscriber } from '../../client/subscription/subscriber.ts'
import type { AnyClient } from '../store/channel-store.ts'
import { SubscriptionStore } from '../store/subscription-store.ts'
import { beginInsertion, handOver, requestedAt, takeOver, tick } from './freshness.ts'
import type { Freshness } from './freshness.ts'
import { watchHtmxReloads, type HtmxReloads } from './htmx-reloads.ts'
import { htmxAttribute, htmxSettled, reloadTriggerOf } from './htmx.ts'
import { checkSession } from './page-connection.ts'
import { connectToTurbo, fetchStream, onTurboVisit, renderStream, warnOfReload } from './turbo.ts'

/** Pages' messages within this time share a reload, so that a flood cannot push this page over its command rate. */
const RELOAD_DELAY_MS = 250

/** The values of the attributes that the element sets itself. */
export interface Shown {
  readonly status: string
  readonly error?: string | undefined
}

interface Parts {
  readonly element: Element
  readonly client: AnyClient
  /** Precedes the element's `name`. */
  readonly prefix: string
  /** The {@link tick} at which the element's HTML was requested. */
  readonly htmlAt: number
  /** Ends the subscription. */
  readonly signal: AbortSignal
  show(shown: Shown): void
}

export class ElementSubscription {
  readonly #parts: Parts
  readonly #name: string
  readonly #subscription: Subscriber
  readonly #reloads: HtmxReloads
  readonly #freshness: Freshness
  readonly #dispatched = new WeakSet<Event>()
  /** The next call of `onStale` is the first of an element that replaces a live one. */
  #isContinued: boolean
  #isReloadDelayed = false

  /** @throws {TypeError} For a mistake in the element's attributes. */
  constructor(parts: Parts) {
    const { element, client, prefix, htmlAt, signal } = (this.#parts = parts)
    this.#name = element.getAttribute('name') ?? ''
    if (!this.#name) throw new TypeError('<respcast-channel> needs a name')
    const staleAgeMs = maxAgeMsOf(element)
    const turbo = element.getAttribute('turbo')
    if (turbo !== null) signal.addEventListener('abort', connectToTurbo(element))
    const inherited = takeOver(this.#name, htmlAt, turbo ?? htmxAttribute(element, 'get'))
    const at = tick()
    const freshness = inherited ?? { changedAt: at, gapAt: at, reloadedAt: undefined }
    this.#freshness = freshness
    this.#isContinued = inherited !== undefined
    const store = new SubscriptionStore<string>(client, prefix + this.#name, {
      codec: 'text',
      staleAgeMs,
      // A reload replaces the element at each message, which must not dim it.
      hasLoad: () => !this.#isContinued || htmlAt < freshness.gapAt,
      onMessage: (message) => this.#receive(message),
      onStale: () => this.#load(),
    })
    const show = (): void => {
      const { status, error } = store.snapshot()
      if (signal.aborted) return
      parts.show({ status: error !== undefined || status === 'ended' ? 'denied' : status, error })
    }
    signal.addEventListener('abort', store.subscribe(show))
    const subscription = (this.#subscription = store.subscription as Subscriber)
    this.#reloads = watchHtmxReloads({
      element,
      host: subscription.host,
      isOwn: (event) => event !== undefined && this.#dispatched.has(event),
      outdated: () => (freshness.reloadedAt = undefined),
      // It is stale anyway when it returns from a denial.
      again: () => element.getAttribute('status') === 'denied' || this.#dispatchStale(),
      signal,
    })
    // Morphing keeps the element, and can put older content into it.
    const checkContent = (): unknown =>
      requestedAt() < freshness.changedAt && subscription.invalidate()
    onTurboVisit('morphed', checkContent, signal)
    show()
    // A subscription that is confirmed at once has called `onStale` by then. Any other may have missed a message.
    queueMicrotask(() => (this.#isContinued = false))
  }

  /** Lets an element that replaces this one continue its subscription. */
  handOver(): void {
    if (!this.#subscription.isReceiving || this.#reloads.hasFailed()) return
    if (this.#subscription.isReloadDue) this.#changed(true)
    handOver(this.#name, this.#freshness)
  }

  async #load(): Promise<void> {
    const { element, signal } = this.#parts
    const freshness = this.#freshness
    const hasGap = this.#subscription.status !== 'live'
    if (!this.#isContinued) this.#changed(hasGap)
    this.#isContinued = false
    const isCurrent = freshness.reloadedAt !== undefined
    // Messages wait for this too. htmx would miss their events.
    await htmxSettled(element)
    if (isCurrent) return
    if (hasGap) this.#reloads.gap()
    const { href } = location
    const url = element.getAttribute('turbo')
    const startAt = tick()
    const stream = url ? await fetchStream(url, checkSession) : undefined
    if (signal.aborted) return
    // htmx would queue this reload, and drop it if the running one replaces the element.
    if (!this.#reloads.isRunning()) freshness.reloadedAt = href
    freshness.skipped = undefined
    if (stream !== undefined) this.#stream(stream, startAt)
    this.#dispatchStale()
  }

  #dispatchStale(): void {
    const { element } = this.#parts
    this.#dispatch('stale')
    const trigger = reloadTriggerOf(element)
    // It is meant for htmx alone, so it does not bubble.
    if (trigger && trigger !== 'respcast:stale') element.dispatchEvent(new CustomEvent(trigger))
  }

  #receive(message: Delivered<string>): void {
    const data = parsed(message.data)
    const named = eventIn({ ...message, data })
    this.#changed(false)
    if (typeof data === 'string' && this.#parts.element.hasAttribute('turbo')) {
      // Turbo runs the scripts in a stream, and any other message may come from a page.
      if (message.isFromBackend) this.#stream(data, 0)
      else {
        warnOfReload(message.channel, message.sender)
        this.#reloadSoon()
      }
    }
    this.#dispatch('message', data)
    // The prefix keeps a publisher from choosing the type of a DOM event.
    if (named) this.#dispatch(`event:${named.event}`, named.data)
  }

  #reloadSoon(): void {
    if (this.#isReloadDelayed) return
    this.#isReloadDelayed = true
    setTimeout(() => {
      this.#isReloadDelayed = false
      this.#subscription.invalidate()
    }, RELOAD_DELAY_MS)
  }

  #changed(isGap: boolean): void {
    const freshness = this.#freshness
    freshness.changedAt = tick()
    freshness.reloadedAt = undefined
    if (isGap) freshness.gapAt = freshness.changedAt
  }

  /** @param htmlAt 0 for a message, which may have been rendered at any time. */
  #stream(html: string, htmlAt: number): void {
    renderStream(this.#parts.element, html, () => beginInsertion(htmlAt))
  }

  #dispatch(type: string, detail?: unknown): void {
    const event = new CustomEvent(`respcast:${type}`, { bubbles: true, detail })
    this.#dispatched.add(event)
    this.#parts.element.dispatchEvent(event)
  }
}

/** Reads `max-age`. It is off by default, because a swap can destroy what a person has typed. @throws {TypeError} */
function maxAgeMsOf(element: Element): number {
  const text = element.getAttribute('max-age')
  if (text === null) return Infinity
  if (Number(text) > 0) return 1000 * Number(text)
  throw new TypeError(
    `<respcast-channel> needs seconds in max-age, such as "60", but has "${text}"`,
  )
}

/** JSON as its value, and anything else as text. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
