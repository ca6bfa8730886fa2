import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { systemClock } from '../base/clock.ts'
import type { Logger } from '../base/log.ts'
import { statOf } from '../config/files.ts'
import { issuersOf } from '../config/issuers.ts'
import type { Settings } from '../config/settings.ts'
import { DirectoryLocks, type StateFiles } from '../storage/directory-locks.ts'
import { workerPath } from '../storage/worker-path.ts'
import { countRevocations } from '../token/revoke/stored.ts'
import { takeOverState } from './migrate/new-folder.ts'
import { staysInWorkingFolder } from './migrate/working-folder.ts'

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
    isDisposable: process.env['NODE_ENV'] === 'production' && !hasChosenPlace(config),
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

function hasChosenPlace(config: Settings): boolean {
  const isSet = (name: 'dir' | 'token-log-file'): boolean => config.source(name).kind !== 'default'
  return config.text('upstream') !== '' || isSet('dir') || isSet('token-log-file')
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
  if (isSet('dir') || isSet('token-log-file')) {
    if (issuersOf(config).length > 0)
      takeOverState(config, [join(config.cwd, HIDDEN), config.cwd], log)
    return { pathOf: workerPath, create: (folder, slot) => slot > 0 && createFolder(folder) }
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

function createFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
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
