import type { Need } from '../../../history/store.ts'
import type { CommandContext, Completion } from '../context.ts'
import { whenConfirmed } from '../confirmed.ts'
import type { Later } from '../deferred.ts'

/** Runs a command once the history has what it needs. */
export function whenLoaded(
  context: CommandContext,
  need: Need,
  run: Completion,
): void | Later<Completion> {
  return whenConfirmed(context, (done) => context.server.history.want(need, done), run)
}

/**
 * The same for a command whose reply holds the messages. The user's other connections may have spent the reply rate during the load,
 * and without a second check all of them would get a large reply at once.
 */
export function whenReadable(
  context: CommandContext,
  need: Need,
  run: Completion,
): void | Later<Completion> {
  const { client, inTransaction } = context
  const paced =
    (next: Completion): Completion =>
    (current) => {
      const earned = inTransaction ? undefined : client.output.requested?.whenEarned()
      client.isHeld = earned !== undefined
      return earned ? earned.then(() => paced(load)) : next(current)
    }
  const load: Completion = (current) => whenLoaded(current, need, paced(run))
  return load(context)
}
