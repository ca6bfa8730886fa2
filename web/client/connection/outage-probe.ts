import type { ClientClock, ClientSocket, OpenSocket } from '../environment.ts'

/** The server's response to a plain request for its WebSocket. */
const UPGRADE_REQUIRED = 426

/** Stands for a network error, or a response that CORS or a content security policy hides. */
const NO_STATUS = 0

/** Shorter than the default `handshakeTimeoutMs`. */
const PROBE_TIMEOUT_MS = 5000

/** A WebSocket is tried this often in any case. By then Firefox has forgotten the earlier failures. */
const MAX_HOLD_MS = 120_000

/** The state of one URL. */
interface Endpoint {
  /** The status of a probe while a WebSocket was open. */
  healthyStatus?: number | undefined
  /** The first and the last failed handshake since one succeeded, by the monotonic clock. */
  failed?: { readonly firstMs: number; readonly lastMs: number } | undefined
}

/** Clients of one page share it, as they share the browser's delay. */
const endpoints = new Map<string, Endpoint>()

/**
 * Wraps WebSockets so that, after a failed handshake, an attempt fails without one while an HTTP probe shows an outage.
 *
 * Firefox delays a WebSocket 1.5 times longer after each failure in any tab, up to a minute (RFC 6455 section 7.2.3). It does not delay
 * HTTP requests. A page may be unable to read the probe's response, so the first open WebSocket is followed by a probe to compare with.
 */
export function withOutageProbe(open: OpenSocket, clock: ClientClock): OpenSocket {
  return (url, protocols, listener) => {
    const endpoint = endpoints.get(url) ?? {}
    endpoints.set(url, endpoint)
    let socket: ClientSocket | undefined
    let hasOpened = false
    let isOver = false
    const connect = (): void => {
      socket = open(url, protocols, {
        opened() {
          hasOpened = true
          if (endpoint.failed || endpoint.healthyStatus === undefined) {
            void probe(url).then((status) => {
              if (!isOver) endpoint.healthyStatus = status
            })
          }
          endpoint.failed = undefined
          listener.opened()
        },
        received: (bytes) => listener.received(bytes),
        closed(code, reason) {
          const lastMs = clock.monotonicMs()
          // Firefox does not count a handshake that the client has canceled.
          if (!hasOpened && !isOver)
            endpoint.failed = { firstMs: lastMs, ...endpoint.failed, lastMs }
          isOver = true
          listener.closed(code, reason)
        },
      })
    }
    if (needsProbe(endpoint, clock.monotonicMs())) {
      const fail = (): void => listener.closed(1006, '')
      probe(url)
        .then((status) => isOver || (mayBeUp(endpoint, status) ? connect() : fail()))
        .catch(fail)
    } else {
      connect()
    }
    return {
      send: (bytes, maxFrameBytes) => socket?.send(bytes, maxFrameBytes),
      close(code, reason) {
        isOver = true
        socket?.close(code, reason)
      },
    }
  }
}

function needsProbe({ failed, healthyStatus }: Endpoint, nowMs: number): boolean {
  if (!failed || healthyStatus === NO_STATUS) return false
  // Until probes are known to work, a WebSocket is also tried whenever the outage has doubled in length.
  const holdMs = healthyStatus ? Infinity : failed.lastMs - failed.firstMs
  return nowMs - failed.lastMs < Math.min(holdMs, MAX_HOLD_MS)
}

function mayBeUp({ healthyStatus }: Endpoint, status: number | undefined): boolean {
  // The probe may have been queued behind the page's other requests.
  if (status === undefined) return true
  if (healthyStatus) return status === healthyStatus || status === UPGRADE_REQUIRED
  return status !== NO_STATUS && status < 500
}

/** @returns The status, or undefined after a timeout. Never rejects. */
async function probe(url: string): Promise<number | undefined> {
  try {
    const init = { cache: 'no-store', signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) } as const
    return (await fetch(url.replace(/^ws(s?:)/i, 'http$1'), init)).status
  } catch (error) {
    return (error as Error).name === 'TimeoutError' ? undefined : NO_STATUS
  }
}
