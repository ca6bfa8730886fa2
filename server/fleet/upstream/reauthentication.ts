import { errorPrefix } from '../../../shared/protocol/error-prefix.ts'
import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Argument } from './command-buffer.ts'
import type { Credentials } from './settings.ts'

/** The wait before a rejected password is tried again: the file may change before the upstream does. */
const RETRY_MS = 5_000

/** Sends a command on an open link, and passes its reply on unless the link ends first. */
export type Ask = (args: readonly Argument[], answered: (value: RespValue) => void) => void

interface ReauthenticationHost {
  readonly clock: Clock
  readonly ask: Ask
  readonly accepted: () => void
  /** Called once per rejected password, with the error code only: the rest of an error can quote the password. */
  readonly rejected: (code: string) => void
}

/**
 * Sends AUTH on one open connection when its password changes. Services with short-lived passwords close a connection whose password
 * has expired. A rejected AUTH leaves the connection logged in as before.
 */
export class Reauthentication {
  readonly #host: ReauthenticationHost
  #password: string
  #isPending = false
  #rejected: { readonly password: string; readonly atMs: number } | undefined

  /** @param password The one that the handshake used. */
  constructor(host: ReauthenticationHost, password: string) {
    this.#host = host
    this.#password = password
  }

  /** Takes the current credentials. */
  update(credentials: Credentials): void {
    const { clock, ask, accepted, rejected } = this.#host
    const { password } = credentials
    if (this.#isPending || password === this.#password) return
    const before = this.#rejected?.password === password ? this.#rejected : undefined
    if (before !== undefined && clock.monotonicMs() - before.atMs < RETRY_MS) return
    this.#isPending = true
    ask(authOf(credentials), (value) => {
      this.#isPending = false
      if (isError(value)) {
        this.#rejected = { password, atMs: clock.monotonicMs() }
        if (before === undefined) rejected(errorPrefix(value.message))
        return
      }
      this.#password = password
      this.#rejected = undefined
      accepted()
    })
  }
}

/** The AUTH command, which is also the AUTH option of HELLO. */
export function authOf({ user = 'default', password }: Credentials): Argument[] {
  return ['AUTH', user, password]
}
