// An application that begins to set `dir` or `token-log-file` already has state in the default place. Its revocations are copied, not moved:
// they may also be those of another server in this working folder, or be needed after a rollback.

import { copyFileSync, existsSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { systemClock } from '../../../foundation/base/clock.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import { savesHistory } from '../../../foundation/config/files.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import { TOKENS } from '../../../foundation/config/tables/tokens.ts'
import { SNAPSHOT_NAME } from '../../../history/snapshot/snapshot-file.ts'
import { createFolder } from '../../../foundation/storage/files.ts'
import { beginningAt } from '../../../access/token/revoke/beginning.ts'
import { forgetSecret } from '../generated-secret.ts'
import { auditFilesOf } from './folders.ts'
import { mergeTokenLogs } from './revocations.ts'

/**
 * Gives a place without a token log the state of the first of some folders that has one.
 *
 * @throws RespcastError `ERR_DATA_DIR`
 */
export function takeOverState(config: Settings, folders: readonly string[], log: Logger): void {
  const tokenLog = config.path('token-log-file')
  const logIn = (folder: string): string => join(folder, TOKENS['token-log-file'].default)
  const from = folders.find((folder) => existsSync(logIn(folder)))
  if (from === undefined || tokenLog === '' || existsSync(tokenLog)) return
  try {
    for (const path of [tokenLog, config.inDir(SNAPSHOT_NAME)]) createFolder(dirname(path))
    const audits = auditFilesOf(join(from, TOKENS['token-audit-file'].default))
    for (const [at, path] of auditFilesOf(config.path('token-audit-file')).entries())
      copyIfNew(audits[at] as string, path)
    // Two servers must not continue from one snapshot.
    const snapshot = join(from, SNAPSHOT_NAME)
    if (savesHistory(config) && copyIfNew(snapshot, config.inDir(SNAPSHOT_NAME))) rmSync(snapshot)
    // This place may have lost a newer log, so the copy vouches for no earlier token.
    forgetSecret(tokenLog)
    const beginning = beginningAt(systemClock.wallMs())
    // Last, so that a start after a failure tries again.
    mergeTokenLogs({ tokenLog: logIn(from), audit: [] }, { tokenLog, audit: [] }, [beginning])
  } catch (cause) {
    const text = `dir: cannot take over the state of ${from}: ${(cause as Error).message}`
    throw new RespcastError('ERR_DATA_DIR', text, { cause, directives: ['dir'] })
  }
  log.info({ from, tokenLog }, 'took over the state of the default folder')
}

function copyIfNew(from: string, to: string): boolean {
  if (!existsSync(from) || existsSync(to)) return false
  copyFileSync(from, to)
  return true
}
