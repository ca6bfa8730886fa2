import { eventIn } from '../../client/subscription/named.ts'
import type { Delivered } from '../../client/subscription/subscriber.ts'
import { SubscriptionStore } from '../store/subscription-store.ts'
import { beginInsertion, handOver, requestedAt, takeOver, tick } from './freshness.ts'
import type { Freshness } from './freshness.ts'
import { watchHtmxReloads, type HtmxReloads } from './htmx-reloads.ts'
import { htmxAttribute, htmxSettled, reloadTriggerOf } from './htmx.ts'
import { checkSession, pageConnection, type PageConnection } from './page-connection.ts'
import { connectToTurbo, fetchStream, isPreview, onTurboVisit } from './turbo.ts'
import { renderStream, warnOfReload } from './turbo.ts'

/** By then, the page's other scripts have run. A module cannot tell whether `DOMContentLoaded` has passed. */
const scriptsRan = new Promise((resolve) => {
  if (document.readyState === 'complete') resolve(undefined)
  for (const type of ['DOMContentLoaded', 'load']) addEventListener(type, resolve)
})

/** Pages' messages within this time share a reload, so that a flood cannot push this page over its command rate. */
const RELOAD_DELAY_MS = 250

/** `<respcast-channel name="team:7">`: subscribes while it is in the document, and dispatches DOM events. */
export class ChannelElement extends HTMLElement {
  static readonly observedAttributes = ['name', 'turbo', 'status', 'error']

  /** The values of the attributes that it sets itself. */
  #shown: { status: string; error?: string | undefined } = { status: 'pending' }
  #running: AbortController | undefined
  #store: SubscriptionStore<string> | undefined
  readonly #dispatched = new WeakSet<Event>()
  #freshness: Freshness = { changedAt: 0, reloadedAt: undefined }
  /** It is part of a cached page, which a response that is already on its way will replace. */
  #isPreview = false
  #reloads: HtmxReloads | undefined
  /** It is `live`, or waits only for a running reload, which may replace it. */
  #canHandOver = false

  /** The page's client, for presence and `socketId`. */
  get client(): PageConnection['client'] {
    return pageConnection().client
  }

  connectedCallback(): void {
    this.#restart()
  }

  disconnectedCallback(): void {
    this.#running?.abort()
    this.#running = undefined
    if (!this.#canHandOver || this.#isPreview) return
    if (this.#store?.isReloadDue) this.#changed()
    handOver(this.getAttribute('name') ?? '', this.#freshness)
  }

  attributeChangedCallback(name: string, before: string | null, value: string | null): void {
    if (!this.#running || before === value) return
    // Morphing removes the attributes that the server's HTML lacks.
    if (name === 'status' || name === 'error') this.#show(this.#shown)
    else this.#restart()
  }

  #restart(): void {
    this.#running?.abort()
    this.#running = new AbortController()
    this.#isPreview = isPreview()
    this.#canHandOver = false
    this.#show({ status: 'pending' })
    const { signal } = this.#running
    const htmlAt = this.#isPreview ? 0 : requestedAt()
    scriptsRan
      .then(() => signal.aborted || this.#subscribe(htmlAt, signal))
      .catch((error: unknown) => {
        this.#show({ status: 'denied' })
        reportError(error)
      })
  }

  #subscribe(htmlAt: number, signal: AbortSignal): void {
    const name = this.getAttribute('name')
    if (!name) throw new TypeError('<respcast-channel> needs a name')
    const { client, prefix } = pageConnection()
    if (this.hasAttribute('turbo')) signal.addEventListener('abort', connectToTurbo(this))
    const inherited = takeOver(
      name,
      htmlAt,
      this.getAttribute('turbo') ?? htmxAttribute(this, 'get'),
    )
    const freshness = (this.#freshness = inherited ?? { changedAt: tick(), reloadedAt: undefined })
    /** The next call of `onStale` is that of a subscription without a gap. */
    let isContinued = inherited !== undefined
    /** It has replaced a live element, and waits a moment for htmx. That must not dim it at each message. */
    let isSettling = false
    let timer: ReturnType<typeof setTimeout> | undefined
    const reloadSoon = (): void => {
      timer ??= setTimeout(() => {
        timer = undefined
        store.invalidate()
      }, RELOAD_DELAY_MS)
    }
    const store = new SubscriptionStore<string>(client, prefix + name, {
      codec: 'text',
      onMessage: (message) => this.#receive(message, reloadSoon),
      onStale: async () => {
        const hasGap = !isContinued || htmlAt < (freshness.gapAt ?? 0)
        if (!isContinued) {
          this.#changed()
          freshness.gapAt = freshness.changedAt
        }
        const isCurrent = freshness.reloadedAt !== undefined
        isSettling = isContinued
        isContinued = false
        show()
        await htmxSettled(this)
        isSettling = false
        if (hasGap && !isCurrent) reloads.gap()
        if (!isCurrent) await this.#reload(signal)
      },
    })
    this.#store = store
    const show = (): void => {
      if (signal.aborted) return
      const { status, error } = store.snapshot()
      const isSubscribed = status === 'live' || (status === 'pending' && isSettling)
      this.#canHandOver = isSubscribed && error === undefined && !reloads.hasFailed()
      if (error !== undefined || status === 'ended') this.#show({ status: 'denied', error })
      else if (!isSubscribed) this.#show({ status })
      else
        this.#show({ status: reloads.hasFailed() || reloads.isCatchingUp() ? 'pending' : 'live' })
    }
    // Morphing keeps the element, and can put older content into it.
    onTurboVisit('morphed', () => requestedAt() < freshness.changedAt && store.invalidate(), signal)
    const reloads = watchHtmxReloads({
      element: this,
      isOwn: (event) => event !== undefined && this.#dispatched.has(event),
      outdated: () => (freshness.reloadedAt = undefined),
      // It is stale anyway when it returns from a denial.
      again: () => this.#shown.status === 'denied' || this.#dispatchStale(),
      changed: show,
      signal,
    })
    this.#reloads = reloads
    signal.addEventListener('abort', store.subscribe(show))
    show()
    // A subscription that is confirmed at once has called `onStale` by then. Any other may have missed a message.
    queueMicrotask(() => (isContinued = false))
  }

  async #reload(signal: AbortSignal): Promise<void> {
    const { href } = location
    const url = this.getAttribute('turbo')
    const startAt = tick()
    const stream = url ? await fetchStream(url, checkSession) : undefined
    if (signal.aborted) return
    // htmx would queue this reload, and drop it if the running one replaces the element.
    if (!this.#reloads?.isRunning()) this.#freshness.reloadedAt = href
    this.#freshness.skipped = undefined
    if (stream !== undefined) this.#stream(stream, startAt)
    // A listener may replace it before it is `live`.
    this.#canHandOver = !this.#reloads?.hasFailed()
    this.#dispatchStale()
  }

  #dispatchStale(): void {
    this.#dispatch('stale')
    const trigger = reloadTriggerOf(this)
    // It is meant for htmx alone, so it does not bubble.
    if (trigger && trigger !== 'respcast:stale') this.dispatchEvent(new CustomEvent(trigger))
  }

  #receive(message: Delivered<string>, reloadSoon: () => void): void {
    const data = parsed(message.data)
    const named = eventIn({ ...message, data })
    this.#changed()
    if (typeof data === 'string' && this.hasAttribute('turbo')) {
      // Turbo runs the scripts in a stream, and any other message may come from a page.
      if (message.isFromBackend) this.#stream(data, 0)
      else {
        warnOfReload(message.channel, message.sender)
        reloadSoon()
      }
    }
    this.#dispatch('message', data)
    // The prefix keeps a publisher from choosing the type of a DOM event.
    if (named) this.#dispatch(`event:${named.event}`, named.data)
  }

  #changed(): void {
    this.#freshness.changedAt = tick()
    this.#freshness.reloadedAt = undefined
  }

  /** @param htmlAt 0 for a message, which may have been rendered at any time. */
  #stream(html: string, htmlAt: number): void {
    renderStream(this, html, () => beginInsertion(htmlAt))
  }

  #dispatch(type: string, detail?: unknown): void {
    const event = new CustomEvent(`respcast:${type}`, { bubbles: true, detail })
    this.#dispatched.add(event)
    this.dispatchEvent(event)
  }

  #show(shown: { status: string; error?: string | undefined }): void {
    this.#shown = shown
    for (const name of ['status', 'error'] as const) {
      const value = shown[name]
      if (value === undefined) this.removeAttribute(name)
      else if (value !== this.getAttribute(name)) this.setAttribute(name, value)
    }
  }
}

/** JSON as its value, and anything else as text. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
