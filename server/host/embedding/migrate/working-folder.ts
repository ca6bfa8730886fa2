// Opens the state that releases up to 0.3.0 stored in the working folder. After a rollback to one of them, both folders have some.

import { existsSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { systemClock } from '../../../foundation/base/clock.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import { SNAPSHOT_NAME } from '../../../history/snapshot/snapshot-file.ts'
import { LOCK_NAME } from '../../../foundation/storage/directory-lock.ts'
import { countRevocations } from '../../../access/token/revoke/stored.ts'
import { mergeFolders } from './folders.ts'

/**
 * Reports whether the state stays in the working folder. A server that is not part of a fleet first merges both folders.
 *
 * @throws RespcastError If revocations would be lost.
 */
export async function staysInWorkingFolder(
  config: Settings,
  {
    hidden,
    namedAudit,
    isShared,
  }: { hidden: string; namedAudit: string | undefined; isShared: boolean },
  log: Logger,
): Promise<boolean> {
  return (
    hasWorkingState(config, namedAudit) && (isShared || reunite(config, hidden, namedAudit, log))
  )
}

function hasWorkingState(config: Settings, namedAudit: string | undefined): boolean {
  const tokenLog = config.path('token-log-file')
  const hasState = [tokenLog, config.inDir(SNAPSHOT_NAME)].some(existsSync)
  // An audit log that the user has named, and its lock, may be there in either layout.
  const hasTraces =
    !namedAudit && (existsSync(config.path('token-audit-file')) || hasLock(config.path('dir')))
  return hasState || hasTraces
}

/**
 * Merges the state of both folders. It goes to the working folder, where a further rollback finds it, unless only the hidden one has revocations.
 *
 * @returns True for the working folder.
 */
async function reunite(
  config: Settings,
  hidden: string,
  namedAudit: string | undefined,
  log: Logger,
): Promise<boolean> {
  if (!existsSync(hidden)) return true
  const [working, tokenLog] = [config.path('dir'), config.path('token-log-file')]
  const hasRevocations = (folder: string): boolean =>
    countRevocations(tokenLog && join(folder, basename(tokenLog)), systemClock.wallMs()) > 0
  const inHidden = hasRevocations(hidden)
  const isInPlace = !inHidden || hasRevocations(working)
  const [from, into] = isInPlace ? [hidden, working] : [working, hidden]
  const audit = { auditLog: config.path('token-audit-file'), sharesAudit: namedAudit !== undefined }
  try {
    const facts = await mergeFolders({ from, into, tokenLog, ...audit }, log)
    if (facts)
      log.warn({ from, into, ...facts }, 'merged the state that a rollback left in two folders')
  } catch (cause) {
    const text = `dir: cannot merge the state of ${from} into ${into}: ${(cause as Error).message}`
    if (inHidden && isInPlace)
      throw new RespcastError(cause instanceof RespcastError ? cause.code : 'ERR_DATA_DIR', text, {
        cause,
      })
    // No revocation is at stake, and the next start tries again.
    log.warn({}, text)
  }
  return isInPlace
}

function hasLock(folder: string): boolean {
  try {
    return readdirSync(folder).some((name) => name.startsWith(LOCK_NAME))
  } catch {
    // No server can have locked a folder that it cannot list.
    return false
  }
}
