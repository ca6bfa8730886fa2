/// <reference lib="esnext.disposable" preserve="true" />

/** Kind of a subscription: a channel, a glob pattern of channels, or a shard channel. */
export type SubscriptionKind = 'channel' | 'pattern' | 'shard'

/** Bytes in memory, which are sent as they are. */
export type Binary = ArrayBuffer | ArrayBufferView

type OptionalLength = { readonly length?: number }

/**
 * A `length` that a value may lack, but that reads as `number`. The mapped half has `void` where an optional property has
 * `undefined`, so the intersection keeps neither.
 */
type Length = OptionalLength & { [Key in keyof OptionalLength]: number | (void & OptionalLength) }

/**
 * A name or payload: a string, which is sent as UTF-8, or bytes.
 *
 * `length` is there for code that passes only strings and typed arrays. An `ArrayBuffer` or a `DataView` has `byteLength` instead.
 */
export type Bytes = string | Uint8Array | (Binary & Length)

/** A delivered message. */
export interface Message<Data = Uint8Array> {
  /** The kind of the subscription that delivered it. */
  readonly kind: SubscriptionKind
  /** The channel it was published to, read as UTF-8 for display. */
  readonly channel: string
  /** The channel's exact bytes. */
  readonly channelBytes: Uint8Array
  /** The matching pattern, for pattern subscriptions. */
  readonly pattern: string | undefined
  readonly payload: Uint8Array
  /** The payload as the subscription's codec reads it. */
  readonly data: Data
  /** Its position in the channel's history, if the subscription follows one. To resume later, store the subscription's `position`. */
  readonly position?: string | undefined
  /** When the server recorded it, in milliseconds since 1970. Only messages with a position have it. */
  readonly time?: number | undefined
  /** True if it was read from the history, before the subscription caught up. Only messages of a followed channel have it. */
  readonly replayed?: boolean | undefined
  /** The verified user that published it (`jwt:42`), under a history rule with `sender yes`. */
  readonly sender?: string | undefined
  /**
   * The subject of the sender's token (`42`). It is undefined for a backend's message, and on a channel without `history`. To skip a
   * page's own changes, use `emit`: all tabs of a user have the same subject.
   */
  readonly subject?: string | undefined
  /** The payload read as UTF-8; bytes that are not UTF-8 become U+FFFD. */
  text(): string
}

/** A message of a channel that has a history rule. */
export type RecordedMessage<Data = Uint8Array> = Message<Data> & { readonly position: string }

/** Called for each message. An error that it throws becomes an `error` event, and affects nothing else. */
export type MessageHandler<Data = Uint8Array> = (message: Message<Data>) => void

/**
 * - `pending`: there is no connection, it has not confirmed the name yet, the server cannot deliver now, or a load has failed or is late.
 *   Temporary errors are retried.
 * - `live`: a message that is published now arrives, and the data of `onChange` is current.
 * - `denied`: refused or taken away; retried with the next connection or token, or by `retry()`.
 * - `ended`: finished, or refused from the start.
 */
export type SubscriptionStatus = 'pending' | 'live' | 'denied' | 'ended'

/** Events of a subscription: name → `detail` of the event. */
export interface SubscriptionEvents<Data = Uint8Array> {
  readonly message: Message<Data>
  /** The status changed. */
  readonly status: SubscriptionStatus
  /** It is live again, or the server has its upstream again, and messages of the given time span may have been missed. */
  readonly gap: Gap
  readonly denied: Denial
  /** The server answered with a temporary error, or a load has failed. The subscription is `pending` until a retry succeeds. */
  readonly paused: Pause
  /** The buffer was full: total number of messages dropped by this subscription. */
  readonly drop: number
  /** A replay has ended, and further messages are live: at the start, after a reconnect, and after a slow loop has fallen behind. */
  readonly caughtUp?: undefined
}

/**
 * A subscription to one name, read by a handler, by events, or by `for await`.
 *
 * Without a handler messages wait in a bounded buffer until they are iterated over. All iterators of one subscription share
 * that buffer. Leaving the loop ends the subscription.
 */
export interface Subscription<Data = Uint8Array> extends AsyncIterable<Message<Data>> {
  readonly kind: SubscriptionKind
  /** Channel or pattern, read as UTF-8 for display. */
  readonly name: string
  readonly status: SubscriptionStatus
  /**
   * Settles with the server's first definite answer: resolves once messages arrive, rejects with a `DeniedError` or `ClosedError` when
   * the name was refused, and the subscription is over. Need not be awaited.
   */
  readonly ready: Promise<void>
  /**
   * Resolves at the first `caughtUp` event, and rejects if the subscription ends before. Need not be awaited. A replay that is larger
   * than the buffer ends only while a loop reads it.
   */
  readonly caughtUp?: Promise<void>
  /**
   * The position up to which the application has taken every message, if it follows a history. Store it, and pass it as `from` to
   * resume. It also advances while the channel is quiet.
   */
  readonly position?: string | undefined
  /** Number of messages that did not fit into the buffer. */
  readonly dropped: number
  /**
   * Ends the subscription: nothing more is delivered. The last subscription to a name unsubscribes on the server.
   *
   * @returns Resolves once the server confirmed, or at once if nothing has to be confirmed. Never rejects.
   */
  unsubscribe(): Promise<void>
  /**
   * Asks again for a name that was refused or taken away, also if the refusal ended the subscription. Does nothing otherwise.
   *
   * @returns `ready`, which a new request renews.
   */
  retry(): Promise<void>
  /** Runs `onChange` and `onStale` now, or right after the call in flight. Call it when your query changes. */
  reload(): void
  /** As in `EventTarget`. A `message` listener replaces the buffer. */
  addEventListener<Name extends keyof SubscriptionEvents>(
    name: Name,
    listener: (event: CustomEvent<SubscriptionEvents<Data>[Name]>) => void,
    options?: boolean | { once?: boolean; signal?: AbortSignal },
  ): void
  removeEventListener<Name extends keyof SubscriptionEvents>(
    name: Name,
    listener: (event: CustomEvent<SubscriptionEvents<Data>[Name]>) => void,
  ): void
  /** The same as `unsubscribe()`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>
}

/** A subscription with `from` or `latest`: each of its messages has a position. */
export interface FollowedSubscription<Data = Uint8Array> extends Subscription<Data> {
  readonly caughtUp: Promise<void>
  [Symbol.asyncIterator](): AsyncIterator<RecordedMessage<Data>>
  addEventListener: MessageListeners<Data> & Subscription<Data>['addEventListener']
  removeEventListener: MessageListeners<Data> & Subscription<Data>['removeEventListener']
}

type MessageListeners<Data> = (
  name: 'message',
  listener: (event: CustomEvent<RecordedMessage<Data>>) => void,
  options?: boolean | { once?: boolean; signal?: AbortSignal },
) => void

/** Cause of the end of a connection, or of a failed attempt. */
export interface Cause {
  /** The WebSocket close code, if there was a close. */
  readonly code: number | undefined
  /**
   * A name of shared/protocol/close-codes.ts (`permissions-changed`, `draining`, ...), or one of the client's own: `lost`, `timeout`,
   * `protocol-error`, `bad-address`, `token-failed`, `signed-out`, `wrong-password`, `login-refused`, `lazy`,
   * `suspended`, `disconnected`, `closed`, `other-user`; under a provider also `user-unknown`, `unmounted`.
   */
  readonly name: string
  /** The code of the error reply that refused a login by password (`WRONGPASS`). */
  readonly prefix?: string | undefined
  /** Text for display; may be empty. */
  readonly text: string
}

/**
 * The state of a connection.
 *
 * `connecting` → `authenticating` → `online`; from each of them to `waiting` or `offline` and back to `connecting`. Only the
 * application makes a client leave `idle`; `closed` is final.
 */
export type ConnectionState =
  /** Not trying to connect: the client is lazy, `disconnect()` was called, or `reconnect.maxAttempts` ran out (with the last `cause`). */
  | { readonly status: 'idle'; readonly cause: Cause }
  | { readonly status: 'connecting' }
  | { readonly status: 'authenticating' }
  | { readonly status: 'online' }
  /** The next attempt starts `retryInMs` after the change to this state. */
  | { readonly status: 'waiting'; readonly retryInMs: number; readonly cause: Cause }
  /** The device reports no network. The next attempt starts when it has one, or, since the report may be wrong, after the time. */
  | { readonly status: 'offline'; readonly retryInMs: number; readonly cause: Cause }
  /** The login failed. If the server rejected the tokens of a `token` function, the client retries slowly, and may become `online`. */
  | { readonly status: 'denied'; readonly cause: Cause }
  /** `close()` was called. */
  | { readonly status: 'closed'; readonly cause: Cause }

/** The identity of the connection, as the server reports it. */
export interface Identity {
  /** The ACL user: `jwt:42`. */
  readonly user: string
  /** When the token ends, in milliseconds since 1970 of the local clock; `Infinity` for a login by password. */
  readonly expiresAtMs: number
}

/** A subscription that was refused or lost. It is retried with the next connection or token. */
export interface Denial {
  readonly kind: SubscriptionKind
  readonly name: string
  readonly nameBytes: Uint8Array
  /** The code of the error reply (`NOPERM`); `LOST` where the server took a subscription away. */
  readonly code: string
  readonly message: string
  /** The server's text for the revocation that took the name away: its `MESSAGE`, or a default. `message` ends with it. */
  readonly reason?: string
  /** Set if it is about `client.presence(name)`, not about a subscription. */
  readonly presence?: true
}

/** A subscription that waits for a retry after a temporary error. `code` is that of the error reply (`TRYAGAIN`), or `LOADFAILED`. */
export interface Pause extends Denial {
  /** The error of the load that has failed. */
  readonly cause?: unknown
}

/** A time span in which messages may have been missed. It ends when it is reported, and may start earlier than the loss did. */
export interface Gap {
  readonly spanMs: number
  /** The position after which a subscription that follows a history continues. */
  readonly position?: string | undefined
  /** The gap is among the kept messages that `from` has asked for. Starting from them again would meet it again. */
  readonly replayed?: true
}

/**
 * Answer of `TOKEN WHY`: allowed, or the obstacle: the command or the channel is not granted, a ceiling limits the user, or the
 * channel is denied.
 */
export type Verdict = 'ok' | 'command' | 'channel' | 'ceiling' | 'deny'

/** Events of a client: name → argument of the listener. */
export interface ClientEvents {
  readonly state: ConnectionState
  readonly accepted: Identity
  /** The token expires soon. A provider has already been asked for another one. */
  readonly expiring: { readonly leftMs: number }
  /** The token has expired; the connection closes after the grace period. */
  readonly expired: { readonly graceMs: number }
  /** The session may do more than before: what was denied is subscribed again. */
  readonly granted: undefined
  /** Permission was taken away. The channel is undefined for several channels, or the whole token. */
  readonly revoked: { readonly channel: string | undefined; readonly message: string }
  readonly denied: Denial
  /** A subscription got a temporary error, and is retried. */
  readonly paused: Pause
  /**
   * At least one subscription was told of a gap: the longest of these. Comes once for all that were asked for together, or that the
   * server tells of together.
   */
  readonly gap: Gap
  /** A handler, a listener or the token provider failed, a message was invalid, nothing handles a gap, or the server rejected a command that no call waits for. */
  readonly error: unknown
}
