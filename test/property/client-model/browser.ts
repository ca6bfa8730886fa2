// As much of a browser as the built client uses.

import { fetchFrom } from '../../support/client/site-http.ts'
import { FakeLocks } from '../../unit/web/client/support/fake-locks.ts'

/** Unlike an `EventTarget` of Node.js, it lets a listener's error reach the scope. */
class Target {
  #listeners = []

  addEventListener(type, listener, { once, signal } = {}) {
    const entry = { type, listener, once, signal }
    this.#listeners = [...this.#listeners.filter((each) => !each.signal?.aborted), entry]
  }

  removeEventListener(type, listener) {
    this.#listeners = this.#listeners.filter((e) => e.type !== type || e.listener !== listener)
  }

  fire(type, event = {}) {
    for (const entry of this.#listeners) {
      if (entry.type !== type || entry.signal?.aborted) continue
      if (entry.once) this.removeEventListener(type, entry.listener)
      entry.listener(event)
    }
  }
}

/** The globals of a tab or a worker. While it is frozen, its timers and events wait. */
export class Scope extends Target {
  uncaught = []
  /** Its WebSockets that neither side has closed. */
  sockets = new Set()
  #frozen

  /** @param parts `fetch` answers requests to the application. `jitter` is every random number. */
  constructor(browser, { build, jitter, blocksSockets, fetch, storage = new Map(), name }) {
    super()
    const later = (promise) =>
      promise.finally(() => new Promise((resolve) => this.run(() => resolve())))
    this.globals = {
      name,
      crypto,
      console: { error() {}, warn() {} },
      Math: Object.assign(Object.create(Math), { random: () => jitter }),
      navigator: { locks: browser.locks },
      document: name ? undefined : Object.assign(new Target(), { baseURI: 'http://test/' }),
      sessionStorage: {
        getItem: (key) => storage.get(key),
        setItem: (...all) => storage.set(...all),
      },
      AbortSignal: { timeout: () => new AbortController().signal },
      setTimeout: (callback, ms) => {
        const timer = setTimeout(() => this.run(() => timer.isCancelled || callback()), ms)
        return timer
      },
      queueMicrotask: (callback) => queueMicrotask(() => this.#guard(callback)),
      addEventListener: (...all) => this.addEventListener(...all),
      removeEventListener: (...all) => this.removeEventListener(...all),
      fetch: (url, init) =>
        later(
          url.startsWith('/')
            ? fetch(url, init)
            : fetchFrom(browser.site, url, init, browser.cookie),
        ),
      WebSocket: this.#webSocket(browser, blocksSockets),
      SharedWorker: browser.sharedWorker(this, build),
    }
    this.globals.globalThis = this.globals.self = this.globals
  }

  get isFrozen() {
    return this.#frozen !== undefined
  }

  run(callback) {
    if (this.#frozen) this.#frozen.push(callback)
    else this.#guard(callback)
  }

  freeze() {
    this.globals.document.fire('freeze')
    this.#frozen = []
  }

  resume() {
    const waiting = this.#frozen ?? []
    this.#frozen = undefined
    for (const callback of waiting) this.run(callback)
    this.globals.document.fire('resume')
  }

  #guard(callback) {
    try {
      callback()
    } catch (error) {
      this.uncaught.push(error)
    }
  }

  #webSocket({ site, cookie }, isBlocked) {
    const { sockets } = this
    const run = (callback) => this.run(callback)
    return function (_url, protocols) {
      const socket = new Target()
      const fire = (type, event) => run(() => socket.fire(type, event))
      const closed = (code, reason) => (sockets.delete(socket), fire('close', { code, reason }))
      if (isBlocked) {
        setTimeout(() => closed(1006, ''), site.delayMs())
        return Object.assign(socket, { close() {} })
      }
      const opened = () => fire('open')
      const received = (bytes) => fire('message', { data: bytes.buffer })
      const { send, close } = site.socket(protocols, { opened, received, closed }, cookie)
      sockets.add(socket)
      return Object.assign(socket, { send, close: () => (sockets.delete(socket), close()) })
    }
  }
}

/** Two ends of a `MessageChannel`. */
function portsOf(...scopes) {
  const ports = scopes.map((_scope, at) =>
    Object.assign(new Target(), {
      start() {},
      close: () => (ports[at].isClosed = true),
      postMessage(data) {
        const other = ports[1 - at]
        const deliver = () => other.isClosed || other.fire('message', { data })
        if (!ports[at].isClosed) setTimeout(() => scopes[1 - at].run(deliver), 0)
      },
    }),
  )
  return ports
}

/** One profile: its tabs have the same session, and can share workers. */
export class Browser {
  /** Null while it is signed out. */
  user
  locks = new FakeLocks()
  workers = new Map()

  /** @param cookie Resolves to the token that a request without one carries. */
  constructor(site, user, cookie) {
    this.site = site
    this.user = user
    this.cookie = () => cookie(this.user)
  }

  /** The class for a tab. A worker runs the script of the tab that starts it. */
  sharedWorker(tab, build) {
    const workerOf = (name) => {
      if (!this.workers.has(name)) {
        const blocksSockets = name.endsWith('"sse"]')
        const scope = new Scope(this, { name, jitter: 0.5, blocksSockets })
        build.worker(scope.globals)
        this.workers.set(name, scope)
      }
      return this.workers.get(name)
    }
    return function (_script, { name }) {
      const worker = workerOf(name)
      const [port, other] = portsOf(tab, worker)
      setTimeout(() => worker.run(() => worker.fire('connect', { ports: [other] })), 0)
      return Object.assign(new Target(), { port })
    }
  }
}
