import { splitAddress } from '../../../foundation/base/addresses.ts'
import type { Client } from '../../../access/client/client.ts'
import { AddressRates, PeerRates } from '../../../access/client/peer-rates.ts'
import type { LimitName, PublicLimits } from '../../../access/client/public-limits.ts'
import type { Failure } from '../failure.ts'
import type { HttpHost } from '../http-host.ts'

/** Enforces `http-publish-rate-per-ip` and `http-publish-rate-per-user` on one kind of request. A rejected one is not counted. */
export class RequestRates {
  readonly #clock: HttpHost['clock']
  readonly #limits: PublicLimits
  readonly #byAddress = new AddressRates()
  readonly #byUser = new PeerRates()
  readonly #tooFast: Failure

  /** @param message Of the failure. */
  constructor({ clock, publicLimits }: Pick<HttpHost, 'clock' | 'publicLimits'>, message: string) {
    this.#clock = clock
    this.#limits = publicLimits
    this.#tooFast = { status: 429, code: 'TOOFAST', message, headers: { 'retry-after': '1' } }
  }

  /** Counts a request of an address. @returns The failure if it is one too many. */
  countAddress(ip: string): Failure | undefined {
    return this.#count(this.#byAddress, ip, 'http-publish-rate-per-ip', 1, ip)
  }

  /** Counts messages or requests of a user. @returns The failure if they are too many. */
  countUser(user: string, count: number, address: string): Failure | undefined {
    return this.#count(this.#byUser, user, 'http-publish-rate-per-user', count, address)
  }

  /** Takes a request that has counted against a signed-in user off the count of its address. */
  refundAddress({ isGuest, origin }: Client): void {
    const name = 'http-publish-rate-per-ip'
    if (isGuest || !this.#limits.sparesUsers(name)) return
    const { ip } = splitAddress(origin.address)
    this.#byAddress.refund(ip, this.#limits.threshold(name), this.#clock.monotonicMs())
  }

  #count(
    rates: PeerRates,
    peer: string,
    name: LimitName,
    count: number,
    address: string,
  ): Failure | undefined {
    const perSecond = this.#limits.threshold(name)
    if (perSecond === 0 || count === 0) return undefined
    if (rates.admits(peer, perSecond, this.#clock.monotonicMs(), count)) return undefined
    return this.#limits.exceeded(name, { address }) ? this.#tooFast : undefined
  }
}
