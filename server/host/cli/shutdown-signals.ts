import type { Logger } from '../../foundation/base/log.ts'
import type { Core } from '../core.ts'
import type { RespcastServer } from '../server.ts'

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

/** Stops a server, or gives up after `stop-timeout`. The process has to exit afterwards. */
export function stopInTime(respcast: RespcastServer): Promise<void> {
  const { clock, config, locks, log, snapshot } = respcast.core
  const seconds = config.integer('stop-timeout')
  if (seconds === 0) return respcast.stop()
  return new Promise((resolve, reject) => {
    const timer = clock.after(seconds * 1000, () => {
      log.warn(
        { seconds },
        'stop-timeout: exiting without waiting for slow clients, hooks or the upstream',
      )
      snapshot.save()
      locks.release()
      resolve()
    })
    respcast
      .stop()
      .finally(() => timer.cancel())
      .then(resolve, reject)
  })
}
