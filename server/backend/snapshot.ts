import { BackendError, badArgument } from '../../shared/operations/error.ts'
import type { CallOptions, OperationMethods } from '../../shared/operations/methods.ts'
import { unknownPosition, type Snapshot } from '../../shared/protocol/snapshot.ts'
import { wallMs } from '../../shared/base/clock.ts'

/** A page is waiting, and can render without a position. */
export const SNAPSHOT_TIMEOUT_MS = 1000

/** Takes a channel's position and then loads its state, so that no message falls between the two. It also works during an outage. */
export type SnapshotMethod = <Value>(
  channel: string,
  load: () => Value | PromiseLike<Value>,
  options?: CallOptions,
) => Promise<Snapshot<Value>>

/** Builds `snapshot`. @param log Receives the error of an outage. */
export function snapshotMethod(
  position: OperationMethods['position'],
  log: (error: BackendError) => void,
): SnapshotMethod {
  return async (channel, load, options) => {
    if (typeof load !== 'function')
      throw badArgument('load', 'must be a function, so that it runs after the position is taken')
    const from = await position(channel, { timeoutMs: SNAPSHOT_TIMEOUT_MS, ...options }).catch(
      (error: unknown) => {
        if (!(error instanceof BackendError && error.retry)) throw error
        log(error)
        return unknownPosition(wallMs())
      },
    )
    return { from, initial: await load() }
  }
}
