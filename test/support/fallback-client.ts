import { RespcastClient } from '../../web/client/client.ts'
import { opener } from '../../web/client/fallback/event-socket.ts'
import { settingsOf, type ConnectOptions } from '../../web/client/options.ts'
import { connectBrowser, ENVIRONMENT } from './browser-client.ts'

/** Connects the client library by server-sent events, without trying WebSockets first. */
export function connectByEvents(url: string, options: ConnectOptions): RespcastClient {
  const openSocket = opener(ENVIRONMENT.clock)
  return new RespcastClient(url, settingsOf(options), { ...ENVIRONMENT, openSocket })
}

/** The client library on each transport, for `describe.each`. */
export const CLIENTS = [
  ['a WebSocket', connectBrowser],
  ['server-sent events', connectByEvents],
] as const
