import type { HttpHost } from '../http-host.ts'
import { AddressRates, PeerRates } from '../../transport/peer-rates.ts'
import type { Failure } from '../failure.ts'

/** The answer to a request that exceeds a rate. */
export const TOO_FAST = {
  status: 429,
  code: 'TOOFAST',
  message: 'too many messages',
  headers: { 'retry-after': '1' },
} as const satisfies Failure

/** Enforces `http-publish-rate-per-ip` and `http-publish-rate-per-user`. A refused request is not counted. */
export class PublishRates {
  readonly #clock: HttpHost['clock']
  readonly #limits: { readonly perAddress: number; readonly perUser: number }
  readonly #byAddress = new AddressRates()
  readonly #byUser = new PeerRates()

  constructor({ clock, config }: Pick<HttpHost, 'clock' | 'config'>) {
    this.#clock = clock
    this.#limits = config.cached((settings) => ({
      perAddress: settings.integer('http-publish-rate-per-ip'),
      perUser: settings.integer('http-publish-rate-per-user'),
    }))
  }

  /** Counts a request of an address. @returns False if it is one too many. */
  admitsRequest(ip: string): boolean {
    const { perAddress } = this.#limits
    return perAddress === 0 || this.#byAddress.admits(ip, perAddress, this.#clock.monotonicMs())
  }

  /** Counts messages of a user. @returns False if they are too many. */
  admitsMessages(user: string, count: number): boolean {
    const { perUser } = this.#limits
    if (perUser === 0 || count === 0) return true
    return this.#byUser.admits(user, perUser, this.#clock.monotonicMs(), count)
  }
}
