import type { Client } from '../../access/client/client.ts'
import type { Space } from '../../core/pubsub/subscriber.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import type { Request } from '../../core/resp/request.ts'
import { NOT_PUBLISHED } from '../../fleet/broker/answer.ts'
import type { Broker, PublishAnswer } from '../../fleet/broker/broker.ts'

/** Spaces that EXEC subscribes in: SSUBSCRIBE is refused there. */
export const SPACES = ['channel', 'pattern'] as const

const NOT_CONFIRMED = 'TRYAGAIN the upstream does not confirm the subscription'

/** What the upstream has answered before a transaction runs. */
export class PreparedTransaction {
  /** The answers to its publishing commands; one that was not allowed has none. */
  readonly answers = new Map<Request, PublishAnswer>()
  /** Its subscribing commands whose names were asked for, with the error line of those that failed. */
  readonly wanted = new Map<Request, ErrorLine | undefined>()
  readonly #early: Readonly<Record<Space, Set<string>>> = {
    channel: new Set(),
    pattern: new Set(),
    shard: new Set(),
  }

  answerTo(request: Request): PublishAnswer {
    return this.answers.get(request) ?? NOT_PUBLISHED
  }

  /** The error line of a subscribing command; undefined if its names can be subscribed to. */
  failureOf(request: Request): ErrorLine | undefined {
    return this.wanted.has(request) ? this.wanted.get(request) : NOT_CONFIRMED
  }

  /** Number of early subscriptions, see {@link isEarly}. */
  get earlyCount(): number {
    return this.#early.channel.size + this.#early.pattern.size
  }

  /**
   * Reports whether a subscription was made for a command that has not run yet. It receives messages, since those of the same
   * transaction may be among them, and counts for nothing else.
   */
  isEarly(space: Space, name: string): boolean {
    return this.#early[space].has(name)
  }

  addEarly(space: Space, name: string): void {
    this.#early[space].add(name)
  }

  /** The command of an early subscription has run. */
  confirmed(space: Space, name: string): void {
    this.#early[space].delete(name)
  }

  /** Ends the early subscriptions whose command has not confirmed them, and drops what they received. */
  endEarly(client: Client, { broker }: { readonly broker: Broker }): void {
    if (this.earlyCount === 0) return
    const { channel, pattern } = this.#early
    for (const space of SPACES) {
      for (const name of this.#early[space]) broker.unsubscribe(space, client, name)
    }
    client.output.dropQueued((kind, name) => {
      if (kind === 'pmessage') return pattern.has(name)
      return kind === 'message' && channel.has(name)
    })
  }
}
