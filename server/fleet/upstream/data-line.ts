import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Message } from '../../core/pubsub/registry.ts'
import type { DataLink, DataLinkUser } from './data-link.ts'
import type { MemoryBudget } from './memory-budget.ts'
import type { Script } from './script.ts'

/** Makes a gateway's publishes visible to those who record them. */
export interface PublishRouting {
  /** In a cluster, routed channels are published at the owner of this key, so that they do not cross the bus to get there. */
  readonly key: string
  isRouted(channel: string): boolean
  /** The message belongs in the history but might not get there, because this gateway is starting or stopping. */
  wouldMiss(message: Message, hasId?: boolean): boolean
  /** A message that has to be published directly before this one, in the same transaction. */
  noteFor(message: Message): Message | undefined
}

/** Access to the upstream for the features that keep data there. */
export interface DataLine {
  /** Opens a connection that follows the owner of a key through failovers and slot migrations. */
  connect(key: string, user: DataLinkUser): DataLink
  /** Runs an occasional script without a connection of its own. @returns Undefined if it failed. */
  run(script: Script, key: string, args: readonly string[]): Promise<RespValue | undefined>
  readonly budget: MemoryBudget
  /** Asks the node that has the data for its memory now, and passes the answer to {@link budget}. */
  readMemory(): Promise<void>
  /** The subscriptions of this gateway, on all of its connections. */
  readonly subscriptionCount: number
  route(routing: PublishRouting): void
  /** Publishes of this gateway are in flight. */
  readonly isPublishing: boolean
}
