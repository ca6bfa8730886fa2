import { bytesOfString, utf8Bytes } from '../../../shared/base/bytes.ts'
import { formatPosition } from '../../../shared/protocol/position.ts'
import type { Position } from '../../../shared/protocol/position.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Link } from '../connection/link.ts'
import type { ClientClock } from '../environment.ts'
import { ConnectionError } from '../errors.ts'
import type { Command } from '../imitation/commands.ts'
import { messagePush, pushOf } from '../imitation/replies.ts'
import { isAfter } from '../subscription/cursor.ts'
import type { Cursor } from '../subscription/cursor.ts'
import { Feed } from '../subscription/feed.ts'
import type { Reader } from '../subscription/feed.ts'
import { follow } from '../subscription/follow.ts'

/** Callbacks of {@link TabFeeds}. */
interface TabFeedsListener<Tab> {
  push(tab: Tab, push: RespValue): void
  /** The server did not restore a subscription that tabs rely on. */
  failed(): void
}

/** The followed channels of a shared connection. Each tab gets the pushes that a connection of its own would get. Keys are byte strings. */
export class TabFeeds<Tab> {
  readonly #link: Link
  readonly #clock: ClientClock
  readonly #listener: TabFeedsListener<Tab>
  readonly #feeds = new Map<string, Feed>()
  readonly #readers = new Map<Tab, Map<string, Reader>>()
  /** Channels that are being subscribed again without `LATEST`. */
  readonly #restarting = new Map<string, Cursor>()
  /** Tabs that may be due an `xposition`. */
  readonly #due = new Set<Tab>()

  constructor(link: Link, clock: ClientClock, listener: TabFeedsListener<Tab>) {
    this.#link = link
    this.#clock = clock
    this.#listener = listener
  }

  /**
   * The server confirmed a channel of a tab's `XSUBSCRIBE`. It used the cursor only if it did not hold the channel yet.
   *
   * @param tab Undefined if the tab has left the channel since.
   */
  confirmed(key: string, command: Command<'follow'>, tab: Tab | undefined): void {
    const cursor = command.cursors.get(key) as Cursor
    if (!this.#feeds.has(key) && !this.#restarting.has(key)) this.#open(key, cursor)
    if (tab === undefined || (!command.replaces && this.#readers.get(tab)?.has(key))) return
    this.remove(tab, key)
    const reader = this.#readerOf(tab, key, cursor, command.hasTime)
    this.#readers.set(tab, (this.#readers.get(tab) ?? new Map<string, Reader>()).set(key, reader))
    const feed = this.#feeds.get(key)
    if (feed?.start.isLatest && !cursor.isLatest) void this.#restart(key, { ...cursor })
    else feed?.add(reader)
  }

  /** A tab leaves a channel. */
  remove(tab: Tab, key: string): void {
    const readers = this.#readers.get(tab)
    const reader = readers?.get(key)
    if (!readers || !reader) return
    const feed = this.#feeds.get(key)
    // Its other channels may have waited for this one.
    if (!feed?.isCaughtUp(reader)) this.#checkpointSoon(tab)
    feed?.delete(reader)
    if (readers.delete(key) && readers.size === 0) this.#readers.delete(tab)
  }

  /** The server has ended the subscription to a channel. */
  ended(key: string): void {
    this.#feeds.get(key)?.clear()
    this.#feeds.delete(key)
    this.#restarting.delete(key)
  }

  /** The connection has ended. */
  clear(): void {
    for (const feed of this.#feeds.values()) feed.clear()
  }

  /** Takes `xmessage`, `xgap` or `xposition`. */
  pushed(word: string, items: readonly RespValue[], key: string): void {
    if (word !== 'xposition') return this.#feeds.get(key)?.pushed(word, items)
    for (const feed of this.#feeds.values()) feed.pushed(word, items)
    for (const tab of this.#readers.keys()) this.#checkpoint(tab)
  }

  #open(key: string, cursor: Cursor): Feed {
    // One worker serves all tabs of a user, so its retries need no jitter.
    const environment = { clock: this.#clock, random: () => 0.5 }
    const feed = new Feed(this.#link, bytesOfString(key), { ...cursor }, environment)
    this.#feeds.set(key, feed)
    return feed
  }

  /** A feed with `LATEST` cannot serve a tab that needs every message. */
  async #restart(key: string, start: Cursor): Promise<void> {
    this.ended(key)
    this.#restarting.set(key, start)
    const readersOf = (): Reader[] =>
      [...this.#readers.values()].flatMap((readers) => readers.get(key) ?? [])
    const isWanted = (): boolean => this.#restarting.get(key) === start && readersOf().length > 0
    const confirmed = (): void => {
      this.#restarting.delete(key)
      const feed = this.#open(key, start)
      for (const reader of readersOf()) feed.add(reader)
    }
    try {
      await follow(this.#link, [{ key, start, confirmed }])
    } catch (error) {
      if (isWanted() && !(error instanceof ConnectionError)) this.#listener.failed()
    }
  }

  #readerOf(tab: Tab, key: string, cursor: Cursor, hasTime: boolean): Reader {
    const resume = (): string => formatPosition(cursor.position as Position)
    return {
      cursor,
      hasRoom: () => true,
      joined: () => undefined,
      deliver: (message) => {
        const { payload, position, sender, time } = message
        const recorded = { payload, position, sender: sender && utf8Bytes(sender), time }
        this.#listener.push(tab, messagePush(key, recorded, hasTime ? resume() : undefined))
      },
      gap: () => this.#listener.push(tab, pushOf('xgap', key, resume())),
      // The server sends no `xposition` for a channel that it held already.
      caughtUp: () => this.#checkpointSoon(tab),
    }
  }

  #checkpointSoon(tab: Tab): void {
    this.#due.add(tab)
    queueMicrotask(() => this.#due.has(tab) && this.#checkpoint(tab))
  }

  /** Sends `xposition` if all channels of the tab have caught up. */
  #checkpoint(tab: Tab): void {
    this.#due.delete(tab)
    let oldest: Position | undefined
    for (const [key, reader] of this.#readers.get(tab) ?? []) {
      const { position } = reader.cursor
      if (!position || !this.#feeds.get(key)?.isCaughtUp(reader)) return
      if (!oldest || isAfter(oldest, position)) oldest = position
    }
    if (oldest) this.#listener.push(tab, pushOf('xposition', formatPosition(oldest)))
  }
}
