import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/log.ts'
import { DirectoryLock, foldersOf } from './directory-lock.ts'

/** The locks of one server. Files in the same directory share a lock. */
export class DirectoryLocks {
  readonly #clock: Clock
  readonly #log: Logger
  readonly #byFolder = new Map<string, DirectoryLock>()

  constructor(clock: Clock, log: Logger) {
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
    const lock = new DirectoryLock({ folder, clock: this.#clock, onWait })
    this.#byFolder.set(folder, lock)
    return lock
  }
}
