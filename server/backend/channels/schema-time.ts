// Limits the share of the event loop that one user's messages take in schemas. A schema can need 100 ms for one hostile message, and
// the rates of a connection count only messages and bytes.

import { monotonicMs, sleep } from '../../../shared/base/clock.ts'
import { isRequestScoped } from '../requests/runtime.ts'

/** The share of one user, or of the guests of one address. */
const SHARE = 0.1

/** The payer for guests whose address is unknown. No user name or address looks like it. */
export const ALL_GUESTS = 'all guests'
const ALL_GUESTS_SHARE = 0.5

/** A payer may use its share of this much time ahead. */
const BURST_MS = 2_000

/** A waiting message holds one of its hook's calls, so few wait, and briefly. */
const MAX_WAITING = 4
const MAX_WAIT_MS = 1_000

/** A process that is suspended during a schema must not lock its user out for long. */
const MAX_DEBT_MS = 60_000

/** A message was not validated, and may be sent again. */
export class SchemaTimeError extends Error {
  /** See `kindOfError`. */
  readonly statusCode = 503

  constructor() {
    super("this user's messages take too much time in their schema")
  }
}

interface Account {
  /** The monotonic time at which its share will have covered all that it has used. */
  paidAtMs: number
  waiting: number
}

/** The accounts of one application's schemas. */
export class SchemaTime {
  /** In the order of their last charge. */
  readonly #accounts = new Map<string, Account>()
  /** All charges so far. Validations can interleave, and one must not pay for another. */
  #chargedMs = 0

  /**
   * Runs a validation once its payer is within its share. It costs the time until it ends or first waits for I/O.
   *
   * @throws SchemaTimeError
   */
  async run<Result>(payer: string, validate: () => Promise<Result>): Promise<Result> {
    const untilMs = monotonicMs() + MAX_WAIT_MS
    for (let account; (account = this.#overdrawn(payer));) {
      const dueMs = account.paidAtMs - BURST_MS
      if (dueMs > untilMs || account.waiting >= MAX_WAITING) throw new SchemaTimeError()
      account.waiting++
      await sleep(dueMs - monotonicMs())
      account.waiting--
    }
    // At once, so that the payer's next message sees this one's cost.
    const chargeStart = this.#meter(payer)
    const result = validate()
    chargeStart()
    const chargeRest = this.#meter(payer)
    afterMicrotasks(chargeRest)
    try {
      return await result
    } finally {
      chargeRest()
    }
  }

  #overdrawn(payer: string): Account | undefined {
    const account = this.#accounts.get(payer)
    return account && account.paidAtMs - BURST_MS > monotonicMs() ? account : undefined
  }

  /** @returns A function that charges the time until its first call. */
  #meter(payer: string): () => void {
    const unchargedMs = (): number => monotonicMs() - this.#chargedMs
    let startMs: number | undefined = unchargedMs()
    return () => {
      if (startMs !== undefined) this.#charge(payer, Math.max(0, unchargedMs() - startMs))
      startMs = undefined
    }
  }

  #charge(payer: string, costMs: number): void {
    const nowMs = monotonicMs()
    const account = this.#accounts.get(payer) ?? { paidAtMs: nowMs, waiting: 0 }
    const owedMs = costMs / (payer === ALL_GUESTS ? ALL_GUESTS_SHARE : SHARE)
    account.paidAtMs = Math.min(Math.max(account.paidAtMs, nowMs) + owedMs, nowMs + MAX_DEBT_MS)
    this.#chargedMs += costMs
    this.#accounts.delete(payer)
    for (const [other, { paidAtMs }] of this.#accounts) {
      if (paidAtMs > nowMs) break
      this.#accounts.delete(other)
    }
    this.#accounts.set(payer, account)
  }
}

/** Calls back when the pending promises have run, as those of an asynchronous schema. Without `nextTick`, it does so at once. */
function afterMicrotasks(callback: () => void): void {
  const { process } = globalThis as { process?: { nextTick?(callback: () => void): void } }
  if (isRequestScoped() || !process?.nextTick) callback()
  else queueMicrotask(() => process.nextTick?.(callback))
}
