import { parseCloseReason } from '../../../shared/protocol/close-codes.ts'
import type { ClientClock, Environment, OpenSocket } from '../environment.ts'
import { opener, type StreamFault } from './event-socket.ts'

/** Failures in a row after which the other transport is tried. */
const TRIES = 2

/** A connection that breaks sooner counts as a failure: a middlebox may pass the handshake and the first bytes. */
const STABLE_MS = 30_000

/** For so long after the server announced its stop, failed streams do not lead to WebSockets, which may each take a timeout to fail. */
const RESTART_MS = 30_000

const PROBE_TIMEOUT_MS = 10_000

/** The client closes with this code when the application disconnects. */
const NORMAL_CLOSURE = 1000

/** Close codes from here on are the server's own (RFC 6455 section 7.4.2). */
const FIRST_SERVER_CODE = 4000

/** Close codes of a rejected login. They never stand for the status of a proxy. */
const REJECTIONS = new Set([4401, 4403])

/** The state of the transports for one URL. */
interface Route {
  isByEvents: boolean
  /** Failures in a row of the transport in use. */
  failures: number
  /** A WebSocket has delivered data, so later failures are more likely an outage than a middlebox. */
  hasWorked: boolean
  /** A stream has delivered data. */
  hasStreamed: boolean
  /** Streams have failed too, and none has ever worked: the page was loaded during an outage. */
  isOutage: boolean
  /** The server has answered a probe since WebSockets began to fail. */
  isReachable: boolean
  isProbing: boolean
  /** When a stopping server last closed a stream, by the monotonic clock. */
  stoppedMs: number
}

/** By URL: clients of one page share it. */
const routes = new Map<string, Route>()

/**
 * Chooses the transport of the next attempt: a WebSocket, or server-sent events and requests that publish. Two failures in a row switch
 * to the other one. WebSockets that have worked are left only if they still fail once the server is known to be up, so that an outage
 * does not move clients to the lesser transport. The same holds once both transports have failed from the start.
 */
export function fallBack(
  url: string,
  { clock, openSocket }: Pick<Environment, 'clock' | 'openSocket'>,
): OpenSocket {
  const route = routes.get(url) ?? {
    isByEvents: false,
    failures: 0,
    hasWorked: false,
    hasStreamed: false,
    isOutage: false,
    isReachable: false,
    isProbing: false,
    stoppedMs: -Infinity,
  }
  routes.set(url, route)
  return (address, protocols, listener) => {
    const { isByEvents, isReachable: wasReachable } = route
    const open = watched(isByEvents ? opener(clock) : openSocket, clock, isByEvents, {
      received: () => {
        route.hasWorked ||= !isByEvents
        route.hasStreamed ||= isByEvents
      },
      stopping: () => {
        if (isByEvents) route.stoppedMs = clock.monotonicMs()
      },
      ended: (isFailure) => {
        // Another client of the page has switched already.
        if (isByEvents !== route.isByEvents) return
        if (!isFailure) return use(route, isByEvents)
        if (isByEvents && clock.monotonicMs() - route.stoppedMs < RESTART_MS) return
        if (++route.failures < TRIES) return
        if (isByEvents) route.isOutage = !route.hasStreamed
        if (isByEvents || !(route.hasWorked || route.isOutage) || wasReachable)
          use(route, !isByEvents)
        else probe(route, clock, address, protocols)
      },
    })
    return open(address, protocols, listener)
  }
}

function use(route: Route, isByEvents: boolean): void {
  route.isByEvents = isByEvents
  route.failures = 0
  route.isReachable = false
}

/** Wraps sockets to report whether each worked or failed. One that the application closes early shows neither. */
function watched(
  open: OpenSocket,
  clock: ClientClock,
  isByEvents: boolean,
  report: { received(): void; stopping(): void; ended(isFailure: boolean): void },
): OpenSocket {
  return (address, protocols, listener) => {
    let firstMs: number | undefined
    let lastMs = 0
    let isOver = false
    const isStable = (untilMs: number): boolean =>
      firstMs !== undefined && untilMs - firstMs >= STABLE_MS
    const end = (isFailure: boolean | undefined): void => {
      if (!isOver && isFailure !== undefined) report.ended(isFailure)
      isOver = true
    }
    const socket = open(address, protocols, {
      opened: () => listener.opened(),
      received: (bytes) => {
        lastMs = clock.monotonicMs()
        firstMs ??= lastMs
        report.received()
        listener.received(bytes)
      },
      closed: (code, reason, fault?: StreamFault) => {
        const isRejection = REJECTIONS.has(code) && fault !== 'no-credentials'
        // Before a stream is open, such a code may stand for the HTTP status of a proxy.
        const isOfServer = code >= FIRST_SERVER_CODE && (!isByEvents || firstMs !== undefined)
        if (isOfServer && parseCloseReason(reason)?.name === 'draining') report.stopping()
        end(fault === 'timeout' || !(isOfServer || isRejection || isStable(clock.monotonicMs())))
        listener.closed(code, reason)
      },
    })
    return {
      send: (bytes, maxFrameBytes) => socket.send(bytes, maxFrameBytes),
      close: (code, reason) => {
        // With any other code, the client gives up on a socket that is silent or garbled.
        if (isStable(lastMs)) end(false)
        else end(code === NORMAL_CLOSURE ? undefined : true)
        socket.close(code, reason)
      },
    }
  }
}

/** Finds out whether the server answers a request for a stream. */
function probe(
  route: Route,
  clock: ClientClock,
  address: string,
  protocols: readonly string[],
): void {
  if (route.isProbing || route.isReachable) return
  route.isProbing = true
  const end = (isReachable: boolean): void => {
    deadline.cancel()
    socket.close()
    route.isProbing = false
    route.isReachable = isReachable && route.failures >= TRIES
  }
  const deadline = clock.after(PROBE_TIMEOUT_MS, () => end(false))
  const socket = opener(clock)(address, protocols, {
    opened: () => undefined,
    received: () => end(true),
    // The probe lacks the credentials of a client that logs in with AUTH.
    closed: (code) => end(REJECTIONS.has(code)),
  })
}
