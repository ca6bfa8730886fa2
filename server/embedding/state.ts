import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { systemClock } from '../base/clock.ts'
import { RespcastError } from '../base/errors.ts'
import type { Logger } from '../base/log.ts'
import { statOf } from '../config/files.ts'
import { issuersOf } from '../config/issuers.ts'
import type { Settings } from '../config/settings.ts'
import { SNAPSHOT_NAME } from '../history/snapshot/snapshot-file.ts'
import { LOCK_NAME } from '../storage/directory-lock.ts'
import { DirectoryLocks, type StateFiles } from '../storage/directory-locks.ts'
import { workerPath } from '../storage/worker-path.ts'
import { countRevocations } from '../token/revoke/stored.ts'
import { mergeFolders } from './compat/merge/folders.ts'

/** Watchers skip dot folders, and an install would empty `node_modules`. The development profile locks `.respcast` itself. */
const HIDDEN = '.respcast/embedded'

const STATE_FILES = ['token-log-file', 'token-audit-file'] as const

/** The folders of one application. Each process has a numbered slot, as a worker has. */
interface Layout {
  pathOf(path: string, slot: number): string
  create(folder: string, slot: number): void
}

/** State that stays in memory. */
export function noStateFiles(log: Logger): StateFiles {
  return { locks: new DirectoryLocks(systemClock, log), statePath: () => '' }
}

/**
 * Chooses the folder of an embedded server's state. A gateway locks a free slot; the caller releases it if no server takes it over.
 *
 * @throws RespcastError `ERR_DATA_DIR`, `ERR_DIR_IN_USE`
 */
export async function claimStateFiles(config: Settings, log: Logger): Promise<StateFiles> {
  const group = groupOf(config)
  const layout = await layoutOf(config, group !== '', log)
  const stateOf = (slot: number): StateFiles => ({
    locks: new DirectoryLocks(systemClock, log, {
      group,
      create: (folder) => layout.create(folder, slot),
    }),
    statePath: (path) => path && layout.pathOf(path, slot),
  })
  if (issuersOf(config).length === 0) return stateOf(0)
  const logs: string[] = []
  const logOf = (slot: number): string => stateOf(slot).statePath(config.path('token-log-file'))
  while (existsSync(logOf(logs.length))) logs.push(logOf(logs.length))
  if (group === '') {
    warnOfOtherSlots(logs, log)
    return stateOf(0)
  }
  // Newest first: if the upstream has lost its data, a slot that was idle lacks the latest revocations.
  const times = logs.map((path) => statOf(path)?.mtimeMs ?? 0)
  const used = [...times.keys()].sort((a, b) => (times[b] ?? 0) - (times[a] ?? 0))
  for (let at = 0; ; at++) {
    const state = stateOf(used[at] ?? at)
    if (await takeIfFree(state, config)) return state
  }
}

async function takeIfFree({ locks, statePath }: StateFiles, config: Settings): Promise<boolean> {
  const needed = locks.of(STATE_FILES.map((name) => statePath(config.path(name))))
  try {
    for (const lock of needed) if (!(await lock.takeIfFree())) return false
    return true
  } finally {
    if (!needed.every((lock) => lock.isHeld)) locks.release()
  }
}

/** Processes swap slots across restarts, so they must be of one fleet. Empty for a server whose revocations are its own. */
function groupOf(config: Settings): string {
  const upstream = config.text('upstream')
  if (upstream === '' || !config.boolean('upstream-control')) return ''
  // The lock file is public, so credentials stay out of the hash.
  const fleet = `${upstream.replace(/\/\/.*@/s, '//')} ${config.text('upstream-namespace')}`
  return createHash('sha256').update(fleet).digest('hex')
}

async function layoutOf(config: Settings, isShared: boolean, log: Logger): Promise<Layout> {
  const isSet = (name: 'dir' | (typeof STATE_FILES)[number]): boolean =>
    config.source(name).kind !== 'default' && config.text(name) !== ''
  if (isSet('dir') || isSet('token-log-file'))
    return { pathOf: workerPath, create: (folder, slot) => slot > 0 && createFolder(folder) }
  // `dir` itself stays, because relative paths of secrets start there.
  const hidden = config.inDir(HIDDEN)
  const namedAudit = isSet('token-audit-file') ? config.path('token-audit-file') : undefined
  const isInPlace =
    hasWorkingState(config, namedAudit) &&
    (isShared || (await reunite(config, hidden, namedAudit, log)))
  return {
    pathOf(path, slot) {
      const stays = path === namedAudit || (isInPlace && slot === 0)
      return workerPath(stays ? path : join(hidden, basename(path)), slot)
    },
    create(folder, slot) {
      if (isInPlace && slot === 0) return
      for (const each of [hidden, folder]) createFolder(each)
      const ignore = join(hidden, '.gitignore')
      if (!existsSync(ignore)) writeFileSync(ignore, '*\n')
    },
  }
}

function createFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
}

/** Releases up to 0.3.0 keep their state in the working folder. After a rollback, both folders have some. */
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

/** For an application that has given up its upstream. */
function warnOfOtherSlots([own, ...others]: readonly string[], log: Logger): void {
  for (const path of others) {
    try {
      const revocations = countRevocations(path, systemClock.wallMs(), own)
      if (revocations === 0) continue
      log.warn(
        { path, revocations },
        'the token log of another process has revocations that this one lacks: repeat them, and delete the file',
      )
    } catch (error) {
      log.warn({ path, reason: String(error) }, 'cannot check the token log of another process')
    }
  }
}
