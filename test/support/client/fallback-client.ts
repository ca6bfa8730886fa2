import { connect, type ConnectOptions, type RespcastClient } from '../../../web/client/index.ts'
import { opener } from '../../../web/client/fallback/event-socket.ts'
import { openerOf } from '../../unit/web/client/support/fake-tabs.ts'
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

/** Each way for the pages of one user to connect. */
export const PAGE_TRANSPORTS = ['WebSocket', 'SSE', 'shared WebSocket', 'shared SSE'] as const

/** Connects two pages of one user. */
export function connectPages(
  transport: (typeof PAGE_TRANSPORTS)[number],
  url: string,
  options: ConnectOptions,
): RespcastClient[] {
  const { clock } = ENVIRONMENT
  const own = transport.endsWith('SSE') ? opener(clock) : ENVIRONMENT.openSocket
  const openSocket = transport.startsWith('shared') ? openerOf(clock, own) : own
  return [1, 2].map(() => connect(url, options, { ...ENVIRONMENT, openSocket }))
}
