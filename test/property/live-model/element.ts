// As much of the DOM and of htmx 4 as the subscription of a `<respcast-channel>` needs.

import { setMaxListeners } from 'node:events'
import { ElementSubscription } from '../../../web/bindings/element/element-subscription.ts'

class Element extends EventTarget {
  isConnected = true
  constructor(attributes) {
    super()
    this.attributes = attributes
  }
  getAttribute = (name) => this.attributes[name] ?? null
  hasAttribute = (name) => name in this.attributes
  closest = () => null
}

/** All pages share one document, since an element picks its own requests from htmx's events. */
export function installDom(time) {
  const document = Object.assign(new EventTarget(), { baseURI: 'http://test/' })
  setMaxListeners(0, document)
  for (const [name, value] of Object.entries({
    document,
    Element,
    location: new URL('http://test/'),
  }))
    time.replace(globalThis, name, value)
}

/** An element that htmx reloads: one request at a time, and the last trigger is queued. @param reload Fetches, and returns the swap. */
export function openElement(client, attributes, reload, bound) {
  const triggers = ['respcast:stale', 'respcast:message']
  const element = new Element({ ...attributes, 'hx-get': '/', 'hx-trigger': triggers.join() })
  const report = (type, ctx) => document.dispatchEvent(new CustomEvent(type, { detail: { ctx } }))
  let [running, queued] = []

  async function send(sourceEvent) {
    if (running) return void (queued = sourceEvent)
    const aborted = Promise.withResolvers()
    const request = { method: 'GET', action: '/', abort: aborted.resolve }
    const ctx = (running = { sourceElement: element, sourceEvent, request })
    report('htmx:before:request', ctx)
    // The element's 5 s count from the start of the reload.
    bound.changed()
    const swap = await Promise.race([reload().catch(() => undefined), aborted.promise])
    if (swap) ctx.response = { status: 200 }
    swap?.()
    report('htmx:finally:request', ctx)
    const next = queued
    running = queued = undefined
    if (next) void send(next)
  }

  for (const type of triggers) element.addEventListener(type, (event) => void send(event))
  const show = ({ status }) => bound.status((element.attributes.status = status))
  const removal = new AbortController()
  const { signal } = removal
  const parts = { element, client, prefix: '', htmlAt: Infinity, signal, show }
  return Object.assign(element, {
    subscription: new ElementSubscription(parts),
    remove: () => removal.abort(),
  })
}
