import { byteString, utf8Text } from '../../../shared/bytes.ts'
import type { RespValue } from '../../../shared/resp/types.ts'
import type { Emitter } from '../emitter.ts'
import type { ClientClock } from '../environment.ts'
import { bytesOf } from '../arguments.ts'
import { ClosedError, DeniedError, RespcastError } from '../errors.ts'
import type { Link } from '../connection/link.ts'
import type { AnyCodec, CodecName } from '../codec.ts'
import { Subscriber } from './subscriber.ts'
import type { SubscribeOptions } from './subscriber.ts'
import { COMMANDS, KINDS, messageOf } from './pushes.ts'
import type { Bytes, MessageHandler, SubscriptionKind } from '../types.ts'

/** A server accepts 128 arguments and 64 KiB in one command of a browser; batches use half of that. */
const MAX_BATCH_NAMES = 64
const MAX_BATCH_BYTES = 32 * 1024

/** One name with all its subscribers. */
interface Entry {
  readonly kind: SubscriptionKind
  readonly bytes: Uint8Array
  /** Byte string. */
  readonly key: string
  readonly subscribers: Set<Subscriber>
  /** `idle`: no connection. `asked`: sent, not confirmed. Messages are handed on in `live` only. */
  state: 'idle' | 'asked' | 'live' | 'denied'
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
  readonly #clock: ClientClock
  readonly #events: Emitter
  readonly #joined: () => void
  #link: Link | undefined
  /** The longest gap that subscriptions were told of since the last `gap` event, in milliseconds. */
  #gapMs: number | undefined

  /** @param joined Called after a subscription was added or retried. */
  constructor(
    codec: CodecName | AnyCodec | undefined,
    clock: ClientClock,
    events: Emitter,
    joined: () => void,
  ) {
    this.#joined = joined
    this.#codec = codec
    this.#clock = clock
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
        }
        this.#entries.set(kind + key, entry)
        entry.subscribers.add(subscriber)
        if (!isHeld(entry)) void this.#askAll([entry])
        subscriber.enter(entry.state === 'live' ? 'live' : 'pending')
        this.#joined()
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

  /**
   * The connection ended: no name is live.
   *
   * @param sinceMs Time up to which everything was received, in milliseconds of the monotonic clock.
   */
  offline(sinceMs: number): void {
    this.#link = undefined
    for (const entry of this.#all()) {
      if (entry.state === 'live') entry.gapSinceMs ??= sinceMs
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
   * in Unix ms). Unknown kinds are ignored.
   *
   * @param items The kind first.
   * @param key The second item, as a byte string.
   */
  pushed(word: string, items: readonly RespValue[], key: string): void {
    if (word === 'gap') {
      for (const entry of this.#all()) {
        if (entry.state !== 'live' || (key !== '' && key !== entry.key)) continue
        for (const subscriber of entry.subscribers)
          this.#missed(subscriber, Number(items[3]) - Number(items[2]))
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
        entry.gapSinceMs = this.#clock.monotonicMs()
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
    const spanMs = this.#gapMs
    this.#gapMs = undefined
    if (spanMs !== undefined) this.#events.emit('gap', { spanMs })
  }

  async #ask(kind: SubscriptionKind, entries: readonly Entry[]): Promise<void> {
    const link = this.#link
    if (!link) return
    for (const entry of entries) entry.state = 'asked'
    try {
      await link.call(
        [COMMANDS[kind].subscribe, ...entries.map((entry) => entry.bytes)],
        new Set(entries.map((entry) => entry.key)),
        (key) => this.#confirm(entries.find((entry) => entry.key === key)),
      )
    } catch (error) {
      if (link !== this.#link || !(error instanceof RespcastError)) return
      const wanted = entries.filter(
        (entry) => entry.subscribers.size > 0 && entry.state === 'asked',
      )
      // An error names no channel: the names of a batch are retried one by one.
      if (entries.length > 1) await Promise.all(wanted.map((entry) => this.#ask(kind, [entry])))
      else for (const entry of wanted) this.#deny(entry, error.prefix ?? 'ERR', error.message)
    }
  }

  #confirm(entry: Entry | undefined): void {
    if (!entry) return
    entry.state = 'live'
    const { gapSinceMs } = entry
    entry.gapSinceMs = undefined
    for (const subscriber of entry.subscribers) {
      // A subscriber added in between has missed nothing.
      const missed = gapSinceMs !== undefined && subscriber.wasReady
      subscriber.enter('live')
      if (missed) this.#missed(subscriber, Math.round(this.#clock.monotonicMs() - gapSinceMs))
    }
  }

  #missed(subscriber: Subscriber, spanMs: number): void {
    this.#gapMs = Math.max(this.#gapMs ?? 0, spanMs)
    subscriber.emit('gap', { spanMs })
  }

  /** Reports a refusal. Subscriptions that were never ready end; the others are retried later. */
  #deny(entry: Entry, code: string, message: string): void {
    entry.state = 'denied'
    const { kind, bytes } = entry
    const denial = { kind, name: utf8Text(bytes), nameBytes: bytes, code, message }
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

  #all(): Entry[] {
    return [...this.#entries.values()]
  }
}

/** Reports whether the server holds the name, or has been asked to. */
function isHeld(entry: Entry): boolean {
  return entry.state === 'live' || entry.state === 'asked'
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
