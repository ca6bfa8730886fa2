import type { Clock, Timer } from '../../../foundation/base/clock.ts'
import type { PeerLog } from '../../../foundation/base/log.ts'
import { notServing, stopping, type ReadinessHost } from './readiness.ts'

const POLL_MS = 100

type HealthHost = ReadinessHost & {
  readonly clock: Clock
  readonly peerLog: PeerLog
}

/**
 * The state behind `/healthz`, for platforms that restart what fails. Once the server has served, only a stop counts: a restart repairs no
 * upstream, issuer or disk, and this process may hold the last copy of the revocations.
 */
export class Health {
  readonly #host: HealthHost
  #hasServed = false
  #timer: Timer | undefined

  constructor(host: HealthHost) {
    this.#host = host
  }

  get problems(): string[] {
    return this.#hasServed ? stopping(this.#host) : this.#check()
  }

  /** Watches for the first readiness, because the first request may come only after an outage has begun. */
  start(): void {
    if (this.#check().length > 0) this.#timer = this.#host.clock.every(POLL_MS, () => this.#check())
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #check(): string[] {
    const { authenticator, peerLog } = this.#host
    const problems = notServing(this.#host)
    if (problems.length > 0) return problems
    this.#hasServed = true
    this.stop()
    for (const { reason } of authenticator.closedCeilings)
      peerLog.write('loginsPaused', () => ({ reason }))
    return []
  }
}
