import type { Clock, Timer } from '../../foundation/base/clock.ts'
import { lastGood } from '../../foundation/base/last-good.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { Credentials } from './settings.ts'

/** The file is polled, because file system events miss the symlink swap of a mounted secret. */
const POLL_MS = 1_000

/** Rereads a password file once per second on behalf of all open links that use it. */
export class PasswordWatch {
  readonly #clock: Clock
  readonly #listeners = new Set<(credentials: Credentials) => void>()
  #timer: Timer | undefined

  /** Reads the current credentials, or returns the last usable ones. @throws RespcastError There never were any. */
  readonly read: () => Credentials | undefined

  constructor(clock: Clock, log: Logger, read: () => Credentials | undefined) {
    this.#clock = clock
    this.read = lastGood(read, (message) =>
      log.warn(`${message} Open connections keep their login.`),
    )
  }

  /** Passes the credentials to a listener after each poll, changed or not. @returns A function that removes the listener. */
  listen(listener: (credentials: Credentials) => void): () => void {
    this.#listeners.add(listener)
    this.#timer ??= this.#clock.every(POLL_MS, () => this.#poll())
    return () => {
      this.#listeners.delete(listener)
      if (this.#listeners.size > 0) return
      this.#timer?.cancel()
      this.#timer = undefined
    }
  }

  #poll(): void {
    // A link listens only after it has read its credentials, so this cannot throw.
    const credentials = this.read()
    if (credentials === undefined) return
    for (const listener of this.#listeners) listener(credentials)
  }
}
