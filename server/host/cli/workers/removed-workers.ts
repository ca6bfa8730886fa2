import { existsSync } from 'node:fs'
import type { Logger } from '../../../foundation/base/log.ts'
import { workerPath } from '../../../foundation/storage/worker-path.ts'
import { countRevocations } from '../../../access/token/revoke/stored.ts'

/**
 * Warns about revocations that only a removed worker has, because it stopped before the upstream received them.
 *
 * @param tokenLog The path of `token-log-file`.
 */
export function warnAboutRemovedWorkers(
  tokenLog: string,
  count: number,
  nowMs: number,
  log: Logger,
): void {
  for (let index = count; ; index++) {
    const path = workerPath(tokenLog, index)
    if (!existsSync(path)) return
    try {
      const revocations = countRevocations(path, nowMs, tokenLog)
      if (revocations === 0) continue
      log.warn(
        { path, revocations },
        `a removed worker has revocations that worker 0 lacks: start once with workers ${index + 1} to apply them, or delete the file`,
      )
    } catch (error) {
      log.warn({ path, reason: String(error) }, 'cannot check the token log of a removed worker')
    }
  }
}
