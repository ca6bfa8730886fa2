import { setImmediate } from 'node:timers/promises'
import { WebSocket } from 'ws'

/** No test waits for so long. */
export const NEVER_MS = 1e9

/** Lets a test fire the timers of one page, which it recognizes by their unique delay. All others stay real. */
export class ManualTimers {
  #setTimeout = globalThis.setTimeout
  #latest = new Map()
  #lastMs = 2 * NEVER_MS

  constructor() {
    globalThis.setTimeout = new Proxy(this.#setTimeout, {
      apply: (setTimeout, _, [callback, delayMs, ...rest]) => {
        if (this.#latest.has(delayMs)) this.#latest.set(delayMs, callback)
        return setTimeout(callback, delayMs, ...rest)
      },
    })
  }

  newDelay() {
    this.#latest.set(++this.#lastMs, undefined)
    return this.#lastMs
  }

  fire(delayMs) {
    this.#latest.get(delayMs)()
  }

  restore() {
    globalThis.setTimeout = this.#setTimeout
  }
}

/** A page's connection to Respcast, with outages. */
export class Network {
  client
  #socket
  #restored = Promise.resolve()
  /** Ends an outage. */
  restore

  constructor({ connect }, url, token) {
    const finishRequest = (request, socket) => {
      this.#socket = socket
      void this.#restored.then(() => request.end())
    }
    this.client = connect(url, {
      token,
      WebSocket: class extends WebSocket {
        constructor(address, protocols) {
          super(address, protocols, { finishRequest })
        }
      },
      reconnect: { baseMs: 1, maxMs: 1 },
      handshakeTimeoutMs: NEVER_MS,
      heartbeatMs: NEVER_MS,
    })
  }

  async disconnect() {
    this.#restored = new Promise((resolve) => (this.restore = resolve))
    this.#socket.terminate()
    while (this.client.state.status === 'online') await setImmediate()
  }
}
