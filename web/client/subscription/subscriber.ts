import { formatPosition, parsePosition } from '../../../shared/protocol/position.ts'
import type { Position } from '../../../shared/protocol/position.ts'
import type { AnyCodec, CodecName } from '../codec.ts'
import { deferred } from '../deferred.ts'
import type { Environment } from '../environment.ts'
import { ClosedError, OverflowError } from '../errors.ts'
import type { RespcastError } from '../errors.ts'
import { numberError } from '../number-options.ts'
import { Handle } from '../registry/handle.ts'
import type { BindingOptions, HandleParts } from '../registry/handle.ts'
import type { Outage, Outages } from '../registry/outages.ts'
import type { Schema } from '../../../shared/base/standard-schema.ts'
import { Backlog } from './backlog.ts'
import { isAfter, justBefore } from './cursor.ts'
import type { Cursor, From } from './cursor.ts'
import type { Decoder } from './decoder.ts'
import type { Reader } from './feed.ts'
import { Loads, type Loader, type LoadsHost } from './loads.ts'
import type { BufferOptions, Waiting } from './message-buffer.ts'
import { MAX_AGE_MS } from './pace.ts'
import { Sequence } from './sequence.ts'
import type {
  Gap,
  Message,
  MessageHandler,
  Subscription,
  SubscriptionEvents,
  SubscriptionKind,
  SubscriptionStatus,
} from '../types.ts'

/** Listeners to the events of a subscription other than its messages. */
export type SubscriptionListeners = {
  readonly [Name in Exclude<keyof SubscriptionEvents, 'message'>]?: (
    detail: SubscriptionEvents[Name],
  ) => void
}

/** Options of one subscription. */
export interface SubscribeOptions {
  /** Instead of the client's codec. */
  readonly codec?: CodecName | AnyCodec
  /** Validates the data of each message, and gives it its type. An invalid message is reported as an `error` of the client, and skipped. */
  readonly schema?: Schema | undefined
  /** Starts in the channel's history, and resumes after a reconnect. The channel needs a history rule. */
  readonly from?: From | undefined
  /** Lets the server skip to the newest message when the client is behind, or the rule has `conflate`. */
  readonly latest?: boolean | undefined
  /**
   * Load the channel's state here. It is called when the subscription is first confirmed, and after a gap or an outage of the server. Messages
   * wait for its promise. The subscription is `pending` until it succeeds. If it throws, it is repeated.
   */
  readonly onStale?: (() => unknown) | undefined
  /** Reload a list here. It runs as `onStale` does, after messages (at most once a second), and once a minute. It holds no message back. */
  readonly onChange?: (() => unknown) | undefined
  /** The longest time between two calls of `onChange` in a visible page. Default 60,000, or `Infinity` (off) without a `document`. */
  readonly maxAgeMs?: number | undefined
  /** Limits of the buffer for `for await`. */
  readonly buffer?: BufferOptions
  /** Ends the subscription when it is aborted. */
  readonly signal?: AbortSignal
  /** Listeners by event. Unlike `addEventListener` they need no `EventTarget`, which React Native may lack. */
  readonly on?: SubscriptionListeners
}

/** Parts of a subscriber. */
export interface SubscriberParts extends HandleParts {
  readonly kind: SubscriptionKind
  readonly nameBytes: Uint8Array
  readonly handler: MessageHandler<unknown> | undefined
  readonly options: SubscribeOptions & BindingOptions
  readonly decode: Decoder
  /** Reports whether this client has sent or caused a message, and so skips it. */
  readonly isOwn: (raw: Message) => boolean
  /** Reports whether this client's outbox has an event for a channel. */
  readonly isSending: (channel: string) => boolean
  /** Reports whether the server records the senders of its followed channel. */
  readonly hasSenders: () => boolean
  readonly environment: Environment
  readonly cursor: Cursor
  readonly outages: Outages
  /** See {@link Subscriber.uncertainMs}. */
  uncertainMs(): number
  /** Messages are missing. @param earlierMs Extends the span. @param kept See {@link Subscriber.gap}. */
  missed(earlierMs?: number, kept?: Position): void
  /** The application has taken all that it was given. */
  drained(): void
}

/** A message, as the bindings see it. */
export type Delivered<Data = Uint8Array> = Message<Data> & {
  /** Set if the server would have named a page as its sender, and has named none. */
  readonly isFromBackend?: true
}

/** A subscription but for the types of its events, which `EventTarget` does not know. */
type Untyped = Omit<Subscription<unknown>, 'addEventListener' | 'removeEventListener'>

/** A {@link Subscription}, with the methods that the registry calls. */
export class Subscriber extends Handle implements Untyped {
  readonly kind: SubscriptionKind
  readonly reader: Reader
  readonly host: LoadsHost
  /** It has `from` or `latest`, so a plain subscription is no substitute. */
  readonly needsHistory: boolean
  /** The start of the gap that it would have, while it is behind the other subscribers of its channel. By `elapsedMs`. */
  behindSinceMs: number | undefined
  /** When the application last loaded the channel's state, by `elapsedMs`. Undefined: it will once the channel is live. */
  loadedMs: number | undefined
  readonly #parts: SubscriberParts
  readonly #sequence = new Sequence()
  readonly #onStale: Loads | undefined
  readonly #onChange: Loads | undefined
  /** Those two. A binding may add its own to {@link Subscriber.host}. */
  readonly #loads: Loads[]
  readonly #backlog: Backlog
  #caughtUp = deferred()
  /** Messages are buffered for an iterator: no handler or listener takes them. */
  #keeps: boolean
  #hasLoaded = false
  /** The server recorded senders when it last caught up. Otherwise a replay may be of a time without them. */
  #hadSenders = false
  /** The position of the state that the application started with, until it loads another. */
  #loadedAt: Position | undefined
  #checkedOutage: Outage | undefined
  /** The position of the last message, or of the start. */
  #delivered: Position | undefined
  /** The last message, if it is of an earlier epoch than the server's. */
  #earlier: Delivered | undefined

  constructor(parts: SubscriberParts) {
    super(parts)
    const { cursor, options, environment, events, kind, name, nameBytes } = parts
    this.#parts = parts
    this.kind = kind
    this.needsHistory = Boolean(options.from) || cursor.isLatest
    this.#backlog = new Backlog({
      options: options.buffer,
      cursor,
      nowMs: () => parts.outages.nowMs,
      isShared: () => parts.handler !== undefined || this.listened.has('message'),
      emptied: () => this.#noteRoom(),
      dropped: (total) => this.emit('drop', total),
      missed: (earlierMs) => parts.missed(earlierMs),
    })
    this.#keeps = !parts.handler && !options.onChange
    this.#delivered = cursor.position
    this.host = {
      environment,
      loads: new Set(),
      isConfirmed: () => this.isConfirmed,
      queue: () => this.error ?? parts.outages.defer(this.#dequeue, this),
      changed: () => this.isConfirmed && this.show('live'),
      failed: (cause) => {
        const message = `The load has failed: ${String(cause)}`
        const pause = { kind, name, nameBytes, code: 'LOADFAILED', message, cause }
        events.report(cause)
        events.emit('paused', pause)
        this.emit('paused', pause)
      },
    }
    const { maxAgeMs = environment.isHidden ? MAX_AGE_MS : Infinity } = options
    if (typeof maxAgeMs !== 'number' || !(maxAgeMs > 0))
      throw numberError('maxAgeMs', 'a positive number or Infinity', maxAgeMs)
    this.#onStale = this.#loadsOf('onStale', {
      maxAgeMs: options.staleAgeMs,
      isSending: () => parts.isSending(name),
      hold: (until) => this.#sequence.run(until, this.#delivered, () => this.#noteRoom()),
    })
    this.#onChange = this.#loadsOf('onChange', { isPaced: true, maxAgeMs })
    this.#loads = [this.#onStale, this.#onChange].filter((each) => each !== undefined)
    if (cursor.position && !this.hasLoads) {
      this.#loadedAt = cursor.position
      this.loadedMs = options.loadedMs ?? parts.outages.nowMs
    }
    this.reader = {
      cursor,
      hasRoom: () =>
        (this.#keeps && !this.#backlog.canWait) ||
        this.#backlog.buffer.room > this.#sequence.length,
      joined: () => this.enter('live'),
      deliver: (message) => {
        if (cursor.last > 0) this.#checkEpoch(message)
        const isKnown = parts.hasSenders() && (this.#hadSenders || !message.replayed)
        this.deliver(isKnown && !message.sender ? { ...message, isFromBackend: true } : message)
      },
      gap: () => {
        this.#earlier = undefined
        parts.missed()
      },
      caughtUp: () => {
        this.#checkEpoch()
        this.#hadSenders = parts.hasSenders()
        this.#inOrder(cursor.position, () => {
          this.#caughtUp.resolve()
          this.emit('caughtUp', undefined)
        })
      },
    }
  }

  get caughtUp(): Promise<void> {
    this.isAwaited = true
    return this.#caughtUp.promise
  }

  get position(): string | undefined {
    const position = this.#taken
    return position && formatPosition(position)
  }

  /** Messages have arrived that the application has not taken. */
  get hasBacklog(): boolean {
    return this.#backlog.buffer.length + this.#sequence.length > 0
  }

  /** It has `onStale` or `onChange`, and so resumes where it can: a gap would cost a load. */
  get hasLoads(): boolean {
    return this.#loads.length > 0
  }

  /** The application reads every message, and would not learn from this subscription that some are missing. */
  get overlooksGaps(): boolean {
    const { cursor, handler, options } = this.#parts
    const isRead = handler !== undefined || this.listened.has('message') || this.#backlog.isIterated
    const overlooks =
      options.overlooksGaps?.() ?? (isRead && !options.on?.gap && !this.listened.has('gap'))
    const isRepaired = cursor.isLatest || this.#loads.some(({ isUsed }) => isUsed)
    return overlooks && !isRepaired && !this.error
  }

  /** A call of `onStale` is still to start. */
  get isReloadDue(): boolean {
    return this.#onStale?.isWaiting === true
  }

  get dropped(): number {
    return this.#backlog.dropped
  }

  /** The span of the gap that would be reported if delivery stopped now, in milliseconds. */
  get uncertainMs(): number {
    return this.#parts.uncertainMs()
  }

  override addEventListener(...args: Parameters<EventTarget['addEventListener']>): void {
    const replacesBuffer = args[0] === 'message' && !this.listened.has('message')
    super.addEventListener(...args)
    if (!replacesBuffer) return
    this.#keeps = false
    const { buffer } = this.#backlog
    for (let item = buffer.shift(); item; item = buffer.shift()) {
      // Dropping a followed message would be a silent loss.
      if (item.position) this.dispatch('message', item.message)
    }
    this.#noteRoom()
  }

  [Symbol.asyncIterator](): AsyncIterator<Message<unknown>, undefined> {
    this.#keeps = this.#backlog.isIterated = this.isAwaited = true
    return {
      next: () => this.#backlog.buffer.next(),
      // Leaving a loop does not wait for the server.
      return: () => {
        void this.unsubscribe()
        return Promise.resolve({ done: true, value: undefined })
      },
    }
  }

  override start(mayAsk?: boolean): void {
    if (this.error) {
      this.#backlog.reopen()
      this.#caughtUp = deferred()
    }
    super.start(mayAsk)
  }

  override enter(status: SubscriptionStatus): void {
    const { outages } = this.#parts
    if (status === 'live' && !this.wasReady) {
      this.loadedMs ??= outages.nowMs
      // No call may come from within `subscribe`.
      if (this.hasLoads) queueMicrotask(() => this.#loadFirst())
      this.fallBehind()
    }
    if (status === 'live' && !this.error) this.#checkOutage()
    super.enter(status)
    outages.advance(this)
    for (const loads of this.host.loads) loads.advance()
  }

  reload(): void {
    // Later, so that a framework has applied the change of the query.
    queueMicrotask(() => {
      if (this.error) return
      for (const loads of this.#loads) loads.run(this.status === 'denied' ? 'due' : 'urgent')
    })
  }

  /** Runs the loads when it is this page's time to reload. Causes that come before then share the call. */
  invalidate(): void {
    for (const loads of this.#loads) loads.queue()
  }

  /** Changes may have been missed, so it is `pending` until the loads have run again. */
  fallBehind(): void {
    for (const loads of this.#loads) loads.fallBehind()
  }

  /** Delivers a message once it is decoded: to the handler, the listeners, then the buffer. */
  deliver(raw: Delivered): void {
    const { cursor, decode, events, handler } = this.#parts
    const position = (this.#delivered = cursor.position)
    const isOwn = this.#parts.isOwn(raw)
    if (isOwn) this.#onStale?.outdate()
    this.#onChange?.noteChange()
    this.#sequence.run(
      isOwn ? undefined : decode(raw),
      position && justBefore(position),
      (message) => {
        // It has waited for a load, and would draw into a view that the page has cleared.
        if (this.#onStale && this.status === 'denied') this.invalidate()
        else if (message) {
          events.guard(() => handler?.(message))
          if (this.listened.has('message')) this.dispatch('message', message)
          if (this.#keeps && !this.error) this.#keep({ message, position })
        }
        // Also for a message that is skipped or invalid.
        if (!this.error) this.#onChange?.request()
        this.#noteRoom()
      },
    )
  }

  /** Reports a gap that ends at its cursor. @param kept Instead, it follows this kept message. */
  gap(spanMs: number, kept?: Position): void {
    const position = kept ?? this.#parts.cursor.position
    const gap: Gap = {
      spanMs,
      ...(position && { position: formatPosition(position) }),
      ...(kept && { replayed: true }),
    }
    this.#inOrder(this.#delivered, () => {
      // Otherwise the first load is newer than the gap.
      if (this.#hasLoaded && this.hasLoads && !kept) {
        this.fallBehind()
        this.invalidate()
      }
      this.emit('gap', gap)
    })
  }

  /** Iterators end too. After a denial or an overflow they throw the error. */
  override end(error: RespcastError): void {
    const isClosed = error instanceof ClosedError
    const { cursor } = this.#parts
    // Its position stays before the messages that the application will never get.
    cursor.position = isClosed ? this.#taken : (this.#sequence.position ?? cursor.position)
    this.#sequence.clear()
    for (const loads of this.host.loads) loads.stop()
    this.#caughtUp.reject(error)
    this.#backlog.buffer.end(isClosed ? undefined : error)
    super.end(error)
  }

  protected override isBehind(): boolean {
    return [...this.host.loads].some((loads) => loads.isBehind)
  }

  #loadsOf(name: 'onStale' | 'onChange', traits: Omit<Loader, 'load'>): Loads | undefined {
    const { [name]: load, hasLoad = () => true } = this.#parts.options
    // The callback gets no argument: it may be a function with optional parameters, such as SWR's `mutate`.
    return (
      load && new Loads(this.host, { ...traits, load: () => load(), isUsed: () => hasLoad(name) })
    )
  }

  get #taken(): Position | undefined {
    const buffered = this.#backlog.buffer.first?.position
    return buffered
      ? justBefore(buffered)
      : (this.#sequence.position ?? this.#parts.cursor.position)
  }

  /** A page's first load waits for no assigned time. */
  #loadFirst(): void {
    for (const loads of this.#loads) loads.isQueued = true
    this.#dequeue()
  }

  readonly #dequeue = (): void => {
    // The repeat of one load says nothing about the other's data.
    if (this.#loads.every(({ isQueued }) => isQueued)) {
      this.#hasLoaded = true
      this.#loadedAt = undefined
      this.loadedMs = this.#parts.outages.nowMs
    }
    if (!this.error) for (const loads of this.host.loads) loads.dequeue()
  }

  /** A position alone cannot show that the state is older than an outage, since the head of a gateway stands still during one. */
  #checkOutage(): void {
    const { options, outages } = this.#parts
    const { last, nowMs } = outages
    if (!last || last === this.#checkedOutage) return
    this.#checkedOutage = last
    const { loadedMs = nowMs, position } = this
    if (loadedMs >= last.endMs && !(this.#loadedAt && isAfter(last.head, this.#loadedAt))) return
    this.fallBehind()
    this.invalidate()
    options.onOutage?.({ spanMs: Math.ceil(nowMs - Math.min(loadedMs, last.endMs)), position })
  }

  /** Messages may have gone unrecorded between two epochs. The server reports that only to a follower that resumes. @param next Undefined: the replay has ended. */
  #checkEpoch(next?: Delivered): void {
    const { cursor, environment } = this.#parts
    const epochOf = (message?: Delivered) =>
      (parsePosition(message?.position ?? '') ?? cursor.position)?.epoch
    const earlier = this.#earlier
    this.#earlier = next?.replayed && epochOf(next) !== epochOf() ? next : undefined
    if (earlier && epochOf(earlier) !== epochOf(next))
      this.#parts.missed(
        Math.max(environment.clock.wallMs() - (earlier.time ?? 0), 0),
        this.#delivered,
      )
  }

  #noteRoom(): void {
    if (this.hasBacklog) return
    this.#backlog.drained()
    this.#parts.drained()
  }

  #inOrder(position: Position | undefined, notify: () => void): void {
    this.#sequence.run(undefined, position, () => {
      notify()
      this.#noteRoom()
    })
  }

  #keep(item: Waiting): void {
    if (this.#backlog.keep(item)) return
    this.#sequence.clear()
    this.#parts.cursor.position = item.position && justBefore(item.position)
    const message = `Buffer overflow on ${this.name}: slow consumer`
    void this.#parts.leave(new OverflowError('ERR_OVERFLOW', message))
  }
}
