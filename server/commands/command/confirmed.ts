import type { PendingNames } from '../../fleet/broker/broker.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import type { CommandContext, Completion } from './context.ts'
import { Deferred, type Later } from './deferred.ts'

/** Asks the broker or the history for names: see `Broker.want`. */
type Want = (done: (failure: ErrorLine | undefined) => void) => PendingNames | ErrorLine | undefined

/** Runs the rest of a command at once, or within the event that confirms its names, so that the next message is received. */
export function whenConfirmed(
  context: CommandContext,
  want: Want,
  run: Completion,
): void | Later<Completion> {
  const { client } = context
  const completion = new Deferred<Completion>()
  const pending = want((failure) => {
    client.pendingNames = undefined
    completion.settle(failure === undefined ? run : ({ reply }) => reply.error(failure))
  })
  if (pending === undefined) return run(context)
  if (typeof pending === 'string') return context.reply.error(pending)
  client.pendingNames = pending
  return completion
}
