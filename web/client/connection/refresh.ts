import { fullJitter } from '../../../shared/base/backoff.ts'
import type { Connection } from './connection.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { ReplyError, SignedOutError } from '../errors.ts'
import type { Mode } from '../mode.ts'
import type { Link } from './link.ts'
import { SessionEndedError } from './token-pacing.ts'
import type { TokenReason } from './token-provider.ts'

/** Waits between attempts to replace a token that is about to end. */
const RETRY = { baseMs: 1000, maxMs: 30_000 }

/** After an outage, pages ask again at a time between these, so that they do not all query the database at once. */
const AFTER_OUTAGE_MS = [2_000, 18_000] as const

/** The wait after the route could only extend the token. Near the expiry, the server asks sooner. */
const AFTER_EXTENSION_MS = [30_000, 90_000] as const

/** Controls of {@link tokenRefresh}. */
export interface Refresh {
  /** Starts, unless a refresh is already running on this connection or there is no provider. */
  start(reason: TokenReason): void
  /** Schedules a refresh if the connection's token is from before an outage. */
  connected(): void
  /** Cancels the next attempt, once the connection has ended. */
  stop(): void
}

/**
 * Replaces the token of a live connection: asks the provider and logs in again in-band, so that no subscription is lost.
 *
 * It retries until it succeeds or the connection ends. The next connection then uses the token that is available.
 */
export function tokenRefresh(
  connection: Connection,
  environment: Environment,
  { renewsForChannels, asksAhead }: Mode,
): Refresh {
  const { tokens } = connection
  /** The link of the running refresh. */
  let running: Link | undefined
  let timer: ClientTimer | undefined
  /** A token must be of a later request than this. */
  let since = 0
  const isDue = (): boolean => tokens.isOutdated || tokens.answer.issued <= since

  async function run(link: Link, reason: TokenReason, attempt: number): Promise<void> {
    const before = tokens.answer
    const scopeOf = (): true | undefined =>
      (link === connection.online && isDue() && tokens.pacing.waitMs === 0) || undefined
    let next = reason
    try {
      await connection.renew(reason, scopeOf, renewsForChannels ? undefined : link)
      if (link !== connection.online) return
      const { answer, isOutdated } = tokens
      const isExtended = answer !== before && answer.isFull && answer.issued < answer.number
      if (!isDue() || (isExtended && !isOutdated && tokens.keepMs > 0)) {
        running = undefined
        if (isDue()) startWithin(AFTER_EXTENSION_MS)
        return
      }
    } catch (error) {
      if (link === connection.online) connection.renewFailed(error)
      // A listener may have ended the link.
      if (link !== connection.online) return
      if (error instanceof SignedOutError && !(error instanceof SessionEndedError)) return
      // After a temporary error, the token may be good.
      if (error instanceof ReplyError && !error.isTemporary) next = 'refused'
    }
    const { keepMs, pacing } = tokens
    const backoffMs = fullJitter(attempt, RETRY, () => environment.random())
    // One attempt falls into the token's last moments, when a token without the failing channels is accepted.
    const waitMs = renewsForChannels && keepMs > 0 ? Math.min(backoffMs, keepMs) : backoffMs
    timer = environment.clock.after(pacing.waitMs + waitMs, () => void run(link, next, attempt + 1))
  }

  function start(reason: TokenReason): void {
    const link = connection.online
    since = tokens.answer.issued
    if (!link || link === running || !tokens.canRefresh) return
    timer?.cancel()
    running = link
    void run(link, reason, 1)
  }

  function startWithin([minMs, maxMs]: readonly [number, number]): void {
    since = tokens.answer.issued
    timer = environment.clock.after(minMs + (maxMs - minMs) * environment.random(), () => {
      if (isDue()) start('expiring')
    })
  }

  return {
    start,
    connected() {
      const { issued, settles } = tokens.answer
      if ((asksAhead || settles) && issued <= connection.requestsAtOutage)
        startWithin(AFTER_OUTAGE_MS)
    },
    stop: () => timer?.cancel(),
  }
}
