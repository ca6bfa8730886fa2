import { UNKNOWN_OUTCOME } from '../../shared/protocol/error-cause.ts'
import { byteString } from '../../shared/base/bytes.ts'
import type { NameHint } from '../../shared/protocol/channel-types.ts'
import type { EmitArguments, EventsIn } from '../../shared/protocol/named-events.ts'
import type { RespValue } from '../../shared/protocol/resp/types.ts'
import { argumentOf, bytesOf, warnIfPattern } from './arguments.ts'
import { bindMembers } from './bind-members.ts'
import type { DataIn, NameIn, PatternDataIn, Publishable, SentIn } from './channels.ts'
import type { AnyCodec, CodecName, DataOf } from './codec.ts'
import { inTime, isCallOptions } from './call-options.ts'
import type { CallOptions } from './call-options.ts'
import { Connection, ownCause } from './connection/connection.ts'
import { Emitter } from './emitter.ts'
import type { Environment } from './environment.ts'
import { ClosedError, ConnectionError, DeniedError, RespcastError, SetupError } from './errors.ts'
import { checkNumbers } from './number-options.ts'
import type { Settings } from './options.ts'
import type { Rooms } from './presence/rooms.ts'
import type { PresenceOptions, PresenceRoom } from './presence/types.ts'
import type { PublishOptions } from './publishing/message.ts'
import type { Sender } from './publishing/sender.ts'
import { areHandled, type Handle } from './registry/handle.ts'
import { Outages } from './registry/outages.ts'
import type { RegistryParts } from './registry/registry.ts'
import { checkCall } from './reserved-commands.ts'
import type { Schema } from '../../shared/base/standard-schema.ts'
import { startPulse } from './connection/pulse.ts'
import { routeErrorPrinter } from './connection/token-route.ts'
import { readBack, readPage } from './subscription/history.ts'
import type { HistoryOptions } from './subscription/history.ts'
import { textOf } from './subscription/pushes.ts'
import { decoderOf, type DecoderHost } from './subscription/decoder.ts'
import { subscribeToList, type SubscriptionList } from './subscription/list.ts'
import { withEvents } from './subscription/named.ts'
import type {
  AnyArguments,
  Arguments,
  CodedArguments,
  FollowArguments,
  ListArguments,
  Options,
  SchemaArguments,
} from './subscription/overloads.ts'
import { secondRunWarning } from './subscription/second-run.ts'
import type { SubscribeOptions } from './subscription/subscriber.ts'
import { Subscriptions } from './subscription/subscriptions.ts'
import type {
  Binary,
  Bytes,
  ClientEvents,
  ConnectionState,
  FollowedSubscription,
  Identity,
  Message,
  MessageHandler,
  RecordedMessage,
  Subscription,
  SubscriptionKind,
  Verdict,
} from './types.ts'
import { verdictOf } from './verdict.ts'

type Uses = { readonly Rooms: typeof Rooms; readonly Sender: typeof Sender }

/**
 * A client of a Respcast server: one WebSocket, kept alive, and the subscriptions on it.
 *
 * Delivery is at most once. After a loss of connection everything is subscribed again, and a `gap` event says how long
 * messages may have been missed. With `resume` or `from`, a channel that has a history rule continues where it stopped instead.
 *
 * @typeParam Channels Data types of the channels (channels.ts). By default every channel has the type of the codec.
 */
export class RespcastClient<Channels extends object = Record<string, Uint8Array>> {
  readonly #environment: Environment
  readonly #settings: Settings
  readonly #printRouteError = routeErrorPrinter()
  readonly #events = new Emitter(
    (error) => this.#settings.owner?.handles(error) ?? this.#printRouteError(error),
  )
  readonly #connection: Connection
  readonly #subscriptions: Subscriptions
  readonly #rooms: Rooms | undefined
  readonly #sender: Sender | undefined
  readonly #decoding: DecoderHost
  readonly #registries: readonly (Subscriptions | Rooms)[]
  readonly #abort = (): void => this.close()
  /** Pending calls of `connect`. */
  readonly #waiters: (() => void)[] = []
  #stopPulse: (() => void) | undefined
  /** A lazy client that has not changed its state yet: a subscription or a publish with `retry` starts it. */
  #isUnused = true
  #identity: Identity | undefined

  /** Use `connect`. @param uses The console's client has neither, which keeps them out of its bundle. */
  constructor(url: string, settings: Settings, environment: Environment, uses?: Uses) {
    bindMembers(this)
    this.#environment = environment
    this.#settings = settings
    const outages = new Outages({
      clock: environment.clock,
      link: () => this.#connection.online,
      handles: () => this.#handles,
      ended: (agoMs) => this.#connection.access.outage(agoMs),
    })
    this.#connection = new Connection(url, settings, environment, this.#events, {
      state: (state, before) => this.#enter(state, before),
      opening: (link) => this.#registries.forEach((registry) => registry.opening(link)),
      renewing: () => this.#registries.forEach((registry) => registry.renewing()),
      online: () => this.#online(),
      offline: (cause) => {
        for (const registry of this.#registries) registry.offline(cause)
        outages.offline()
      },
      switched: () => this.#sender?.drop(),
      pushed: (kind, items) => {
        outages.pushed(kind, items)
        const [, name, first = null, second = null] = items
        if (!(name instanceof Uint8Array)) return
        const key = byteString(name)
        if (kind === 'token' && key === 'channels') this.#connection.shared(items.slice(2))
        else if (kind === 'token') this.#noticed(key, first, second)
        else for (const registry of this.#registries) registry.pushed(kind, items, key)
      },
    })
    const { access } = this.#connection
    const parts: RegistryParts = {
      outages,
      environment,
      events: this.#events,
      joined: () => {
        this.#use()
        // Later, so that the caller can first add listeners, or wait for it.
        if (this.state.status === 'denied') queueMicrotask(() => this.#serve())
        else this.#serve()
      },
      access,
      mode: settings.mode,
      checks: 0,
    }
    this.#subscriptions = new Subscriptions(parts, settings, (key) => this.#rooms?.subscribed(key))
    this.#rooms = uses && new uses.Rooms(parts, (key) => this.#subscriptions.isJoining(key))
    this.#registries = this.#rooms ? [this.#subscriptions, this.#rooms] : [this.#subscriptions]
    const codecOf: DecoderHost['codecOf'] = (channel) =>
      access.policy?.tokens.newest.isDeclared('bytes', channel) ? 'bytes' : settings.codec
    this.#decoding = {
      events: this.#events,
      codecOf,
      validated: settings.mode === 'token' ? undefined : secondRunWarning(),
    }
    this.#sender =
      uses &&
      new uses.Sender(environment, settings, {
        events: this.#events,
        codecOf,
        access,
        online: () => this.#connection.online,
        send: (args, options) => this.#send(args, options, true),
        queued: () => {
          this.#use()
          this.#serveOutbox()
        },
      })
    settings.signal?.addEventListener('abort', this.#abort)
    if (settings.signal?.aborted) this.close()
    else if (!settings.lazy) this.#connection.start()
  }

  get state(): ConnectionState {
    return this.#connection.state
  }

  /** The identity that the server last accepted. */
  get identity(): Identity | undefined {
    return this.#identity
  }

  /** Identifies this client for the `except` of a backend's `emit`. It needs no connection, and never changes. */
  get socketId(): string {
    return (this.#sender as Sender).socketId
  }

  /**
   * Listens to an event.
   *
   * @returns A function that removes the listener.
   */
  on<Name extends keyof ClientEvents>(
    name: Name,
    listener: (argument: ClientEvents[Name]) => void,
  ): () => void
  // The bindings also add passive listeners.
  on(...registration: Parameters<Emitter['on']>): () => void {
    return this.#events.on(...registration)
  }

  /** Subscribes to a channel. May be called at any time; the subscription survives reconnects. Redis `SUBSCRIBE`. */
  subscribe<Data>(
    channel: Bytes,
    ...args: FollowArguments<NoInfer<Data>, { readonly schema: Schema<Data> }>
  ): FollowedSubscription<Data>
  subscribe<Data>(channel: Bytes, ...args: SchemaArguments<Data>): Subscription<Data>
  subscribe<Choice extends CodecName | AnyCodec>(
    channel: Bytes,
    ...args: FollowArguments<DataOf<Choice>, { readonly codec: Choice }>
  ): FollowedSubscription<DataOf<Choice>>
  subscribe<Choice extends CodecName | AnyCodec>(
    channel: Bytes,
    ...args: CodedArguments<Choice>
  ): Subscription<DataOf<Choice>>
  subscribe<Name extends NameIn<Channels>>(
    channel: Name | Binary,
    ...args: FollowArguments<DataIn<Channels, Name>>
  ): FollowedSubscription<DataIn<Channels, Name>>
  subscribe<Name extends NameIn<Channels>>(
    channel: Name | Binary,
    ...args: Arguments<DataIn<Channels, Name>>
  ): Subscription<DataIn<Channels, Name>>
  /** Subscribes to a list of channels under one set of handlers. An event for several of them arrives once. */
  subscribe<Name extends NameIn<Channels>>(
    channels: readonly Name[],
    ...args: ListArguments<DataIn<Channels, Name>, NameIn<Channels>>
  ): SubscriptionList<NameIn<Channels>>
  // The compiler reports only the errors of the last overload. This one lets it point at a wrong handler, for a name or a list.
  subscribe<Name extends NameIn<Channels>>(
    channel: Name | Binary | NameHint<Channels> | readonly (Name | NameHint<Channels>)[],
    handlerOrOptions?: MessageHandler<DataIn<Channels, Name>> | Options<DataIn<Channels, Name>>,
    options?: Options<DataIn<Channels, Name>>,
  ): Subscription<DataIn<Channels, Name>>
  subscribe(channel: Bytes | readonly string[], ...args: AnyArguments): unknown {
    return this.#add('channel', channel, args)
  }

  /** Subscribes to all channels that match a glob pattern. Redis `PSUBSCRIBE`. */
  psubscribe<Data>(pattern: Bytes, ...args: SchemaArguments<Data>): Subscription<Data>
  psubscribe<Choice extends CodecName | AnyCodec>(
    pattern: Bytes,
    ...args: CodedArguments<Choice>
  ): Subscription<DataOf<Choice>>
  psubscribe<Pattern extends string>(
    pattern: Pattern | Binary,
    ...args: Arguments<PatternDataIn<Channels, Pattern>>
  ): Subscription<PatternDataIn<Channels, Pattern>>
  psubscribe(pattern: Bytes, ...args: AnyArguments): unknown {
    return this.#add('pattern', pattern, args)
  }

  /** Subscribes to a shard channel. Redis `SSUBSCRIBE`. */
  ssubscribe<Data>(channel: Bytes, ...args: SchemaArguments<Data>): Subscription<Data>
  ssubscribe<Choice extends CodecName | AnyCodec>(
    channel: Bytes,
    ...args: CodedArguments<Choice>
  ): Subscription<DataOf<Choice>>
  ssubscribe<Name extends NameIn<Channels>>(
    channel: Name | Binary,
    ...args: Arguments<DataIn<Channels, Name>>
  ): Subscription<DataIn<Channels, Name>>
  ssubscribe(channel: Bytes, ...args: AnyArguments): unknown {
    return this.#add('shard', channel, args)
  }

  /**
   * Watches who is in a channel that has a presence rule. May be called at any time; the room survives reconnects. Watching does not
   * make the user a member: a subscription does. `PRESENCE WATCH`.
   *
   * @typeParam Info Type of the `respcast.info` claim. It is not checked.
   */
  presence<Info = unknown>(channel: Bytes, options?: PresenceOptions<Info>): PresenceRoom<Info>
  presence(channel: Bytes, options: PresenceOptions = {}): unknown {
    return this.#rooms?.add(channel, options)
  }

  /**
   * Publishes to a channel with the codec of the client. Bytes are sent unchanged.
   *
   * @returns Number of receivers. Redis `PUBLISH`, or `XPUBLISH` with `retry`.
   * @throws {TypeError} For data that the codec cannot encode.
   * @throws {RespcastError} `ConnectionError`, `ReplyError` (`NOPERM`, `REJECTED`). With `retry`, it has `mayBePublished`.
   */
  publish<Name extends NameIn<Channels>>(
    channel: Name | Binary | NameHint<Channels>,
    data: Publishable<SentIn<Channels, Name>>,
    options?: PublishOptions,
  ): Promise<number> {
    return (this.#sender as Sender).publish(channel, data, options)
  }

  /**
   * Sends a named event to the other subscribers of a channel, by default with `retry`. If you do not await it, a failure is an `error` event.
   *
   * @throws As {@link RespcastClient.publish}.
   */
  emit<Name extends NameIn<Channels>, Event extends keyof EventsIn<Channels, Name> & string>(
    channel: Name | NameHint<Channels>,
    event: Event,
    ...args: EmitArguments<EventsIn<Channels, Name>, Event, PublishOptions>
  ): Promise<number>
  emit(channel: string, event: string, data?: unknown, options?: PublishOptions): Promise<number> {
    return (this.#sender as Sender).emit(channel, event, data, options)
  }

  /** Publishes to a shard channel, otherwise as {@link RespcastClient.publish} without `retry`. Redis `SPUBLISH`. */
  spublish<Name extends NameIn<Channels>>(
    channel: Name | Binary,
    data: Publishable<SentIn<Channels, Name>>,
    options?: CallOptions,
  ): Promise<number> {
    return (this.#sender as Sender).spublish(channel, data, options)
  }

  /**
   * Sends any other command. Options may follow its arguments.
   *
   * @returns The reply, as shared/protocol/resp/types.ts describes it.
   * @throws {TypeError} For arguments that are neither strings nor bytes.
   * @throws {RespcastError} As `publish`, and `ERR_COMMAND` for commands that would change the state of the connection, or block it.
   */
  async call(
    command: string,
    ...args: readonly Bytes[] | readonly [...Bytes[], CallOptions]
  ): Promise<RespValue> {
    const last = args.at(-1)
    const options = isCallOptions(last) ? last : undefined
    const values = options ? args.slice(0, -1) : args
    checkCall(command, values)
    return this.#send([command, ...(values as readonly Bytes[])], options, true)
  }

  /**
   * Returns the newest position of the server's history. Take it, load your state, then subscribe `from` it. `XPOSITION`.
   *
   * @throws {RespcastError} As `publish`.
   */
  async position(options?: CallOptions): Promise<string> {
    return textOf(await this.#send(['XPOSITION'], options))
  }

  /**
   * Returns kept messages of a channel, newest first. A message that the codec or the schema rejects is reported, and does not count. `XREVRANGE`.
   *
   * @throws {RespcastError} As `publish`; the prefix is `NOHISTORY` for a channel without a history rule.
   */
  history<Data>(
    channel: Bytes,
    options: HistoryOptions & { readonly schema: Schema<Data> },
  ): Promise<RecordedMessage<Data>[]>
  history<Name extends NameIn<Channels>>(
    channel: Name | Binary,
    options?: HistoryOptions,
  ): Promise<RecordedMessage<DataIn<Channels, Name>>[]>
  async history(channel: Bytes, options: HistoryOptions = {}): Promise<unknown[]> {
    checkNumbers(options, 'count')
    const { before, count = 100, schema } = options
    const decode = decoderOf(this.#decoding, schema)
    const name = bytesOf(channel, 'A channel')
    warnIfPattern(name)
    return readBack(
      (end, size) => readPage((args) => this.#send(args, options), name, end, size),
      before ? `(${before}` : '+',
      count,
      decode,
    )
  }

  /**
   * Asks the server for the reason why a channel may or may not be used.
   *
   * @param command `subscribe`, `psubscribe`, `ssubscribe`, `publish`, `spublish`.
   * @throws {RespcastError} As `publish`.
   */
  async why(channel: Bytes, command = 'subscribe'): Promise<Verdict> {
    return verdictOf(await this.#send(['TOKEN', 'WHY', command, channel]))
  }

  /**
   * Connects now, unless the client is connected or connecting. Need not be awaited.
   *
   * @returns Resolves once the client is online.
   * @throws {RespcastError} If it stops first: `ERR_DENIED`, `ERR_SETUP`, `ERR_CLOSED`, or `ERR_NOT_ONLINE` when it becomes idle.
   */
  connect(): Promise<void> {
    this.#connection.start()
    const online = new Promise<void>((resolve, reject) => {
      const check = (): void => {
        if (this.#connection.online) resolve()
        else if (this.#connection.isStopped) reject(errorOf(this.state))
        else this.#waiters.push(check)
      }
      check()
    })
    online.catch(() => undefined)
    return online
  }

  /** Closes the connection until `connect()`. Subscriptions stay, and report the pause as a gap. */
  disconnect(): void {
    this.#rooms?.signedIn(undefined)
    const cause = this.#settings.owner?.obstacle() ?? ownCause('disconnected', '', 1000)
    this.#connection.stop({ status: 'idle', cause })
  }

  /** Connects now if the client waits, is idle or was denied. */
  retry(): void {
    this.#connection.tokens.allowSwitch()
    this.#connection.start()
  }

  /**
   * Replaces the token: logs in with it on the live connection, or connects if the client waits or was denied.
   *
   * @throws {RespcastError} `ReplyError` where the server refuses it; the token before stays in use. `ERR_COMMAND` for a client
   *   with a `login`.
   */
  async authenticate(token: string): Promise<void> {
    if (this.#settings.login)
      throw new RespcastError('ERR_COMMAND', 'login cannot be combined with token')
    return this.#connection.authenticate(token)
  }

  /**
   * Calls the `token` function now, and applies its token as {@link RespcastClient.authenticate} does.
   *
   * @throws What the function throws, or a `ReplyError`; the old token stays in use. `ERR_COMMAND` without a `token` function.
   */
  async refreshToken(): Promise<void> {
    if (!this.#connection.tokens.canRefresh)
      throw new RespcastError('ERR_COMMAND', 'refreshToken needs a token function')
    await this.#connection.access.request()
  }

  /** Closes the connection and ends all subscriptions. The client cannot be used again. */
  close(): void {
    this.#settings.signal?.removeEventListener('abort', this.#abort)
    this.#connection.stop({ status: 'closed', cause: ownCause('closed', '', 1000) })
  }

  #add(kind: SubscriptionKind, name: Bytes | readonly string[], args: AnyArguments): unknown {
    const [given, more] = typeof args[0] === 'function' ? [args[0], args[1]] : [undefined, args[0]]
    const options = (more ?? {}) as SubscribeOptions
    // The codec, or the channel map, determines the type of the handler.
    const handler = withEvents(given as MessageHandler<unknown> | undefined, options.on)
    const decode = decoderOf(this.#decoding, options.schema, options.codec)
    const isOwn = (raw: Message): boolean => this.#sender?.isOwn(raw) === true
    const isSending = (channel: string): boolean => this.#sender?.isSending(channel) === true
    const add = (one: Bytes, take: typeof handler, own: SubscribeOptions) =>
      this.#subscriptions.add(kind, one, take, own, { decode, isOwn, isSending })
    return kind === 'channel' && Array.isArray(name)
      ? subscribeToList(add, name, handler, options)
      : add(name as Bytes, handler, options)
  }

  get #handles(): Handle[] {
    return this.#registries.flatMap(({ handles }) => handles)
  }

  /** Starts a lazy client. */
  #use(): void {
    if (this.#isUnused) this.#connection.start()
    else this.#settings.owner?.used()
  }

  /** Denies or ends the subscriptions that a stopped client cannot serve. @param wasDenied Those of a denied login are `pending` again. */
  #serve(wasDenied = false): void {
    // A listener may change the state.
    for (const registry of this.#registries) {
      const isStopped = ['denied', 'closed'].includes(this.state.status)
      if (isStopped || wasDenied) registry.stopped(isStopped ? errorOf(this.state) : undefined)
    }
  }

  /** A stopped client keeps no message: another user may be signed in when it starts again. */
  #serveOutbox(): void {
    if (this.#connection.isStopped) this.#sender?.drop(() => errorOf(this.state))
    else this.#sender?.advance()
  }

  /** @param isWrite Without a reply, the command is not safe to repeat. */
  async #send(
    args: readonly Bytes[],
    options: CallOptions = {},
    isWrite = false,
  ): Promise<RespValue> {
    checkNumbers(options, 'timeoutMs')
    const { signal, timeoutMs } = options
    // React Native has no `throwIfAborted`.
    if (signal?.aborted) throw signal.reason
    const { clock } = this.#environment
    const { owner, replyTimeoutMs } = this.#settings
    if (owner) this.#use()
    // A provider connects on demand, so the application has had no occasion to wait for the first login.
    if (owner && !this.#identity && ['connecting', 'authenticating'].includes(this.state.status))
      await inTime(this.connect(), clock, signal, timeoutMs ?? replyTimeoutMs)
    const link = this.#connection.online
    if (!link) throw notOnline(this.state)
    const reply = link.call(args.map((arg) => argumentOf(arg, 'A command argument')))
    try {
      return await inTime(reply, clock, signal, timeoutMs ?? replyTimeoutMs)
    } catch (error) {
      if (isWrite && error instanceof ConnectionError) Object.assign(error, UNKNOWN_OUTCOME)
      throw error
    }
  }

  #enter(state: ConnectionState, before: ConnectionState): void {
    const { login, mode, owner } = this.#settings
    if (login && state.status === 'online')
      this.#identity = { user: login.user, expiresAtMs: Infinity }
    this.#isUnused = false
    if (this.#connection.isStopped) {
      this.#stopPulse?.()
      this.#stopPulse = undefined
      this.#forgetReasons()
    } else {
      this.#stopPulse ??= startPulse(this.#connection, this.#environment, this.#settings, () => {
        for (const handle of this.#handles) handle.refresh()
      })
    }
    this.#serveOutbox()
    for (const check of this.#waiters.splice(0)) check()
    const isHeard = this.#events.emit('state', state)
    // Any other denial is a mistake in the setup, which the text of a binding does not explain.
    const isAboutUser =
      state.status === 'denied' &&
      /^(revoked|forbidden|signed-out|other-user)$/.test(state.cause.name)
    const bindings = isAboutUser ? this.#handles.filter(({ isBinding }) => isBinding) : []
    this.#serve(before.status === 'denied')
    if (state.status !== 'denied') return
    const error = errorOf(state)
    // A client must not stop in silence.
    if (this.#events.emit('error', error)) return
    // A status display does not say what is wrong with the application's tokens.
    if (isHeard && (state.cause.name !== 'unauthorized' || (mode === 'token' && !owner))) return
    if (bindings.length === 0) return console.error(error)
    void areHandled(bindings).then((isHandled) => isHandled || console.error(error))
  }

  #online(): Promise<void> {
    if (this.#settings.login && this.#identity) this.#events.emit('accepted', this.#identity)
    return this.#askAll()
  }

  #forgetReasons(): void {
    for (const registry of this.#registries) registry.forgetReasons()
  }

  async #askAll(): Promise<void> {
    await Promise.all(this.#registries.map((registry) => registry.online(this.#connection.online)))
  }

  /**
   * Takes a notice of the server about the token of this connection.
   *
   * @param name `accepted` (user, ms left), `granted`, `expiring` (ms left), `expired` (ms of grace), `revoked` (channel, message),
   *   `recheck`, `outdated` (ms to wait), `removed`; servers may have others.
   */
  #noticed(name: string, first: RespValue, second: RespValue): void {
    if (name === 'accepted') {
      // Who logs in by password is accepted by the reply.
      if (this.#settings.login || this.#settings.owner?.admits(textOf(first)) === false) return
      const expiresAtMs = this.#environment.clock.wallMs() + Number(second)
      if (this.#identity?.user !== textOf(first)) {
        if (this.#identity && !this.#connection.admitsOtherUser()) return
        this.#forgetReasons()
      }
      this.#identity = { user: textOf(first), expiresAtMs }
      this.#rooms?.signedIn(this.#identity.user)
      this.#connection.tokens.accepted(expiresAtMs)
      this.#connection.accepted()
      this.#serveOutbox()
      this.#events.emit(name, this.#identity)
    } else if (name === 'granted') {
      this.#forgetReasons()
      this.#events.emit(name, undefined)
      void this.#askAll()
    } else if (name === 'expiring') {
      this.#events.emit(name, { leftMs: Number(first) })
      this.#connection.access.refresh(name)
    } else if (name === 'expired') {
      this.#events.emit(name, { graceMs: Number(first) })
      this.#connection.access.refresh(name)
    } else if (name === 'recheck') {
      this.#connection.isRechecked = true
    } else if (name === 'outdated') {
      this.#connection.tokens.isOutdated = true
      this.#connection.tokens.isUnannounced = false
      this.#connection.access.holdBack(Number(first))
      this.#connection.access.refresh('revoked')
    } else if (name === 'removed') {
      this.#connection.tokens.hasRemoval = true
    } else if (name === 'revoked') {
      const key = first instanceof Uint8Array ? byteString(first) : ''
      for (const registry of this.#registries) registry.revoked(key, textOf(second))
      this.#events.emit(name, { channel: textOf(first) || undefined, message: textOf(second) })
    }
  }
}

function notOnline({ status }: ConnectionState): RespcastError {
  return new ConnectionError('ERR_NOT_ONLINE', `The client is ${status}`)
}

/** The error of a client that has stopped. */
function errorOf(state: ConnectionState): RespcastError {
  if (state.status === 'closed') return new ClosedError('ERR_CLOSED', 'The client was closed')
  if (state.status !== 'denied') return notOnline(state)
  const { name, text, prefix } = state.cause
  if (name === 'bad-address') return new SetupError('ERR_SETUP', text)
  const why =
    name === 'signed-out'
      ? `Not signed in: ${text}`
      : `Connection denied: ${text === '' ? name : `${name}: ${text}`}`
  return new DeniedError('ERR_DENIED', why, prefix)
}
