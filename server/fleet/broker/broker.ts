import type { Audience, Message, Registry } from '../../core/pubsub/registry.ts'
import type { HeldSpace, Space, Subscriber } from '../../core/pubsub/subscriber.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import type { PublishAnswer } from './answer.ts'
import { MemoryIds } from './once/memory-ids.ts'
import type { Once } from './once/once.ts'

export type { PublishAnswer }

/** The answer to a publish that the upstream's ACL denies. */
export const PUBLISH_DENIED =
  'ERR the upstream does not allow this gateway to publish to this channel'

/** Subscriptions that the upstream has not confirmed yet. */
export interface PendingNames {
  /** Stops waiting for them, because the client is gone. */
  cancel(): void
}

/** Messages that may have been lost on the way to the subscribers of this gateway. */
export interface Gap {
  /** Unix milliseconds: when the link to the upstream was last known to work, and when it worked again. */
  readonly fromMs: number
  readonly toMs: number
  /** The subscribers that held an affected subscription when the gap began. */
  readonly holders: Iterable<Subscriber>
  /** The affected channel or pattern (byte string); undefined for all of their subscriptions. */
  readonly name: string | undefined
}

/** A gap that is not over yet. */
export type Interruption = Pick<Gap, 'holders' | 'name'>

/**
 * The one path of every message and subscription. A subclass decides how a published message gets to {@link deliver}: directly, or through
 * an upstream that orders it for all gateways. The defaults are those of a broker that never has to wait.
 *
 * Callbacks run synchronously in the order of the upstream's stream, so a subscription made in one receives the very next message.
 */
export abstract class Broker {
  /** The ids of {@link publishOnce}, unless an upstream keeps them. */
  readonly memoryIds = new MemoryIds()
  /** See {@link record}. */
  protected recorder: ((message: Message) => number) | undefined
  readonly #registry: Registry

  constructor(registry: Registry) {
    this.#registry = registry
  }

  /**
   * @param message Its payload is only valid during the call.
   * @param done Called once, after this call, if no answer is returned.
   */
  abstract publish(
    message: Message,
    done: (answer: PublishAnswer) => void,
  ): PublishAnswer | undefined

  /** Publishes to a global channel, unless that was done under the same id. Otherwise as {@link publish}. */
  publishOnce(
    message: Message,
    once: Once,
    done: (answer: PublishAnswer) => void,
  ): PublishAnswer | undefined {
    return this.memoryIds.once(once, (later) => this.publish(message, later), done)
  }

  /** Every server that a client may reconnect to knows the ids of {@link publishOnce}. */
  get sharesIds(): boolean {
    return true
  }

  /** Removes some expired ids from the upstream. @returns 1 if work is left, or else 0. */
  sweepSharedIds(): Promise<number> {
    return Promise.resolve(0)
  }

  /**
   * Publishes the messages of a transaction with nothing between them. A broker that answers {@link publish} later needs this, because EXEC
   * cannot wait: the dispatcher then publishes a transaction's messages before it runs.
   */
  publishAll?(
    messages: readonly Message[],
    done: (answers: readonly PublishAnswer[]) => void,
  ): readonly PublishAnswer[] | undefined

  /** Hands a message to the local subscribers, or to the part of them that `audience` selects. @returns The number of deliveries. */
  deliver(message: Message, audience?: Audience): number {
    return this.#registry.deliver(message, audience)
  }

  /**
   * Makes sure that messages for these names reach this server. Call it before {@link subscribe}.
   *
   * @param _done Called once if the names are pending, with an error line if they could not be had. Names that are not subscribed to by the
   *   end of that call are given up.
   * @param _raised Called if they exceed `upstream-max-channels`. Returns the limit for this subscriber.
   * @returns Undefined if they can be subscribed to at once; an error line if they cannot be had.
   */
  want(
    _space: Space,
    _names: readonly string[],
    _done: (failure: ErrorLine | undefined) => void,
    _raised?: (limit: number) => number,
  ): PendingNames | ErrorLine | undefined {
    return undefined
  }

  /** @param owner The user whose permissions allowed it. @returns False if the subscription already existed. */
  subscribe(space: Space, subscriber: Subscriber, name: string, owner: string): boolean {
    return this.#registry.subscribe(space, subscriber, name, owner)
  }

  /** @returns False if there was no such subscription. */
  unsubscribe(space: HeldSpace, subscriber: Subscriber, name: string): boolean {
    return this.#registry.unsubscribe(space, subscriber, name)
  }

  /**
   * Passes each message that a standalone server publishes to its history.
   *
   * @param recorder Returns the number of followers, which count as receivers.
   */
  record(recorder: (message: Message) => number): void {
    this.recorder = recorder
  }

  /** Adds a listener for gaps. Each is reported once it is over. */
  onGap(_listener: (gap: Gap) => void): void {}

  /** Each is the same object for as long as it lasts. */
  get interruptions(): Iterable<Interruption> {
    return []
  }

  /** The error line for a name (byte string) that clients may not use; undefined for all others. */
  reservedError(_space: Space, _name: string): ErrorLine | undefined {
    return undefined
  }

  /** Backpressure: publishers must wait for {@link whenRoom}. */
  get isFull(): boolean {
    return false
  }

  /** Calls back once, when {@link isFull} is false. */
  whenRoom(callback: () => void): void {
    callback()
  }

  /** Returns at once: an unreachable upstream does not keep a gateway from starting. */
  start(): void {}

  /** Publishes that are still in flight are answered as unknown. */
  stop(): Promise<void> {
    return Promise.resolve()
  }
}
