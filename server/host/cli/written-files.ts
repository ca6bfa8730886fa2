import { accessSync, constants, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { systemClock } from '../../foundation/base/clock.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { openLog, type Logger, type OpenLog } from '../../foundation/base/log.ts'
import {
  configuredFiles,
  savesHistory,
  statOf,
  type ConfiguredFile,
} from '../../foundation/config/files.ts'
import { issuersOf } from '../../foundation/config/issuers.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { workerCount } from '../../foundation/config/workers.ts'

/**
 * Checks that the server could write its files, and writes nothing.
 *
 * @param createsDir A start would create a missing `dir`, as the development profile does.
 * @throws RespcastError Names the directive.
 */
export function checkWrittenFiles(settings: Settings, createsDir = false): void {
  if (hasNoPlaceForState(settings)) {
    throw new RespcastError(
      'ERR_CONFIG',
      '--platform: REDIS_URL is empty or not set, so a deploy would forget bans and history. ' +
        'Set REDIS_URL (REDIS_HOST is not read), or RESPCAST_CONF_DIR for one instance with a persistent disk.',
      { directives: ['upstream', 'dir'] },
    )
  }
  const dir = settings.path('dir')
  const isDirPending = createsDir && statOf(dir) === undefined
  const keepsState = issuersOf(settings).length > 0 || workerCount(settings) > 1
  for (const file of configuredFiles(settings)) {
    const { kind, directive, path } = file
    if (kind === 'input' || kind === 'directory' || (kind === 'state' && !keepsState)) continue
    const isInDir = dirname(path) === dir
    const code = isDirPending && isInDir ? folderError(dirname(dir)) : fileError(file)
    if (code === undefined) continue
    if (kind !== 'state') throw unwritable(directive, path, code)
    throw new RespcastError(
      'ERR_DATA_DIR',
      `${directive} ${path}: cannot be written (${code}), so revocations cannot be persisted. ` +
        `Set ${isInDir && !statOf(path) ? 'dir' : directive} to a path that this user can write to.`,
      { directives: [directive, 'dir'] },
    )
  }
  const code = savesHistory(settings) ? folderError(isDirPending ? dirname(dir) : dir) : undefined
  if (code === undefined) return
  throw new RespcastError(
    'ERR_DATA_DIR',
    `history-save: ${dir} cannot be written (${code}). Set dir to a directory that this user can write to.`,
    { directives: ['history-save', 'dir'] },
  )
}

/** `--platform` empties `token-log-file` unless the user has chosen a place for it. */
function hasNoPlaceForState(settings: Settings): boolean {
  return settings.text('upstream') === '' && settings.source('token-log-file').kind === 'platform'
}

/** Opens the log of `logfile`. @throws RespcastError Names the directive. */
export function openConfiguredLog(settings: Settings): OpenLog {
  const path = settings.path('logfile')
  try {
    return openLog(settings.choice('loglevel'), path, systemClock)
  } catch (error) {
    throw unwritable('logfile', path, codeOf(error))
  }
}

/** Writes `pidfile`, if it is set. @returns A function that removes it. @throws RespcastError Names the directive. */
export function writePidFile(settings: Settings, log: Logger): () => void {
  const path = settings.path('pidfile')
  if (path === '') return () => {}
  try {
    writeFileSync(path, `${process.pid}\n`)
  } catch (error) {
    throw unwritable('pidfile', path, codeOf(error))
  }
  return () => {
    try {
      rmSync(path, { force: true })
    } catch (error) {
      log.warn({ path, code: codeOf(error) }, 'cannot remove pidfile')
    }
  }
}

/** The error code for writing to a path; undefined if it is writable. */
export function writeError(path: string): string | undefined {
  try {
    accessSync(path, constants.W_OK)
    return undefined
  } catch (error) {
    return codeOf(error)
  }
}

function fileError({ kind, path }: ConfiguredFile): string | undefined {
  const stats = statOf(path)
  if (stats?.isDirectory()) return 'EISDIR'
  if (stats && kind === 'output') return writeError(path)
  return folderError(dirname(path))
}

/** The final `.` makes the call fail unless the path is a directory that can be entered. */
function folderError(folder: string): string | undefined {
  return writeError(`${folder}/.`)
}

function unwritable(directive: string, path: string, code: string): RespcastError {
  return new RespcastError(
    'ERR_CONFIG',
    `${directive} ${path}: cannot be written (${code}). Name a file in a directory that exists and that this user can write to.`,
    { directives: [directive] },
  )
}

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? String(error)
}
