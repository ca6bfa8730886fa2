import { createHash } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { systemClock } from '../../../foundation/base/clock.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import { savesHistory, statOf } from '../../../foundation/config/files.ts'
import { issuersOf } from '../../../foundation/config/issuers.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import { SNAPSHOT_NAME } from '../../../history/snapshot/snapshot-file.ts'
import type { DirectoryLock } from '../../../foundation/storage/directory-lock.ts'
import { DirectoryLocks, type StateFiles } from '../../../foundation/storage/directory-locks.ts'
import { createFolder } from '../../../foundation/storage/files.ts'
import { workerPath } from '../../../foundation/storage/worker-path.ts'
import { countRevocations } from '../../../access/token/revoke/stored.ts'
import { takeOverState } from '../migrate/new-folder.ts'
import { staysInWorkingFolder } from '../migrate/working-folder.ts'

/** Watchers skip dot folders, and an install would empty `node_modules`. The development profile locks `.respcast` itself. */
const HIDDEN = '.respcast/embedded'

const STATE_FILES = ['token-log-file', 'token-audit-file'] as const

const SHARING =
  'To run several processes of one application, give them the same upstream. In tests, set the option testing: true.'

const EMPTY_UPSTREAM =
  'upstream is empty with NODE_ENV=production, so several instances would share neither messages nor revocations. ' +
  'Set the variable that it comes from, such as REDIS_URL. For a single instance, set the directive dir to a folder that survives a deploy.'

/** The folders of one application. Each process has a numbered slot, as a worker has. */
interface Layout {
  pathOf(path: string, slot: number): string
  create(folder: string, slot: number): void
}

const CONFIGURED: Layout = { pathOf: workerPath, create: createFolder }

/** State files that a server does not touch before it has claimed them. */
export interface ClaimableState extends StateFiles {
  /** Chooses and locks the folder. The caller releases the locks. @throws RespcastError `ERR_CONFIG`, `ERR_DATA_DIR`, `ERR_DIR_IN_USE` */
  claim(): Promise<void>
}

/** State that stays in memory. */
export function noStateFiles(log: Logger): ClaimableState {
  return { locks: new DirectoryLocks(systemClock, log), statePath: () => '', claim: async () => {} }
}

/** The state of an embedded server. A gateway takes a free slot, and a standalone server the first. */
export function stateFilesOf(config: Settings, log: Logger): ClaimableState {
  const group = groupOf(config)
  const isDisposable = process.env['NODE_ENV'] === 'production' && !hasChosenPlace(config)
  let layout = CONFIGURED
  let slot = 0
  const create = (folder: string): void => layout.create(folder, slot)
  const locks = new DirectoryLocks(systemClock, log, { group, create })
  const pathIn = (at: number, path: string): string => path && layout.pathOf(path, at)
  const locksOf = (paths: readonly string[]): DirectoryLock[] =>
    locks.of(paths.map((path) => pathIn(slot, path)))

  async function claim(): Promise<void> {
    // Not earlier, because a build or a job may lack the variable.
    if (isDisposable && config.source('upstream').kind !== 'default')
      throw new RespcastError('ERR_CONFIG', EMPTY_UPSTREAM)
    layout = await layoutOf(config, group !== '', log)
    const snapshot = savesHistory(config) ? [config.inDir(SNAPSHOT_NAME)] : []
    if (issuersOf(config).length === 0) return takeAll(locksOf(snapshot))
    const files = STATE_FILES.map((name) => config.path(name))
    const logs: string[] = []
    const logOf = (at: number): string => pathIn(at, config.path('token-log-file'))
    while (existsSync(logOf(logs.length))) logs.push(logOf(logs.length))
    if (group === '') {
      await takeAll(locksOf([...files, ...snapshot]))
      return warnOfOtherSlots(logs, log)
    }
    // Newest first: if the upstream has lost its data, a slot that was idle lacks the latest revocations.
    const times = logs.map((path) => statOf(path)?.mtimeMs ?? 0)
    const used = [...times.keys()].sort((a, b) => (times[b] ?? 0) - (times[a] ?? 0))
    for (let at = 0; ; at++) {
      slot = used[at] ?? at
      if (await takeIfFree(locksOf(files))) return
      locks.release()
    }
  }

  return {
    locks,
    statePath: (path) => pathIn(slot, path),
    isDisposable,
    claim: () =>
      claim().catch((error: unknown) => {
        locks.release()
        throw isInUse(error) ? new RespcastError(error.code, `${error.message} ${SHARING}`) : error
      }),
  }
}

/** Reports whether another server has the folder. */
export function isInUse(error: unknown): error is RespcastError {
  return error instanceof RespcastError && error.code === 'ERR_DIR_IN_USE'
}

function hasChosenPlace(config: Settings): boolean {
  const isSet = (name: 'dir' | 'token-log-file'): boolean => config.source(name).kind !== 'default'
  return config.text('upstream') !== '' || isSet('dir') || isSet('token-log-file')
}

async function takeAll(needed: readonly DirectoryLock[]): Promise<void> {
  for (const lock of needed) {
    // The start meets any other error again, and knows whether it can do without that file.
    await lock.take().catch((error: unknown) => {
      if (isInUse(error)) throw error
    })
  }
}

async function takeIfFree(needed: readonly DirectoryLock[]): Promise<boolean> {
  for (const lock of needed) if (!(await lock.takeIfFree())) return false
  return true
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
  if (isSet('dir') || isSet('token-log-file')) {
    if (issuersOf(config).length > 0)
      takeOverState(config, [join(config.cwd, HIDDEN), config.cwd], log)
    return CONFIGURED
  }
  // `dir` itself stays, because relative paths of secrets start there.
  const hidden = config.inDir(HIDDEN)
  const namedAudit = isSet('token-audit-file') ? config.path('token-audit-file') : undefined
  const isInPlace = await staysInWorkingFolder(config, { hidden, namedAudit, isShared }, log)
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
