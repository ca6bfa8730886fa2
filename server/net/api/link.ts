import type { Link } from '../../../shared/operations/operation.ts'
import type { CommandArgument } from '../../../shared/protocol/resp/command.ts'
import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { isTemporaryError } from '../../../shared/protocol/temporary-error.ts'
import { fromByteString } from '../../foundation/base/byte-string.ts'
import { visitAll, type Scheduler, type TimeSlice } from '../../foundation/base/scheduler.ts'
import { NOT_PUBLISHED } from '../../fleet/broker/answer.ts'
import { PublishRequest } from '../../commands/command/pubsub/publish-request.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { channelVariableOf } from '../../foundation/config/starter/platform.ts'
import { ArgumentList } from '../../core/resp/request.ts'
import { NOT_RUN, type Caller } from '../transport/caller.ts'

/** The commands of a batch that run without a pause. Each may deliver to thousands. */
const COMMANDS_PER_STEP = 16

/** A command with more words takes milliseconds. It waits in a queue, so that those of many callers do not add up to one stall. */
const MAX_DIRECT_WORDS = 256

const NOT_SENT: RespValue = { type: 'error', message: NOT_PUBLISHED }

type Command = readonly CommandArgument[]

/** Runs the commands of one operation through the dispatcher. A long operation is time-sliced between its commands. */
export class CallerLink implements Link {
  readonly defaultId: string | undefined
  readonly forEach: Link['forEach'] = (items, visit) => visitAll(this.#scheduler, items, visit)
  spill: Link['spill']
  hasUpstream: Link['hasUpstream']
  readonly #caller: Caller
  readonly #scheduler: Scheduler
  readonly #settings: Settings | undefined
  #slice: TimeSlice | undefined
  #unanswered = 0
  #queued = 0

  constructor(caller: Caller, scheduler: Scheduler, defaultId?: string, settings?: Settings) {
    this.#settings = settings
    this.#caller = caller
    this.#scheduler = scheduler
    this.defaultId = defaultId
  }

  get user(): string {
    return fromByteString(this.#caller.client.identity.user.name)
  }

  get channelVariable(): string | undefined {
    return this.#settings && channelVariableOf(this.#settings, this.user)
  }

  get maxTokenBytes(): number | undefined {
    return this.#settings?.memory('jwt-max-token-size')
  }

  async send(command: readonly CommandArgument[]): Promise<RespValue> {
    this.#unanswered++
    const reply = await this.#start(command)
    // Yielding after the reply keeps a batch in order.
    if (--this.#unanswered === 0 && this.#slice?.isOver) await this.#slice.next()
    this.#slice ??= this.#scheduler.timeSlice()
    return replyTo(command, reply)
  }

  /** All batches share one queue, so they keep their order, and other operations pass them. */
  async sendAll(commands: readonly Command[]): Promise<RespValue[]> {
    const steps: Promise<RespValue[]>[] = []
    // After an outage has failed one step, a later one would overtake its retry.
    let isFailing = false
    const run = async (at: number): Promise<RespValue[]> => {
      const step = commands.slice(at, at + COMMANDS_PER_STEP)
      if (isFailing) return step.map(() => NOT_SENT)
      const requests = step.map((command, index) =>
        partOf(command, at + index < commands.length - 1),
      )
      const replies = await this.#caller.sendAll(requests)
      isFailing ||= replies.every((reply) => isError(reply) && isTemporaryError(reply.message))
      return replies
    }
    for (let at = 0; at < commands.length; at += COMMANDS_PER_STEP) {
      steps.push(
        new Promise((resolve) => this.#scheduler.runOrEnqueue('batches', () => resolve(run(at)))),
      )
    }
    return (await Promise.all(steps))
      .flat()
      .map((reply, at) => replyTo(commands[at] as Command, reply))
  }

  #start(command: Command): Promise<RespValue> {
    const request = requestOf(command)
    if (this.#queued === 0 && command.length <= MAX_DIRECT_WORDS) return this.#caller.send(request)
    this.#queued++
    return new Promise((resolve) => {
      const run = (): void => {
        this.#queued--
        resolve(this.#caller.send(request))
      }
      // Twice, because the first task runs in the iteration that has validated all these words.
      this.#scheduler.enqueue('commands', () => this.#scheduler.enqueue('commands', run))
    })
  }
}

function requestOf(command: Command): ArgumentList {
  return new ArgumentList(command.map((word) => Buffer.from(word)))
}

function partOf(command: Command, hasMore: boolean): PublishRequest {
  const request = new PublishRequest(command.map((word) => Buffer.from(word)))
  request.hasMore = hasMore
  return request
}

function replyTo([name]: Command, reply: RespValue): RespValue {
  return reply === NOT_RUN && name === 'PUBLISH' ? NOT_SENT : reply
}
