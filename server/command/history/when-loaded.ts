import type { Need } from '../../history/store.ts'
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
