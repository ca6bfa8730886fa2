import type { Link } from '../../shared/operations/operation.ts'
import type { CommandArgument } from '../../shared/resp/command.ts'
import type { RespValue } from '../../shared/resp/types.ts'
import { fromByteString } from '../base/byte-string.ts'
import { visitAll, type Scheduler, type TimeSlice } from '../base/scheduler.ts'
import { NOT_PUBLISHED } from '../broker/answer.ts'
import type { Settings } from '../config/settings.ts'
import { channelVariableOf } from '../config/starter/platform.ts'
import { ArgumentList } from '../resp/request.ts'
import { NOT_RUN, type Caller } from '../transport/caller.ts'

/** Runs the commands of one operation through the dispatcher. A long operation is time-sliced between its commands. */
export class CallerLink implements Link {
  readonly defaultId: string | undefined
  readonly forEach: Link['forEach'] = (items, visit) => visitAll(this.#scheduler, items, visit)
  spill: Link['spill']
  readonly #caller: Caller
  readonly #scheduler: Scheduler
  readonly #settings: Settings | undefined
  #slice: TimeSlice | undefined
  #unanswered = 0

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

  async send(command: readonly CommandArgument[]): Promise<RespValue> {
    this.#unanswered++
    const reply = await this.#caller.send(
      new ArgumentList(command.map((word) => Buffer.from(word))),
    )
    // Yielding after the reply keeps a batch in order.
    if (--this.#unanswered === 0 && this.#slice?.isOver) await this.#slice.next()
    this.#slice ??= this.#scheduler.timeSlice()
    const isUnpublished = reply === NOT_RUN && command[0] === 'PUBLISH'
    return isUnpublished ? { type: 'error', message: NOT_PUBLISHED } : reply
  }
}
