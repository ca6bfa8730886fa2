import { ElementSubscription, type Shown } from './element-subscription.ts'
import { requestedAt } from './freshness.ts'
import { pageConnection, type PageConnection } from './page-connection.ts'
import { isPreview } from './turbo.ts'

/** By then, the page's other scripts have run. A module cannot tell whether `DOMContentLoaded` has passed. */
const scriptsRan = new Promise((resolve) => {
  if (document.readyState === 'complete') resolve(undefined)
  for (const type of ['DOMContentLoaded', 'load']) addEventListener(type, resolve)
})

/** `<respcast-channel name="team:7">`: subscribes while it is in the document, and dispatches DOM events. */
export class ChannelElement extends HTMLElement {
  static readonly observedAttributes = ['name', 'turbo', 'max-age', 'status', 'error']

  #shown: Shown = { status: 'pending' }
  #running: AbortController | undefined
  #subscription: ElementSubscription | undefined
  /** It is part of a cached page, which a response that is already on its way will replace. */
  #isPreview = false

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
    if (!this.#isPreview) this.#subscription?.handOver()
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
    this.#subscription = undefined
    this.#isPreview = isPreview()
    this.#show({ status: 'pending' })
    const { signal } = this.#running
    const htmlAt = this.#isPreview ? 0 : requestedAt()
    scriptsRan
      .then(() => {
        if (signal.aborted) return
        const parts = { element: this, ...pageConnection(), htmlAt, signal, show: this.#show }
        this.#subscription = new ElementSubscription(parts)
      })
      .catch((error: unknown) => {
        this.#show({ status: 'denied' })
        reportError(error)
      })
  }

  readonly #show = (shown: Shown): void => {
    this.#shown = shown
    for (const name of ['status', 'error'] as const) {
      const value = shown[name]
      if (value === undefined) this.removeAttribute(name)
      else if (value !== this.getAttribute(name)) this.setAttribute(name, value)
    }
  }
}
