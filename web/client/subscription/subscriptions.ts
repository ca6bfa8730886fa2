import { byteString, utf8Text } from '../../../shared/base/bytes.ts'
import type { Position } from '../../../shared/protocol/position.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { NO_HISTORY, TRY } from '../../../shared/protocol/try.ts'
import { bytesOf, warnIfPattern } from '../arguments.ts'
import { replyError, type Link } from '../connection/link.ts'
import type { ReplyError, RespcastError } from '../errors.ts'
import type { Settings } from '../options.ts'
import { isHeld, type Entry } from '../registry/phases.ts'
import { mayRenew, Registry, type RegistryParts } from '../registry/registry.ts'
import { cursorOf, optionsOf } from './cursor.ts'
import type { Cursor } from './cursor.ts'
import { Feed } from './feed.ts'
import { follow } from './follow.ts'
import { GapReports } from './gap-reports.ts'
import { Subscriber } from './subscriber.ts'
import type { SubscribeOptions, SubscriberParts } from './subscriber.ts'
import { COMMANDS, FOLLOW, KINDS, MAX_BATCH_NAMES, messageOf } from './pushes.ts'
import type { Bytes, Cause, MessageHandler, SubscriptionKind } from '../types.ts'

/** A server accepts 64 KiB in one command of a browser; batches use half of that. */
const MAX_BATCH_BYTES = 32 * 1024

/** Errors of `XSUBSCRIBE` that `SUBSCRIBE` may not get: no rule, a disabled command, or no permission for the command. */
const CANNOT_FOLLOW = new Set<string | undefined>(['NOHISTORY', 'ERR', 'NOPERM'])

interface Subscribed extends Entry<Subscriber> {
  /** It tries `XSUBSCRIBE` first. */
  readonly wantsHistory: boolean
  /** The error that made it fall back to `SUBSCRIBE`, until the next connection, token or denial. */
  fallback?: RespcastError | undefined
  /** Set while it is live by `XSUBSCRIBE`. */
  feed?: Feed | undefined
  /** Start of the gap in which messages may have been missed, by `elapsedMs`. A followed channel always has one. */
  gapSinceMs?: number | undefined
}

/** Registry of the subscriptions of the application. Its ids are kind and key, concatenated: no kind is a prefix of another. */
export class Subscriptions extends Registry<Subscriber, Subscribed> {
  readonly #subscribed: (key: string) => void
  /** With `resume` all subscribers of a channel share an entry. Otherwise those that follow it have their own. */
  readonly #followKind: string
  readonly #gaps: GapReports

  /** @param subscribed Called when the server has confirmed a channel. */
  constructor(parts: RegistryParts, settings: Settings, subscribed: (key: string) => void) {
    super(parts)
    this.#subscribed = subscribed
    this.#gaps = new GapReports(parts.events)
    this.#followKind = settings.resume ? 'channel' : 'follow'
  }

  /** Adds a subscription, and subscribes if the name is new and a connection is there. */
  add(
    kind: SubscriptionKind,
    name: Bytes,
    handler: MessageHandler<unknown> | undefined,
    options: SubscribeOptions,
    reading: Pick<SubscriberParts, 'decode' | 'isOwn' | 'isSending'>,
  ): Subscriber {
    const bytes = bytesOf(name, kind === 'pattern' ? 'A pattern' : 'A channel')
    const key = byteString(bytes)
    const { environment, events, outages } = this.parts
    const subscriber: Subscriber = new Subscriber({
      kind,
      name: utf8Text(bytes),
      nameBytes: bytes,
      handler,
      options,
      events,
      outages,
      isInterrupted: () =>
        this.entries.get(id)?.feed
          ? outages.isPaused('history')
          : outages.isPaused('plain') || outages.isPaused(`plain:${key}`),
      hasSenders: () => this.entries.get(id)?.feed?.hasSenders === true,
      cursor: cursorOf(options.from ?? 'now', Boolean(options.latest)),
      ...reading,
      environment,
      join: (mayAsk) =>
        this.#join(this.entries.get(id) ?? this.#entryOf(kind, bytes, id), subscriber, mayAsk),
      leave: (error) => this.remove(id, subscriber, error),
      uncertainMs: () => this.#uncertainMs(id, subscriber),
      missed: (earlierMs = 0, kept) => {
        this.#missed(subscriber, this.#uncertainMs(id, subscriber) + earlierMs, kept)
        void this.askAll([])
      },
      drained: () => this.entries.get(id)?.feed?.resume(subscriber.reader),
    })
    const { needsHistory } = subscriber
    if (needsHistory && kind !== 'channel')
      throw new TypeError('from and latest need subscribe(): only channels have a history')
    if (needsHistory) warnIfPattern(bytes)
    const follows = needsHistory || (kind === 'channel' && subscriber.hasLoads)
    const id = (follows ? this.#followKind : kind) + key
    subscriber.start()
    return subscriber
  }

  /** Reports whether a subscription to a channel waits for the server. */
  isJoining(key: string): boolean {
    return ['channel', 'follow'].some((kind) => {
      const phase = this.entries.get(kind + key)?.phase
      return phase !== undefined && !['live', 'lost', 'denied'].includes(phase)
    })
  }

  override offline(cause?: Cause): void {
    for (const entry of this.all())
      if (entry.phase === 'live') entry.gapSinceMs ??= this.#deliveredMs(entry)
    super.offline(cause)
  }

  /**
   * Takes a push that confirms no command: a message, the end of a subscription, or a gap (name, or empty for all; its begin and end
   * in Unix ms, or 0 and a span that ends now). Unknown kinds are ignored.
   *
   * @param items The kind first.
   * @param key The second item, as a byte string.
   */
  pushed(word: string, items: readonly RespValue[], key: string): void {
    if (word === 'xposition') {
      for (const entry of this.all()) this.#checkpoint(entry, items)
    } else if (word.startsWith('x')) {
      const entry = this.entries.get(this.#followKind + key)
      if (word === FOLLOW.message || word === 'xgap') entry?.feed?.pushed(word, items)
      else if (word === 'xsenders' && entry?.feed) entry.feed.hasSenders = items[2] === 1
      else if (word === 'xunsubscribe' && entry?.feed) this.lose(entry)
    } else if (word === 'gap') this.#gapPushed(items, key)
    for (const kind of KINDS) {
      const isMessage = word === COMMANDS[kind].message
      if (!isMessage && word !== COMMANDS[kind].unsubscribe.toLowerCase()) continue
      for (const entry of this.#entriesOf(kind, key)) {
        if (entry.phase !== 'live' || entry.feed) continue
        const message = isMessage && messageOf(kind, items)
        if (message) for (const subscriber of entry.handles) subscriber.deliver(message)
        else if (!isMessage) this.lose(entry)
      }
      return
    }
  }

  /** An entry that follows a channel shares the plain subscription if it had to fall back. */
  #entriesOf(kind: SubscriptionKind, key: string): Subscribed[] {
    const ids = kind === 'channel' ? [kind, 'follow'] : [kind]
    return ids.flatMap((id) => this.entries.get(id + key) ?? [])
  }

  /** Once all names are answered, emits the longest gap that subscriptions were notified of. */
  protected override async askAll(
    entries: readonly Subscribed[],
    others?: Promise<void>[],
  ): Promise<void> {
    await super.askAll(entries, others)
    this.#gaps.flush()
  }

  protected batchesOf(entries: readonly Subscribed[]): Subscribed[][] {
    const groups = new Map<string, Subscribed[]>(KINDS.map((kind) => [kind, []]))
    for (const entry of entries) {
      const command = isFollowed(entry) ? optionsOf(startOf(entry)).join() : entry.kind
      const group = groups.get(command) ?? []
      groups.set(command, group)
      group.push(entry)
    }
    return [...groups.values()].flatMap(batches)
  }

  protected request(link: Link, batch: readonly Subscribed[]): Promise<unknown> {
    const first = batch[0] as Subscribed
    if (!isFollowed(first)) {
      return link.call(
        [COMMANDS[first.kind].subscribe, ...batch.map(({ bytes }) => bytes)],
        new Set(batch.map(({ key }) => key)),
        (name) => this.#confirm(batch.find(({ key }) => key === name) as Subscribed, undefined),
      )
    }
    return follow(
      link,
      batch.map((entry) => {
        const start = startOf(entry)
        return {
          key: entry.key,
          start,
          confirmed: () =>
            this.#confirm(entry, new Feed(link, entry.bytes, start, this.parts.environment)),
        }
      }),
    )
  }

  protected async withdraw(link: Link, entry: Subscribed): Promise<unknown> {
    const isShared = this.#entriesOf(entry.kind, entry.key).some(
      (other) => other !== entry && isHeld(other) && !isFollowed(other),
    )
    if (isShared && !isFollowed(entry)) return undefined
    const { unsubscribe } = isFollowed(entry) ? FOLLOW : COMMANDS[entry.kind]
    return link.call([unsubscribe, entry.bytes], new Set([entry.key]))
  }

  /** Without `resume`, another entry of the channel would leave its plain subscription to a trial that may be skipped. */
  protected override mayBePlain(entry: Subscribed): boolean {
    return (
      this.#followKind === 'channel' &&
      isFollowed(entry) &&
      entry.policy?.tokens.newest.isDeclared('plain', entry.name) === true &&
      ![...entry.handles].some(({ needsHistory }) => needsHistory)
    )
  }

  /** The server may have a history rule for a channel that is declared without, so it checks that. */
  protected override sendTrials(link: Link, entries: readonly Subscribed[]): void {
    const plain = entries.filter((entry) => this.mayBePlain(entry))
    for (const entry of plain)
      entry.fallback = replyError(`${NO_HISTORY} no history rule matches '${entry.name}'`)
    super.sendTrials(link, plain, [TRY, NO_HISTORY])
    super.sendTrials(
      link,
      entries.filter((entry) => !plain.includes(entry)),
    )
  }

  /**
   * Channels that are declared without history fall back together: two commands for each would exceed the server's rate. With `TRY`,
   * they get here after a skipped trial, so some may have a rule.
   */
  protected override split(batch: readonly Subscribed[], error: RespcastError): Subscribed[][] {
    const plain = batch.filter(
      (entry) => error.prefix === NO_HISTORY && !this.link?.tries && this.mayBePlain(entry),
    )
    for (const entry of plain) entry.fallback = error
    return [
      plain,
      ...super.split(
        batch.filter((entry) => !plain.includes(entry)),
        error,
      ),
    ]
  }

  /** Falls back to `SUBSCRIBE` for the subscribers that can do without history. */
  protected override rejected(entry: Subscribed, error: RespcastError): void {
    const strict = [...entry.handles].filter(({ needsHistory }) => needsHistory)
    const fallsBack =
      isFollowed(entry) &&
      CANNOT_FOLLOW.has(error.prefix) &&
      strict.length < entry.handles.size &&
      // A new token may keep the others alive, and their positions.
      !((strict.length > 0 || entry.policy?.isChanging) && mayRenew(entry, error))
    if (!fallsBack) return super.rejected(entry, error)
    // The others end only if `SUBSCRIBE` works. Otherwise the channel is the cause, and all of them wait for a grant.
    entry.fallback = error
    void this.ask([entry])
  }

  /** A temporary error starts a gap. */
  protected override pause(entry: Subscribed, error: ReplyError): void {
    entry.gapSinceMs ??= entry.askedMs
    super.pause(entry, error)
  }

  protected override lose(entry: Subscribed): void {
    entry.gapSinceMs ??= this.#deliveredMs(entry)
    super.lose(entry)
  }

  protected override reset(entry: Subscribed): void {
    entry.feed?.clear()
    entry.feed = entry.fallback = undefined
  }

  protected override drop(entry: Subscribed, subscriber: Subscriber, error: RespcastError): void {
    entry.feed?.delete(subscriber.reader)
    super.drop(entry, subscriber, error)
  }

  #entryOf(kind: SubscriptionKind, bytes: Uint8Array, id: string): Subscribed {
    const entry = this.entryOf(kind, bytes, id)
    return { ...entry, wantsHistory: id === this.#followKind + entry.key }
  }

  #join(entry: Subscribed, subscriber: Subscriber, mayAsk: boolean): void {
    this.hold(entry, subscriber, mayAsk)
    if (entry.phase !== 'live') void this.askAll([entry])
    if (entry.phase === 'live' && !entry.feed && !subscriber.needsHistory) {
      subscriber.enter('live')
      // Later, so that the caller can add listeners first.
      queueMicrotask(() => subscriber.isConfirmed && subscriber.reader.caughtUp())
    } else {
      subscriber.enter('pending')
      if (subscriber.needsHistory && entry.fallback && entry.phase === 'live')
        this.deny(entry, entry.fallback, [subscriber])
      else if (entry.handles.has(subscriber)) this.#read(entry, subscriber)
    }
    this.parts.joined()
  }

  /** Adds a subscriber to the feed of its channel, if there is one. */
  #read(entry: Subscribed, { reader }: Subscriber): void {
    if (!entry.feed?.start.isLatest || reader.cursor.isLatest) return entry.feed?.add(reader)
    this.move(entry, 'offline')
    void this.askAll([entry])
  }

  #confirm(entry: Subscribed, feed: Feed | undefined): void {
    this.confirmed(entry)
    entry.feed = feed
    if (entry.kind === 'channel') this.#subscribed(entry.key)
    const { gapSinceMs, fallback } = entry
    entry.gapSinceMs = feed && (gapSinceMs ?? entry.askedMs)
    const strict = fallback ? [...entry.handles].filter(({ needsHistory }) => needsHistory) : []
    if (fallback && strict.length > 0) this.#denyStrict(entry, fallback, strict)
    for (const subscriber of Array.from(entry.handles)) {
      if (!entry.handles.has(subscriber) || entry.phase !== 'live') continue
      const { cursor } = subscriber.reader
      if (!feed) cursor.position = undefined
      // A subscriber added in between has missed nothing, and one with a position resumes.
      const missed =
        gapSinceMs !== undefined && (subscriber.wasReady || subscriber.isPaused) && !cursor.position
      if (missed) subscriber.fallBehind()
      if (feed) this.#read(entry, subscriber)
      else subscriber.enter('live')
      if (missed) this.#missed(subscriber, this.nowMs - gapSinceMs)
      if (!feed && subscriber.isConfirmed) subscriber.reader.caughtUp()
    }
  }

  /** Ends the subscribers that a plain subscription cannot serve, and gives it up if no other is left. */
  #denyStrict(entry: Subscribed, error: RespcastError, strict: readonly Subscriber[]): void {
    if (this.link && strict.length === entry.handles.size) void this.giveUp(this.link, entry)
    this.deny(entry, error, strict)
  }

  /** Takes `xposition`. */
  #checkpoint(entry: Subscribed, items: readonly RespValue[]): void {
    const { feed, gapSinceMs } = entry
    if (!feed) return
    entry.gapSinceMs = this.#deliveredMs(entry)
    feed.pushed('xposition', items)
    for (const subscriber of entry.handles) {
      const isBehind = subscriber.hasBacklog || !feed.isCaughtUp(subscriber.reader)
      subscriber.behindSinceMs = isBehind ? (subscriber.behindSinceMs ?? gapSinceMs) : undefined
    }
  }

  #gapPushed(items: readonly RespValue[], key: string): void {
    for (const entry of this.all()) {
      if (entry.phase !== 'live' || entry.feed || (key !== '' && key !== entry.key)) continue
      const fromMs = Number(items[2])
      // The clocks of server and client differ, and the push may have been queued ever since the last checkpoint.
      const queuedMs = fromMs && this.nowMs - Math.max(entry.askedMs, this.link?.checkpointMs ?? 0)
      for (const subscriber of entry.handles)
        this.#missed(subscriber, Number(items[3]) - fromMs + queuedMs)
    }
    // The server reports several names one by one; the client emits one event.
    void this.askAll([])
  }

  #missed(subscriber: Subscriber, exactMs: number, kept?: Position): void {
    const spanMs = Math.ceil(exactMs)
    // No reload can fill a hole among kept messages.
    if (!kept) this.#gaps.add(subscriber, spanMs)
    subscriber.gap(spanMs, kept)
  }

  #uncertainMs(id: string, { behindSinceMs }: Subscriber): number {
    const entry = this.entries.get(id)
    const liveMs = entry?.phase === 'live' ? this.#deliveredMs(entry) : undefined
    const { nowMs } = this
    return nowMs - (behindSinceMs ?? entry?.gapSinceMs ?? liveMs ?? nowMs)
  }

  /** The time up to which no message of a live name is missing. The last arrival proves nothing: it may have been queued for long. */
  #deliveredMs({ askedMs }: Subscribed): number {
    return Math.max(askedMs, this.link?.deliveredMs ?? 0)
  }
}

function isFollowed(entry: Subscribed): boolean {
  return entry.wantsHistory && !entry.fallback
}

/** The cursor that the server is given: that of the oldest subscriber that needs every message, and if possible can take them. */
function startOf({ handles }: Subscribed): Cursor {
  const readers = [...handles].map(({ reader }) => reader)
  const complete = readers.filter(({ cursor }) => !cursor.isLatest)
  const chosen = complete.find((reader) => reader.hasRoom()) ?? complete[0] ?? readers[0]
  return { ...(chosen?.cursor as Cursor) }
}

/** Splits names into lists that fit into one command each. */
function batches(items: readonly Subscribed[]): Subscribed[][] {
  const result: Subscribed[][] = []
  let batchBytes = Infinity
  for (const item of items) {
    const current = result.at(-1)
    batchBytes += item.bytes.length
    // A followed channel takes two arguments.
    const maxNames = MAX_BATCH_NAMES / (isFollowed(item) ? 2 : 1)
    if (!current || current.length === maxNames || batchBytes > MAX_BATCH_BYTES) {
      result.push([item])
      batchBytes = item.bytes.length
    } else {
      current.push(item)
    }
  }
  return result
}
