import { withOutageProbe } from './connection/outage-probe.ts'
import { adaptWebSocket } from './connection/web-socket.ts'
import type { ClientClock, ClientTimer, Environment, OpenSocket } from './environment.ts'
import { SetupError } from './errors.ts'
import type { WebSocketConstructor } from './options.ts'

/** Globals of pages, which workers and Node.js may lack. */
const surroundings = globalThis as Partial<
  Pick<
    typeof globalThis,
    'document' | 'location' | 'navigator' | 'addEventListener' | 'removeEventListener'
  > & {
    WebSocket: WebSocketConstructor
  }
>

/** About 25 days. A longer delay makes a timer fire at once. */
export const MAX_DELAY_MS = 2 ** 31 - 1

export const systemClock: ClientClock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after(delayMs, callback) {
    const handle = setTimeout(callback, Math.min(delayMs, MAX_DELAY_MS))
    return {
      cancel: () => clearTimeout(handle),
      // In a browser, the handle is a number.
      unref: () => (Object(handle) as Pick<ClientTimer, 'unref'>).unref?.(),
    }
  },
}

/**
 * The environment of a page, a worker, or Node.js.
 *
 * @param WebSocketClass Undefined: the global one.
 */
export function environmentOf(WebSocketClass?: WebSocketConstructor): Environment {
  const openSocket: OpenSocket = (url, protocols, listener) =>
    adaptWebSocket(new (required(WebSocketClass))(url, [...protocols]), listener)
  // Other browsers delay WebSockets by a few seconds at most. The application's own class may not use the network.
  const isDelayed = !WebSocketClass && surroundings.navigator?.userAgent?.includes('Firefox/')
  return {
    clock: systemClock,
    random: () => Math.random(),
    openSocket: isDelayed ? withOutageProbe(openSocket, systemClock) : openSocket,
    checkAddress: (url) => checkAddress(url, WebSocketClass),
    tabValue: (key) => ({
      get: () => inStorage((storage) => storage.getItem(key)) ?? undefined,
      set: (value) => inStorage((storage) => storage.setItem(key, value)),
    }),
    ...(surroundings.document && {
      isHidden: () => surroundings.document?.visibilityState === 'hidden',
    }),
    isOffline: () => surroundings.navigator?.onLine === false,
    onWake(callback) {
      const visible = (): void => {
        if (surroundings.document?.visibilityState === 'visible') callback()
      }
      return listen(
        { online: callback, offline: callback, pageshow: callback },
        { resume: callback, visibilitychange: visible },
      )
    },
    onSuspend(callback) {
      // Only Chromium has `freeze`.
      const hidden = (event: Event): void => {
        if ((event as PageTransitionEvent).persisted) callback()
      }
      return listen({ pagehide: hidden }, { freeze: callback })
    },
  }
}

/** A browser may block the storage. That of Node.js would be shared by all clients. */
function inStorage<Result>(use: (storage: Storage) => Result): Result | undefined {
  try {
    return surroundings.document && use(sessionStorage)
  } catch {
    return undefined
  }
}

type Listeners = Readonly<Record<string, (event: Event) => void>>

/** @returns A function that removes the listeners. */
function listen(onWindow: Listeners, onDocument: Listeners): () => void {
  const apply = (method: 'addEventListener' | 'removeEventListener'): void => {
    for (const entry of Object.entries(onWindow)) surroundings[method]?.(...entry)
    for (const entry of Object.entries(onDocument)) surroundings.document?.[method](...entry)
  }
  apply('addEventListener')
  return () => apply('removeEventListener')
}

/** @throws {SetupError} */
function required(given: WebSocketConstructor | undefined): WebSocketConstructor {
  const WebSocketClass = given ?? surroundings.WebSocket
  if (WebSocketClass) return WebSocketClass
  throw new SetupError(
    'ERR_SETUP',
    'No global WebSocket: set the WebSocket option (e.g. from the ws package)',
  )
}

/** @throws {SetupError} */
function checkAddress(url: string, WebSocketClass: WebSocketConstructor | undefined): void {
  required(WebSocketClass)
  const base = surroundings.document?.baseURI ?? surroundings.location?.href
  try {
    // Not `protocol`: the URL of React Native may throw there.
    if (/^(wss?|https?|ws\+unix):/.test(new URL(url, base).href)) return
  } catch {
    // Not a URL at all: the same error.
  }
  throw new SetupError('ERR_SETUP', `Invalid WebSocket URL: ${url} (expected wss://host/ws)`)
}
