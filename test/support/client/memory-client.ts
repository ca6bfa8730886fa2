import { adaptWebSocket } from '../../../web/client/connection/web-socket.ts'
import { loadDebug } from '../../../web/client/debug/load-debug.ts'
import type { Environment } from '../../../web/client/environment.ts'
import { connect, type RespcastClient } from '../../../web/client/index.ts'
import type { ConnectOptions, WebSocketConstructor } from '../../../web/client/options.ts'
import { systemClock } from '../../../server/foundation/base/clock.ts'

/** A client of a server in memory, which hardly waits before it connects again. */
export function memoryClient(
  WebSocket: WebSocketConstructor,
  options: ConnectOptions = { token: 'any' },
  changes: Partial<Environment> = {},
): RespcastClient {
  const environment: Environment = {
    clock: systemClock,
    random: () => 0,
    isOffline: () => false,
    onWake: () => () => undefined,
    openSocket: (url, protocols, listener) =>
      adaptWebSocket(new WebSocket(url, [...protocols]), listener),
    debug: loadDebug,
    ...changes,
  }
  const settings = { reconnect: { baseMs: 1, maxMs: 1 }, ...options }
  return connect('ws://test/ws', settings, environment)
}
