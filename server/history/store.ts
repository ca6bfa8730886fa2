import type { Position } from '../../shared/protocol/position.ts'
import type { Eventually } from '../foundation/base/eventually.ts'
import type { PendingNames } from '../fleet/broker/broker.ts'
import type { HistoryRule } from '../foundation/config/history-rules.ts'
import type { ErrorLine } from '../core/resp/reply-writer.ts'
import type { HistoryLog } from './log.ts'
import type { Outage } from './outage.ts'
import type { RangeQuery } from './range.ts'
import type { HistoryRules } from './rules.ts'
import type { Recorded } from './tail.ts'
import type { SharedHistory } from './upstream/members.ts'

/** Where XSUBSCRIBE starts: after a position, or with the last so many messages. */
export type Start = Position | { readonly last: number }

export const UNAVAILABLE = 'TRYAGAIN history is not available'

/** Beyond every real position. */
export const NEWEST: Position = { epoch: Infinity, number: Infinity }

/** The messages that a follower replays. */
export interface FollowExtent {
  readonly start: Start
  readonly isLatest: boolean
  /** See `Bookmark.forgiven`. */
  readonly forgiven?: number
}

/** The part of a channel that a command reads. */
export type Extent = FollowExtent | RangeQuery

/** What a command needs in the log. */
export interface Need {
  readonly channels: readonly string[]
  /** One for each channel. Without them, a gateway loads every kept message. */
  readonly extents?: readonly Extent[]
  /** The head has to reach this position, or be confirmed as the newest that exists. */
  readonly upTo: Position
}

/** The numbers of the messages that XDEL has removed from a channel, or `all` for XTRIM. */
export type Removal = ReadonlySet<number> | 'all'

/** One step of XSCAN. The cursor is `0` at the end. */
export interface ChannelPage {
  readonly cursor: string
  readonly channels: readonly string[]
}

/** Receives recorded messages in the order of their numbers. */
export interface StoreListener {
  /** Called before the message is in the log and before the head moves. @returns The number of followers of the channel. */
  recorded(channel: string, message: Recorded): number
  /** The same for a message that is too large to keep. */
  skipped(channel: string, position: Position): void
  /** Called after messages were removed from the log on request. */
  removed(channel: string, removal: Removal): void
  /** Messages stop for now. Called before the head changes. */
  interrupted(): void
  /** Messages are being published but not recorded, possibly for long. Called once for each pause. */
  paused(): void
  /** The log is complete again, possibly in another epoch or under other rules. */
  resumed(): void
  /** The messages that the followers of a channel still have to replay. Live followers have none. */
  unsent(channel: string): Iterable<FollowExtent>
}

/** The part of a store that decides whether it has issued a position. */
export type Numbering = Pick<HistoryStore, 'head' | 'log'>

/** Numbers and keeps the messages of channels that have a rule. Channels are byte strings. */
export interface HistoryStore {
  readonly rules: HistoryRules
  /** Holds every followed channel from its followers' positions up to {@link head}, while the store is available. */
  readonly log: HistoryLog
  readonly head: Position
  readonly isAvailable: boolean
  /** Sentences for `/readyz`. */
  readonly problems: readonly string[]
  /** Of a gateway: its history has worked, so its problems are a pause. */
  readonly hasStarted?: boolean
  /** Of a gateway: its followers would not get a message that is published now. */
  readonly isInterrupted?: boolean
  /** Of a gateway: the upstream takes no writes, or no gateway records. */
  readonly isBlocked?: boolean
  /** The last one. Gateways share it, because a publish can go through any of them. */
  outage?: Outage | undefined
  /** Undefined on a standalone server. */
  readonly shared: SharedHistory | undefined
  /** Messages that this server has recorded. */
  readonly recordedCount: number
  /** Messages for followers that came from the upstream. */
  readonly receivedCount: number
  start(): void
  stop(): Promise<void>
  listen(listener: StoreListener): void
  /**
   * Makes sure that the log can answer a command.
   *
   * @param done Called once if the command has to wait, with an error line if it waited in vain. The log is ready during that call.
   * @returns Undefined if the log is ready; an error line if it cannot be.
   */
  want(
    need: Need,
    done: (failure: ErrorLine | undefined) => void,
  ): PendingNames | ErrorLine | undefined
  /** Reports whether a read of a channel would add a subscription at the upstream. */
  wouldSubscribe(channel: string): boolean
  /** Keeps channels current in the log although they have no follower. @returns A function that ends this. */
  retain(channels: readonly string[]): () => void
  /** XTRIM. It succeeds once no gateway serves the messages. @returns The number of messages removed. */
  trim(channel: string, rule: HistoryRule): Eventually<number | ErrorLine>
  /** The same for XDEL. As in XRANGE, a position of the current epoch also names an older message with its number. */
  delete(
    channel: string,
    positions: readonly Position[],
    rule: HistoryRule,
  ): Eventually<number | ErrorLine>
  /** XSCAN: examines about `count` channels. An iteration covers the messages that were published before it began. */
  scan(cursor: string, count: number): Eventually<ChannelPage | ErrorLine>
}
