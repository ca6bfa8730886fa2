import { utf8Text } from '../../../shared/bytes.ts'
import type { Link } from '../connection/link.ts'
import type { Emitter } from '../emitter.ts'
import type { ClientClock } from '../environment.ts'
import { ConnectionError } from '../errors.ts'
import { verdictOf } from '../verdict.ts'

/** Channels that need a token within this time share one request. Milliseconds. */
const WINDOW_MS = 20

/** Further new channels get a token unchecked, because the server limits the rate of commands. */
const MAX_CHECKS = 32

interface RenewalsHost {
  isOnline(): boolean
  /** Reports whether the last token request named a channel. */
  wasAskedFor(channel: string): boolean
  /** Logs in with a token for the current channels. */
  renew(): Promise<void>
}

/** The token requests of `askWhenDenied`. */
export class Renewals {
  readonly #clock: ClientClock
  readonly #events: Emitter
  readonly #host: RenewalsHost
  /** The newest request, until it has ended. Resolves to true on success. */
  #current: Promise<boolean> | undefined
  /** The provider has not been called for it yet. */
  #isCollecting = false
  /** `TOKEN WHY` commands in flight. */
  #checks = 0

  constructor(clock: ClientClock, events: Emitter, host: RenewalsHost) {
    this.#clock = clock
    this.#events = events
    this.#host = host
  }

  /** Reports whether the connection's token may predate a channel. */
  isDoubtful(channel: Uint8Array): boolean {
    return this.#current !== undefined || !this.#host.wasAskedFor(utf8Text(channel))
  }

  /**
   * Gets a token for a channel unless the current one grants it. The server logs and counts a denied subscription, but not `TOKEN WHY`.
   *
   * @returns True if a token was requested for the channel.
   */
  async prepare(link: Link, command: string, channel: Uint8Array): Promise<boolean> {
    try {
      if (++this.#checks <= MAX_CHECKS) {
        if (verdictOf(await link.call(['TOKEN', 'WHY', command, channel])) === 'ok') return false
      }
    } catch (error) {
      if (error instanceof ConnectionError) return false
    } finally {
      this.#checks--
    }
    if (this.isDoubtful(channel)) await this.request(channel)
    return true
  }

  /** Logs in with a token that was requested for a channel. @returns False if that failed. */
  request(channel: Uint8Array): Promise<boolean> {
    const isIncluded = this.#isCollecting || this.#host.wasAskedFor(utf8Text(channel))
    if (this.#current && isIncluded) return this.#current
    const request: Promise<boolean> = this.#run().finally(() => {
      if (this.#current === request) this.#current = undefined
    })
    return (this.#current = request)
  }

  async #run(): Promise<boolean> {
    const before = this.#current
    this.#isCollecting = true
    await new Promise<void>((resolve) => this.#clock.after(WINDOW_MS, resolve))
    await before
    this.#isCollecting = false
    try {
      if (this.#host.isOnline()) await this.#host.renew()
      return true
    } catch (error) {
      if (this.#host.isOnline()) this.#events.failed(error)
      return false
    }
  }
}
