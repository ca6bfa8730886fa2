import { connect, type ConnectOptions, type RespcastClient } from '../../web/client/index.ts'
import { opener } from '../../web/client/fallback/event-socket.ts'
import { connectBrowser, ENVIRONMENT } from './browser-client.ts'

/** Connects the client library by server-sent events, without trying WebSockets first. */
export function connectByEvents(url: string, options: ConnectOptions): RespcastClient {
  const openSocket = opener(ENVIRONMENT.clock)
  return connect(url, options, { ...ENVIRONMENT, openSocket })
}

/** The client library on each transport, for `describe.each`. */
export const CLIENTS = [
  ['a WebSocket', connectBrowser],
  ['server-sent events', connectByEvents],
] as const
