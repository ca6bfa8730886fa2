export interface CallLimits {
  readonly maxCalls: number
  readonly maxCallsPerUser: number
  readonly maxWaiting: number
}

/** One message's claim to a call. */
export interface Claim {
  readonly user: string
  /** Called once, when the call may begin. */
  readonly start: () => void
}

interface Account {
  /** Claims that are running or {@link CallQueue.#ready}. */
  admitted: number
  /** Claims beyond the user's limit, oldest first. */
  readonly held: Set<Claim>
}

/** Bounds the calls of one hook and the messages that wait for them, in all and for each user. */
export class CallQueue {
  readonly #limits: CallLimits
  readonly #accounts = new Map<string, Account>()
  readonly #running = new Set<Claim>()
  /** Claims within their user's limit that wait for a free call, oldest first. */
  readonly #ready = new Set<Claim>()
  #size = 0

  /** @param limits May change. */
  constructor(limits: CallLimits) {
    this.#limits = limits
  }

  get running(): number {
    return this.#running.size
  }

  get waiting(): number {
    return this.#size - this.#running.size
  }

  /** Starts a claim, now or later. {@link delete} must follow. @returns False if the queue is full. */
  add(claim: Claim): boolean {
    const { maxCalls, maxCallsPerUser, maxWaiting } = this.#limits
    const account = this.#accounts.get(claim.user) ?? { admitted: 0, held: new Set<Claim>() }
    const mustWait = this.running >= maxCalls || account.admitted >= maxCallsPerUser
    if (mustWait && (this.waiting >= maxWaiting || account.held.size >= maxWaiting / 4))
      return false
    this.#accounts.set(claim.user, account)
    this.#size++
    account.held.add(claim)
    this.#advance(account)
    return true
  }

  /** Ends a claim, whether it runs or waits. */
  delete(claim: Claim): void {
    const account = this.#accounts.get(claim.user)
    if (account === undefined) return
    if (this.#running.delete(claim) || this.#ready.delete(claim)) account.admitted--
    else if (!account.held.delete(claim)) return
    this.#size--
    if (account.admitted + account.held.size === 0) this.#accounts.delete(claim.user)
    this.#advance(account)
  }

  #advance(account: Account): void {
    for (const claim of account.held) {
      if (account.admitted >= this.#limits.maxCallsPerUser) break
      account.held.delete(claim)
      account.admitted++
      this.#ready.add(claim)
    }
    for (const claim of this.#ready) {
      if (this.running >= this.#limits.maxCalls) break
      this.#ready.delete(claim)
      this.#running.add(claim)
      claim.start()
    }
  }
}
