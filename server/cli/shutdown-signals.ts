import type { Logger } from '../base/log.ts'
import type { Core } from '../core.ts'

/**
 * Returns the handler of SIGTERM and SIGINT. The first signal drains or calls `end`, the second calls `end`, and the third exits the
 * process. The second must not skip the save, because npx and the terminal both deliver one Ctrl-C.
 */
export function shutdownHandler(
  log: Logger,
  { admission, drain }: Core,
  end: () => void,
): (signal: NodeJS.Signals) => void {
  let count = 0
  return (signal) => {
    if (++count > 2) process.exit(0)
    log.info({ signal }, 'received shutdown signal')
    // SIGTERM drains even without clients, because a load balancer may be about to send one. Ctrl-C does not.
    const isWorthIt = count === 1 && drain.isWanted() && (signal === 'SIGTERM' || drain.anyClient)
    if (isWorthIt && !drain.isDraining && !admission.closing) drain.begin()
    else end()
  }
}
