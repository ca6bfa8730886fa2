import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/log.ts'
import { DirectoryLock, foldersOf, type LockOptions } from './directory-lock.ts'

/** Where a server keeps its state files. */
export interface StateFiles {
  readonly locks: DirectoryLocks
  /** Maps the configured path of a state file to this server's own. Empty keeps that state in memory. The result is final at the start. */
  readonly statePath: (path: string) => string
  /** The files are in production's working folder, which a deploy may replace, and no upstream has a copy. */
  readonly isDisposable?: boolean
}

/** The locks of one server. Files in the same directory share a lock. */
export class DirectoryLocks {
  readonly #clock: Clock
  readonly #log: Logger
  readonly #options: LockOptions
  readonly #byFolder = new Map<string, DirectoryLock>()

  constructor(clock: Clock, log: Logger, options: LockOptions = {}) {
    this.#options = options
    this.#clock = clock
    this.#log = log
  }

  /** Returns the locks for some files, without taking them. */
  of(paths: readonly string[]): DirectoryLock[] {
    return foldersOf(paths).map((folder) => this.#byFolder.get(folder) ?? this.#add(folder))
  }

  release(): void {
    for (const lock of this.#byFolder.values()) lock.release()
  }

  #add(folder: string): DirectoryLock {
    const onWait = (holder: string): void => {
      this.#log.warn(
        { folder, holder },
        'dir is locked: waiting to see whether the server that holds the lock is still running',
      )
    }
    const lock = new DirectoryLock({ ...this.#options, folder, clock: this.#clock, onWait })
    this.#byFolder.set(folder, lock)
    return lock
  }
}
