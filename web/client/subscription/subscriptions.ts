import { fullJitter } from '../../../shared/backoff.ts'
import { byteString, utf8Text } from '../../../shared/bytes.ts'
import type { RespValue } from '../../../shared/resp/types.ts'
import type { Emitter } from '../emitter.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { bytesOf } from '../arguments.ts'
import { ClosedError, DeniedError, ReplyError, RespcastError } from '../errors.ts'
import type { Link } from '../connection/link.ts'
import type { AnyCodec, CodecName } from '../codec.ts'
import { Subscriber } from './subscriber.ts'
import type { SubscribeOptions } from './subscriber.ts'
import { COMMANDS, KINDS, messageOf } from './pushes.ts'
import type { Bytes, Denial, MessageHandler, SubscriptionKind } from '../types.ts'

/** A server accepts 128 arguments and 64 KiB in one command of a browser; batches use half of that. */
const MAX_BATCH_NAMES = 64
const MAX_BATCH_BYTES = 32 * 1024

/** Waits before the retry of names that got a temporary error. */
const RETRY = { baseMs: 500, maxMs: 5000 }

/** One name with all its subscribers. */
interface Entry {
  readonly kind: SubscriptionKind
  readonly bytes: Uint8Array
  /** Byte string. */
  readonly key: string
  readonly subscribers: Set<Subscriber>
  /** `idle`: no connection, or waiting for a retry. `asked`: sent, not confirmed. Messages are handed on in `live` only. */
  state: 'idle' | 'asked' | 'live' | 'denied'
  /** When the name was last sent to the server, in milliseconds of the monotonic clock. */
  askedMs: number
  /** Start of the gap in which messages may have been missed, in milliseconds of the monotonic clock. */
  gapSinceMs?: number | undefined
}

/**
 * Registry of the subscriptions of the application. They survive reconnects.
 *
 * A name is live only once the current connection confirmed it. Subscriptions to one name share one on the server.
 */
export class Subscriptions {
  /** By kind and key, concatenated: no kind is a prefix of another. */
  readonly #entries = new Map<string, Entry>()
  readonly #codec: CodecName | AnyCodec | undefined
  readonly #environment: Environment
  readonly #events: Emitter
  readonly #joined: () => void
  #link: Link | undefined
  /** The longest gap that subscriptions were told of since the last `gap` event, in milliseconds. */
  #gapMs: number | undefined
  #retry: ClientTimer | undefined
  /** Retries in a row that left a name waiting. */
  #attempt = 0

  /** @param joined Called after a subscription was added or retried. */
  constructor(
    codec: CodecName | AnyCodec | undefined,
    environment: Environment,
    events: Emitter,
    joined: () => void,
  ) {
    this.#joined = joined
    this.#codec = codec
    this.#environment = environment
    this.#events = events
  }

  /** Adds a subscription, and subscribes if the name is new and a connection is there. */
  add(
    kind: SubscriptionKind,
    name: Bytes,
    handler: MessageHandler<unknown> | undefined,
    options: SubscribeOptions,
  ): Subscriber {
    const bytes = bytesOf(name, kind === 'pattern' ? 'A pattern' : 'A channel')
    const key = byteString(bytes)
    const subscriber: Subscriber = new Subscriber({
      kind,
      name: utf8Text(bytes),
      handler,
      options,
      codec: this.#codec,
      events: this.#events,
      join: () => {
        const entry: Entry = this.#entries.get(kind + key) ?? {
          kind,
          bytes,
          key,
          subscribers: new Set(),
          state: 'idle',
          askedMs: 0,
        }
        this.#entries.set(kind + key, entry)
        entry.subscribers.add(subscriber)
        if (!isHeld(entry)) void this.#askAll([entry])
        subscriber.enter(entry.state === 'live' ? 'live' : 'pending')
        this.#joined()
      },
      uncertainMs: () => {
        const entry = this.#entries.get(kind + key)
        const sinceMs = entry?.state === 'live' ? this.#deliveredMs(entry) : entry?.gapSinceMs
        return this.#nowMs - (sinceMs ?? this.#nowMs)
      },
      leave: (error) => this.#remove(this.#entries.get(kind + key), subscriber, error),
    })
    subscriber.start()
    return subscriber
  }

  /**
   * Subscribes to all names that are not live, in batches.
   *
   * @returns Resolves when every name was confirmed or refused, or the link has ended.
   */
  online(link: Link | undefined): Promise<void> {
    this.#link = link
    return this.#askAll(this.#all())
  }

  /** The connection ended: no name is live. */
  offline(): void {
    for (const entry of this.#all())
      if (entry.state === 'live') entry.gapSinceMs = this.#deliveredMs(entry)
    this.#link = undefined
    this.#retry?.cancel()
    this.#retry = undefined
    for (const entry of this.#all()) {
      entry.state = 'idle'
      for (const subscriber of entry.subscribers) subscriber.enter('pending')
    }
  }

  /** Ends the subscriptions that were never ready; with a `ClosedError`, all. */
  reject(error: RespcastError): void {
    for (const entry of this.#all()) {
      for (const subscriber of entry.subscribers) {
        if (error instanceof ClosedError || !subscriber.wasReady)
          this.#drop(entry, subscriber, error)
      }
    }
  }

  /**
   * Takes a push that confirms no command: a message, the end of a subscription, or a gap (name, or empty for all; its begin and end
   * in Unix ms, or 0 and a span that ends now). Unknown kinds are ignored.
   *
   * @param items The kind first.
   * @param key The second item, as a byte string.
   */
  pushed(word: string, items: readonly RespValue[], key: string): void {
    if (word === 'gap') {
      for (const entry of this.#all()) {
        if (entry.state !== 'live' || (key !== '' && key !== entry.key)) continue
        const fromMs = Number(items[2])
        // The clocks of server and client differ, and the push may have been queued ever since the last checkpoint.
        const queuedMs =
          fromMs && this.#nowMs - Math.max(entry.askedMs, this.#link?.checkpointMs ?? 0)
        for (const subscriber of entry.subscribers)
          this.#missed(subscriber, Number(items[3]) - fromMs + queuedMs)
      }
      // The server tells of several names one by one; the client emits one event.
      void this.#askAll([])
    }
    for (const kind of KINDS) {
      const entry = this.#entries.get(kind + key)
      if (entry?.state !== 'live') continue
      if (word === COMMANDS[kind].message) {
        const message = messageOf(kind, items)
        if (message) for (const subscriber of entry.subscribers) subscriber.deliver(message)
        return
      }
      if (word === COMMANDS[kind].unsubscribe.toLowerCase()) {
        entry.gapSinceMs = this.#deliveredMs(entry)
        this.#deny(entry, 'LOST', 'the server ended the subscription')
      }
    }
  }

  /** Asks for those names that the server does not hold. Once all are answered, emits the longest gap that subscriptions were told of. */
  async #askAll(entries: readonly Entry[]): Promise<void> {
    await Promise.all(
      KINDS.flatMap((kind) =>
        batches(entries.filter((entry) => entry.kind === kind && !isHeld(entry))).map((batch) =>
          this.#ask(kind, batch),
        ),
      ),
    )
    if (!this.#retry) this.#attempt = 0
    const spanMs = this.#gapMs
    this.#gapMs = undefined
    if (spanMs !== undefined) this.#events.emit('gap', { spanMs })
  }

  async #ask(kind: SubscriptionKind, entries: readonly Entry[]): Promise<void> {
    const link = this.#link
    if (!link) return
    for (const entry of entries) {
      entry.state = 'asked'
      entry.askedMs = this.#nowMs
    }
    try {
      await link.call(
        [COMMANDS[kind].subscribe, ...entries.map((entry) => entry.bytes)],
        new Set(entries.map((entry) => entry.key)),
        (key) => this.#confirm(entries.find((entry) => entry.key === key)),
      )
    } catch (error) {
      if (link !== this.#link || !(error instanceof RespcastError)) return
      const wanted = entries.filter(isAwaited)
      if (error instanceof ReplyError && error.isTemporary) {
        for (const entry of wanted) this.#pause(entry, error)
        // One shard may be down while others work. In sequence, since the server takes seconds to give up on each.
        if (kind === 'shard' && entries.length > 1) {
          for (const entry of wanted)
            if (link === this.#link && isAwaited(entry)) await this.#ask(kind, [entry])
        } else if (link === this.#link) this.#retryLater(wanted)
      } else if (entries.length > 1) {
        // An error names no channel: the names of a batch are retried one by one.
        await Promise.all(wanted.map((entry) => this.#ask(kind, [entry])))
      } else for (const entry of wanted) this.#deny(entry, error.prefix ?? 'ERR', error.message)
    }
  }

  /** Starts a gap after a temporary error, and notifies each subscriber once. */
  #pause(entry: Entry, { prefix = 'ERR', message }: ReplyError): void {
    entry.gapSinceMs ??= entry.askedMs
    const pause = denialOf(entry, prefix, message)
    const unaware = [...entry.subscribers].filter(({ isPaused }) => !isPaused)
    for (const subscriber of unaware) {
      subscriber.isPaused = true
      subscriber.emit('paused', pause)
    }
    if (unaware.length > 0) this.#events.emit('paused', pause)
  }

  #retryLater(entries: readonly Entry[]): void {
    for (const entry of entries) entry.state = 'idle'
    const waitMs = fullJitter(this.#attempt, RETRY, () => this.#environment.random())
    this.#retry ??= this.#environment.clock.after(waitMs, () => {
      this.#retry = undefined
      this.#attempt++
      void this.#askAll(this.#all().filter(({ state }) => state === 'idle'))
    })
  }

  #confirm(entry: Entry | undefined): void {
    if (!entry) return
    entry.state = 'live'
    const { gapSinceMs } = entry
    entry.gapSinceMs = undefined
    for (const subscriber of entry.subscribers) {
      // A subscriber added in between has missed nothing.
      const missed = gapSinceMs !== undefined && (subscriber.wasReady || subscriber.isPaused)
      subscriber.enter('live')
      if (missed) this.#missed(subscriber, this.#nowMs - gapSinceMs)
    }
  }

  #missed(subscriber: Subscriber, exactMs: number): void {
    const spanMs = Math.ceil(exactMs)
    this.#gapMs = Math.max(this.#gapMs ?? 0, spanMs)
    subscriber.emit('gap', { spanMs })
  }

  /** Reports a refusal. Subscriptions that were never ready end; the others are retried later. */
  #deny(entry: Entry, code: string, message: string): void {
    entry.state = 'denied'
    const denial = denialOf(entry, code, message)
    const error = new DeniedError('ERR_DENIED', `${denial.name}: ${message}`, code)
    // A listener may retry, which adds its subscription again.
    for (const subscriber of Array.from(entry.subscribers)) {
      subscriber.reject(error)
      subscriber.enter('denied')
      subscriber.emit('denied', denial)
      if (!subscriber.wasReady && subscriber.status === 'denied')
        this.#drop(entry, subscriber, error)
    }
    this.#events.emit('denied', denial)
  }

  async #remove(
    entry: Entry | undefined,
    subscriber: Subscriber,
    error: RespcastError,
  ): Promise<void> {
    if (!entry?.subscribers.has(subscriber)) return subscriber.end(error)
    const left =
      entry.subscribers.size === 1 && isHeld(entry)
        ? this.#link?.call([COMMANDS[entry.kind].unsubscribe, entry.bytes], new Set([entry.key]))
        : undefined
    this.#drop(entry, subscriber, error)
    // If the connection goes, the subscription goes with it.
    await left?.catch(() => undefined)
  }

  #drop(entry: Entry, subscriber: Subscriber, error: RespcastError): void {
    if (entry.subscribers.delete(subscriber) && entry.subscribers.size === 0)
      this.#entries.delete(entry.kind + entry.key)
    subscriber.end(error)
  }

  /** The time up to which no message of a live name is missing. The last arrival proves nothing: it may have been queued for long. */
  #deliveredMs({ askedMs }: Entry): number {
    return Math.max(askedMs, this.#link?.deliveredMs ?? 0)
  }

  get #nowMs(): number {
    return this.#environment.clock.monotonicMs()
  }

  #all(): Entry[] {
    return [...this.#entries.values()]
  }
}

/** Reports whether the server holds the name, or has been asked to. */
function isHeld(entry: Entry): boolean {
  return entry.state === 'live' || entry.state === 'asked'
}

/** Reports whether a subscriber still waits for the server's answer. */
function isAwaited(entry: Entry): boolean {
  return entry.subscribers.size > 0 && entry.state === 'asked'
}

function denialOf({ kind, bytes }: Entry, code: string, message: string): Denial {
  return { kind, name: utf8Text(bytes), nameBytes: bytes, code, message }
}

/** Splits names into lists that fit into one command each. */
function batches<Item extends { readonly bytes: Uint8Array }>(items: readonly Item[]): Item[][] {
  const result: Item[][] = []
  let batchBytes = Infinity
  for (const item of items) {
    const current = result.at(-1)
    batchBytes += item.bytes.length
    if (!current || current.length === MAX_BATCH_NAMES || batchBytes > MAX_BATCH_BYTES) {
      result.push([item])
      batchBytes = item.bytes.length
    } else {
      current.push(item)
    }
  }
  return result
}
