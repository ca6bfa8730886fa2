import { LRUCache } from 'lru-cache'
import { hashPassword } from '../acl/password.ts'
import { networkOf } from '../../foundation/base/addresses.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import { AddressRates } from '../client/peer-rates.ts'
import type { PublicLimits } from '../client/public-limits.ts'

/** How long a login is remembered, and how many are. The oldest is evicted. */
const KNOWN_MS = 600_000
const MAX_KNOWN = 10_000

/** A shorter password could be guessed by a client that shares the backend's address. Those of `respcast init` are longer. */
const UNGUESSABLE_LENGTH = 24

interface Credentials {
  readonly user: string
  readonly password: string
}

/** A login that may be verified. */
export interface LoginAttempt {
  end(isLoggedIn: boolean): void
}

/**
 * Applies `http-connection-rate-per-ip` to the failed logins of the backend API, and to no others. Behind a proxy without keep-alive,
 * each call is a login.
 */
export class BackendLogins {
  readonly #host: { readonly clock: Clock; readonly publicLimits: PublicLimits }
  readonly #failures = new AddressRates()
  /** The last login of each network, and of each digest of a network and credentials. */
  readonly #known = new LRUCache<string, number>({ max: MAX_KNOWN })

  constructor(host: { readonly clock: Clock; readonly publicLimits: PublicLimits }) {
    this.#host = host
  }

  /** Reports whether a backend has recently logged in from an address. */
  hasBackend(ip: string): boolean {
    return this.#known.size > 0 && this.#isKnown(networkOf(ip))
  }

  /**
   * Counts a login as failed until it succeeds. Beyond the rate, no password is verified, or the answer would still reveal a right guess.
   *
   * @returns Undefined if the address has failed too often.
   */
  begin(ip: string, { user, password }: Credentials): LoginAttempt | undefined {
    const { clock, publicLimits } = this.#host
    const perSecond = publicLimits.threshold('http-connection-rate-per-ip')
    if (perSecond === 0 || ip === '') return { end() {} }
    const network = networkOf(ip)
    const login = hashPassword(`${network} ${user}:${password}`)
    const isCounted = !this.#isKnown(login)
    if (
      isCounted &&
      !this.#failures.admits(ip, perSecond, clock.monotonicMs()) &&
      publicLimits.exceeded('http-connection-rate-per-ip')
    )
      return undefined
    const end = (isLoggedIn: boolean): void => {
      if (!isLoggedIn) return void this.#known.delete(login)
      const nowMs = clock.monotonicMs()
      if (isCounted) this.#failures.refund(ip, perSecond, nowMs)
      this.#known.set(network, nowMs)
      if (password.length >= UNGUESSABLE_LENGTH) this.#known.set(login, nowMs)
    }
    return { end }
  }

  #isKnown(key: string): boolean {
    return this.#host.clock.monotonicMs() - (this.#known.peek(key) ?? -Infinity) < KNOWN_MS
  }
}
