import { RespcastClient } from './client.ts'
import type { AnyCodec } from './codec.ts'
import { environmentOf } from './browser-environment.ts'
import { socketUrl } from './connection/socket-url.ts'
import type { TokenProvider } from './connection/token-provider.ts'
import type { Environment } from './environment.ts'
import { loadDebug } from './debug/load-debug.ts'
import { loadFallback } from './fallback/load-fallback.ts'
import { loadTabs } from './tabs/load-tabs.ts'
import { settingsOf } from './options.ts'
import type { ConnectOptions } from './options.ts'
import { Rooms } from './presence/rooms.ts'
import { Sender } from './publishing/sender.ts'

/**
 * Connects to a Respcast server, and reconnects until `close()`.
 *
 * @param url `wss://host/ws`; in a page also `/ws`. A token never belongs in it.
 * @param environment Sockets, time and chance, for tests.
 * @throws {SetupError} Where there is no WebSocket, or the address cannot be that of one.
 * @throws {TypeError} For options that are not what {@link ConnectOptions} says.
 *
 * @example
 * const client = connect('wss://example.test/ws', { token: () => fetchToken() })
 * client.subscribe('news', (message) => show(message.text()))
 * await client.connect()
 * await client.publish('news', 'hello')
 */
export function connect(
  url: string,
  options?: ConnectOptions & {
    readonly codec?: 'bytes'
    readonly authorize?: undefined
    readonly appDefaults?: false | undefined
  },
  environment?: Environment,
): RespcastClient
export function connect(
  url: string,
  options: ConnectOptions & { readonly codec?: 'json' } & (
      | { readonly authorize: string | TokenProvider }
      | { readonly appDefaults: boolean }
    ),
  environment?: Environment,
): RespcastClient<Record<string, unknown>>
export function connect(
  url: string,
  options?: ConnectOptions & { readonly codec?: 'bytes' },
  environment?: Environment,
): RespcastClient
export function connect(
  url: string,
  options: ConnectOptions & { readonly codec: 'text' },
  environment?: Environment,
): RespcastClient<Record<string, string>>
export function connect(
  url: string,
  options: ConnectOptions & { readonly codec: 'json' | AnyCodec },
  environment?: Environment,
): RespcastClient<Record<string, unknown>>
export function connect<Channels extends object>(
  url: string,
  options?: ConnectOptions,
  environment?: Environment,
): RespcastClient<Channels>
export function connect(
  url: string,
  options: ConnectOptions = {},
  environment: Environment = {
    ...environmentOf(options.WebSocket),
    shareTabs: loadTabs,
    fallBack: loadFallback,
    debug: loadDebug,
  },
): unknown {
  const settings = settingsOf(options)
  const address = settings.mode === 'token' ? url : socketUrl(url, true)
  // A lazy client may be created on a server, which has neither a WebSocket nor a page for a relative address.
  if (!settings.lazy) environment.checkAddress?.(address)
  return new RespcastClient(address, settings, environment, { Rooms, Sender })
}

export type { AsJson } from '../../shared/base/json.ts'
export type { EmitArguments, NamedEvent } from '../../shared/protocol/named-events.ts'
export type { CallOptions } from './call-options.ts'
export type { ChannelMap, DataIn, NameIn, PatternDataIn, Publishable } from './channels.ts'
export type { RespcastClient } from './client.ts'
export type { AnyCodec, Codec, CodecName, DataOf } from './codec.ts'
export type {
  ClientClock,
  ClientSocket,
  ClientTimer,
  Environment,
  OpenSocket,
  SocketListener,
} from './environment.ts'
export {
  ClosedError,
  ConnectionError,
  DecodeError,
  DeniedError,
  LimitError,
  OverflowError,
  ReplyError,
  RespcastError,
  SetupError,
  SignedOutError,
} from './errors.ts'
export { TokenRouteError } from './connection/token-route.ts'
export { RespProtocolError } from '../../shared/protocol/resp/error.ts'
export type { RespcastErrorCode } from './errors.ts'
export { comparePositions } from '../../shared/protocol/position-text.ts'
export type * from './presence/types.ts'
export type { PublishOptions } from './publishing/message.ts'
export type { Schema, SchemaIssue, SchemaResult } from '../../shared/base/standard-schema.ts'
export type { From } from './subscription/cursor.ts'
export type { HistoryOptions } from './subscription/history.ts'
export type { SubscriptionList } from './subscription/list.ts'
export type { EventHandlers } from './subscription/named.ts'
export type { BufferOptions, OverflowPolicy } from './subscription/message-buffer.ts'
export type {
  CommonOptions,
  ConnectOptions,
  Login,
  LoginOptions,
  ReconnectOptions,
  TokenOptions,
  WebSocketConstructor,
  WebSocketLike,
} from './options.ts'
export type { SubscribeOptions, SubscriptionListeners } from './subscription/subscriber.ts'
export type { TokenHeaders, TokenProvider, TokenReason } from './connection/token-provider.ts'
export type * from './types.ts'
export type * from '../../shared/protocol/resp/types.ts'
