import type { Operation } from '../../shared/operations/operation.ts'
import type { Attempt } from './attempt.ts'
import { monotonicMs } from '../../shared/base/clock.ts'
import type { Connection } from './settings.ts'

/** The timeout is divided among at most this many URLs, so that a long list leaves each enough time. */
const MAX_SHARES = 3

/** A request is hedged after this part of its URL's share, but well before a busy server forgets its publish ids. */
const HEDGE_SHARE = 1 / 3
const MAX_HEDGE_MS = 5_000

/** The time of one call. An operation's wait extends the default timeout only for a server that shows signs of life. */
export class Budget {
  readonly #timeoutMs: number
  readonly #waitMs: number
  readonly #shareMs: number
  readonly #deadlineMs: number
  /** The end of the retries, unless a server shows signs of life. */
  #giveUpMs: number
  #wasAlive = false

  /** @param callMs The call's own `timeoutMs`, which nothing extends. @param waitMs From unvalidated input. */
  constructor(
    { urls, timeoutMs }: Connection,
    callMs: number | undefined,
    waitMs: unknown,
    startMs: number,
  ) {
    this.#timeoutMs = callMs ?? timeoutMs
    this.#waitMs = typeof waitMs === 'number' && waitMs > 0 ? waitMs : 0
    this.#shareMs = this.#timeoutMs / Math.min(urls.length, MAX_SHARES)
    this.#giveUpMs = startMs + this.#timeoutMs
    this.#deadlineMs = this.#giveUpMs + (callMs === undefined ? this.#waitMs : 0)
  }

  /** The time that is left to find a responsive server. Call it between attempts. */
  leftMs(): number {
    const nowMs = monotonicMs()
    if (this.#wasAlive) this.#giveUpMs = Math.min(nowMs + this.#timeoutMs, this.#deadlineMs)
    this.#wasAlive = false
    return this.#giveUpMs - nowMs
  }

  /** The limits of an attempt that starts now. */
  nextAttempt({
    repeat,
    commands,
  }: Operation): Pick<Attempt, 'silenceMs' | 'limitMs' | 'hedgeMs' | 'onAlive'> {
    const silenceMs = Math.min(this.#shareMs, this.leftMs())
    const limitMs = Math.min(silenceMs + this.#waitMs, this.#deadlineMs - monotonicMs())
    // Removing access is urgent, and waits only while a gateway is failing.
    const isUrgent = commands.some((each) => each.startsWith('token|revoke|'))
    const dueMs = repeat === 'never' ? Infinity : isUrgent ? 0 : this.#waitMs
    const hedgeMs = dueMs + Math.min(this.#shareMs * HEDGE_SHARE, MAX_HEDGE_MS)
    return { silenceMs, limitMs, hedgeMs, onAlive: () => (this.#wasAlive = true) }
  }
}
