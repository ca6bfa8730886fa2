import { eventIn } from '../../client/subscription/named.ts'
import type { Message } from '../../client/types.ts'
import { SubscriptionStore } from '../store/subscription-store.ts'
import { watchHtmxReloads } from './htmx-reloads.ts'
import { htmxSettled } from './htmx.ts'
import { pageConnection, type PageConnection } from './page-connection.ts'
import { connectToTurbo, fetchStream, warnOfSender } from './turbo.ts'

/** By then, the page's other scripts have run. A module cannot tell whether `DOMContentLoaded` has passed. */
const scriptsRan = new Promise((resolve) => {
  if (document.readyState === 'complete') resolve(undefined)
  for (const type of ['DOMContentLoaded', 'load']) addEventListener(type, resolve)
})

/** The elements that left the document in this task and were up to date, each as its name and the page's URL. */
const replaced = new Set<string>()

/** Pages' messages within this time share a reload, so that a flood cannot push this page over its command rate. */
const RELOAD_DELAY_MS = 250

/** `<respcast-channel name="team:7">`: subscribes while it is in the document, and dispatches DOM events. */
export class ChannelElement extends HTMLElement {
  static readonly observedAttributes = ['name', 'turbo', 'status', 'error']

  /** The values of the attributes that it sets itself. */
  #shown: { status: string; error?: string | undefined } = { status: 'pending' }
  #running: AbortController | undefined
  readonly #dispatched = new WeakSet<Event>()
  /** The page's URL at the last reload, unless a message has come since. */
  #reloadedAt: string | undefined
  #isReloading = (): boolean => false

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
    if (this.#reloadedAt === undefined || this.#shown.status !== 'live') return
    const key = this.#keyAt(this.#reloadedAt)
    replaced.add(key)
    setTimeout(() => replaced.delete(key))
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
    this.#reloadedAt = undefined
    this.#show({ status: 'pending' })
    const { signal } = this.#running
    scriptsRan
      .then(() => signal.aborted || this.#subscribe(signal))
      .catch((error: unknown) => {
        this.#show({ status: 'denied' })
        reportError(error)
      })
  }

  #subscribe(signal: AbortSignal): void {
    const name = this.getAttribute('name')
    if (!name) throw new TypeError('<respcast-channel> needs a name')
    const { client, prefix } = pageConnection()
    if (this.hasAttribute('turbo')) signal.addEventListener('abort', connectToTurbo(this))
    // A reload that replaces the element itself would otherwise cause the next one.
    let isLoaded = replaced.has(this.#keyAt(location.href))
    let timer: ReturnType<typeof setTimeout> | undefined
    const reloadSoon = (): void => {
      timer ??= setTimeout(() => {
        timer = undefined
        store.reload()
      }, RELOAD_DELAY_MS)
    }
    const store = new SubscriptionStore<string>(client, prefix + name, {
      codec: 'text',
      // With `on`, messages wait for `onStale`, which is repeated if it fails.
      on: {},
      onMessage: (message) => this.#receive(message, reloadSoon),
      onStale: async () => {
        const isNeeded = !isLoaded
        isLoaded = false
        await htmxSettled(this)
        if (isNeeded) await this.#reload(signal)
      },
    })
    const show = (): void => {
      const { status, error } = store.snapshot()
      this.#show({ status: error !== undefined || status === 'ended' ? 'denied' : status, error })
      // An element that was not live at once may have missed a message.
      isLoaded &&= status === 'live'
    }
    signal.addEventListener('abort', store.subscribe(show))
    show()
    this.#isReloading = watchHtmxReloads({
      element: this,
      isOwn: (event) => event !== undefined && this.#dispatched.has(event),
      outdated: () => (this.#reloadedAt = undefined),
      again: () => this.#dispatch('stale'),
      signal,
    })
  }

  async #reload(signal: AbortSignal): Promise<void> {
    const { href } = location
    const url = this.getAttribute('turbo')
    this.#reloadedAt = undefined
    const stream = url ? await fetchStream(url) : undefined
    if (signal.aborted) return
    // htmx would queue this reload, and drop it if the running one replaces the element.
    if (!this.#isReloading()) this.#reloadedAt = href
    if (stream !== undefined) this.#stream(stream)
    this.#dispatch('stale')
  }

  #receive(message: Message<string>, reloadSoon: () => void): void {
    const data = parsed(message.data)
    const named = eventIn({ ...message, data })
    this.#reloadedAt = undefined
    if (typeof data === 'string' && this.hasAttribute('turbo')) {
      // Turbo runs the scripts in a stream, and a message with a sender may come from any page.
      if (message.sender) {
        warnOfSender(message.channel, message.sender)
        reloadSoon()
      } else this.#stream(data)
    }
    this.#dispatch('message', data)
    // The prefix keeps a publisher from choosing the type of a DOM event.
    if (named) this.#dispatch(`event:${named.event}`, named.data)
  }

  #stream(html: string): void {
    this.dispatchEvent(new MessageEvent('message', { data: html }))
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

  #keyAt(url: string): string {
    return `${this.getAttribute('name')} ${url}`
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
