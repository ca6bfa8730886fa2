import { fullJitter } from '../../../shared/backoff.ts'
import type { Emitter } from '../emitter.ts'
import type { Connection } from './connection.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { ReplyError, SignedOutError } from '../errors.ts'
import type { Link } from './link.ts'
import type { TokenReason } from './token-source.ts'

/** Waits between attempts to replace a token that is about to end. */
const RETRY = { baseMs: 1000, maxMs: 30_000 }

/** Controls of {@link tokenRefresh}. */
export interface Refresh {
  /** Starts, unless a refresh is already running on this connection or there is no provider. */
  start(reason: TokenReason): void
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
  events: Emitter,
): Refresh {
  const { tokens } = connection
  /** The link of the running refresh. */
  let running: Link | undefined
  let timer: ClientTimer | undefined

  async function run(link: Link, reason: TokenReason, attempt: number): Promise<void> {
    let token: string | undefined
    try {
      token = await tokens.fresh(reason)
      // On a link that has ended this rejects; the token itself is kept for the next one.
      await link.call(['AUTH', 'jwt', token])
      if (link !== connection.online) return
      running = undefined
      void connection.swapped(link, token)
    } catch (error) {
      if (link === connection.online) events.failed(error)
      // A listener may have ended the link.
      if (link !== connection.online || error instanceof SignedOutError) return
      // The server could not judge the token: it may be good.
      const wasRefused = error instanceof ReplyError && !error.isTemporary
      if (wasRefused) tokens.refuse(token, 'refused')
      const waitMs = fullJitter(attempt, RETRY, () => environment.random())
      timer = environment.clock.after(waitMs, () => {
        void run(link, wasRefused ? 'refused' : reason, attempt + 1)
      })
    }
  }

  return {
    start(reason) {
      const link = connection.online
      if (!link || link === running || !tokens.canRefresh) return
      running = link
      void run(link, reason, 1)
    },
    stop: () => timer?.cancel(),
  }
}
