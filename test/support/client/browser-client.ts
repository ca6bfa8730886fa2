import { WebSocket } from 'ws'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { connect, type ConnectOptions, type RespcastClient } from '../../../web/client/index.ts'
import { adaptWebSocket } from '../../../web/client/connection/web-socket.ts'
import type { Environment } from '../../../web/client/environment.ts'

/** What the client library has in a browser, of Node.js and the package `ws`. */
export const ENVIRONMENT: Environment = {
  clock: {
    wallMs: () => systemClock.wallMs(),
    monotonicMs: () => systemClock.monotonicMs(),
    after: (delayMs, callback) => systemClock.after(delayMs, callback),
  },
  random: () => Math.random(),
  openSocket: (url, protocols, listener) =>
    adaptWebSocket(new WebSocket(url, [...protocols], { perMessageDeflate: false }), listener),
  isOffline: () => false,
  onWake: () => () => {},
}

/** Connects the client library to a real server, as `connect` does in a page. */
export function connectBrowser(url: string, options: ConnectOptions): RespcastClient {
  return connect(url, options, ENVIRONMENT)
}
