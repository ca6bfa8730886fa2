import type { Client } from '../../access/client/client.ts'
import type { Space } from '../../core/pubsub/subscriber.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import type { PublishAnswer } from '../../fleet/broker/broker.ts'
import type { QueuedCommand, Services } from './context.ts'
import { Deferred } from './deferred.ts'
import { namesError } from './guards/names.ts'
import { denialOf } from './guards/permissions.ts'
import { memoryError } from './guards/upstream-memory.ts'
import { countPublished, messageOf } from './pubsub/publish.ts'
import type { Command } from './table.ts'
import { PreparedTransaction, SPACES } from './prepared.ts'

/**
 * Asks the upstream for what the commands of a transaction need: first for the names that they subscribe to, then for the
 * publishing of their messages. Nothing is asked for that would be refused now.
 *
 * @returns Undefined where no command needs it, or the broker answers at once.
 */
export function prepare(
  client: Client,
  server: Services,
  queue: readonly QueuedCommand[],
): Deferred<PreparedTransaction> | undefined {
  const isNeeded = queue.some(
    ({ command }) => command.publishes || command.channels?.holds !== undefined,
  )
  if (!isNeeded || server.broker.publishAll === undefined) return undefined
  const preparation = new Preparation(client, server, queue)
  preparation.start()
  return preparation.done
}

class Preparation {
  readonly done = new Deferred<PreparedTransaction>()
  readonly #client: Client
  readonly #server: Services
  readonly #queue: readonly QueuedCommand[]
  readonly #prepared = new PreparedTransaction()

  constructor(client: Client, server: Services, queue: readonly QueuedCommand[]) {
    this.#client = client
    this.#server = server
    this.#queue = queue
  }

  start(): void {
    this.#want(0)
  }

  /** Asks for the names of one space after the other. */
  #want(at: number): void {
    const space = SPACES[at]
    if (space === undefined) {
      this.#publish()
      return
    }
    const requests = this.#requests(({ channels }) => channels?.holds === space)
    if (requests.length === 0) {
      this.#want(at + 1)
      return
    }
    const names = new Set<string>()
    for (const { request } of requests) {
      for (let i = 1; i < request.count; i++) names.add(request.text(i))
    }
    const answered = (failure: ErrorLine | undefined): void => {
      this.#client.pendingNames = undefined
      if (this.#client.closed) return
      for (const { request } of requests) this.#prepared.wanted.set(request, failure)
      if (failure === undefined) this.#subscribe(space, requests)
      this.#want(at + 1)
    }
    const pending = this.#server.broker.want(space, [...names], answered, (limit) =>
      this.#server.clients.guests.limitFor(this.#client, limit, space),
    )
    if (pending === undefined || typeof pending === 'string') {
      answered(pending)
      return
    }
    this.#client.pendingNames = {
      cancel: () => {
        pending.cancel()
        this.done.settle(this.#prepared)
      },
    }
  }

  /** Subscribes before the transaction runs, to those names that are still allowed. */
  #subscribe(space: Space, requests: readonly QueuedCommand[]): void {
    const client = this.#client
    const owner = client.identity.user.name
    for (const queued of requests) {
      if (!this.#isAllowed(queued)) continue
      // The names of the commands before it count.
      const error =
        this.#namesError(queued) ??
        memoryError({ client, server: this.#server }, queued.command, queued.request)
      if (error !== undefined) {
        this.#prepared.wanted.set(queued.request, error)
        continue
      }
      for (let i = 1; i < queued.request.count; i++) {
        const name = queued.request.text(i)
        if (this.#server.broker.subscribe(space, client, name, owner)) {
          this.#prepared.addEarly(space, name)
        }
      }
    }
  }

  #publish(): void {
    const client = this.#client
    const requests = this.#requests(({ publishes }) => publishes)
    const messages = requests.map(({ command, request }) =>
      messageOf(client, command.spec.publishes ?? 'channel', request),
    )
    const answered = (answers: readonly PublishAnswer[]): void => {
      for (const [i, { request }] of requests.entries()) {
        const answer = answers[i] as PublishAnswer
        this.#prepared.answers.set(request, answer)
        // The transaction of a client that is gone does not run.
        if (client.closed && typeof answer === 'number') {
          countPublished(client, this.#server, answer, request.length(2))
        }
      }
      this.done.settle(this.#prepared)
    }
    if (messages.length === 0) {
      answered([])
      return
    }
    const answers = this.#server.broker.publishAll?.(messages, answered)
    if (answers) answered(answers)
  }

  /** The queued commands for which `test` holds, and which the dispatcher would run now. */
  #requests(test: (command: Command) => boolean): QueuedCommand[] {
    return this.#queue.filter(
      (queued) =>
        test(queued.command) && this.#isAllowed(queued) && this.#namesError(queued) === undefined,
    )
  }

  #isAllowed({ command, request }: QueuedCommand): boolean {
    return denialOf(this.#client, command, request) === undefined
  }

  #namesError({ command, request }: QueuedCommand): ErrorLine | undefined {
    return namesError({ client: this.#client, server: this.#server }, command, request)
  }
}
