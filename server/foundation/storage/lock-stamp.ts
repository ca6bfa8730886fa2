import { statSync } from 'node:fs'

/** Identifies one run of a server in a directory, by its lock file. A copy of the directory keeps only the number. */
export interface LockStamp {
  readonly number: number
  readonly inode: string
  /** Nanoseconds; empty where the system reports the time of the last change instead. */
  readonly birth: string
}

/** @returns Undefined if the lock file is gone. */
export function stampOf(path: string, number: number): LockStamp | undefined {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false })
  if (stats === undefined) return undefined
  const { ino, birthtimeNs, ctimeNs } = stats
  return { number, inode: `${ino}`, birth: birthtimeNs === ctimeNs ? '' : `${birthtimeNs}` }
}

/** Reports whether two stamps are of the very same file. Inode numbers alone are reused too soon to show that. */
export function isSameLock(earlier: LockStamp, later: LockStamp): boolean {
  return earlier.inode === later.inode && (earlier.birth === '' || earlier.birth === later.birth)
}
