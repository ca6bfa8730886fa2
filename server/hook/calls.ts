export interface CallLimits {
  readonly maxCalls: number
  readonly maxCallsPerUser: number
  readonly maxWaiting: number
}

/** One message's claim to a call. */
export interface Claim {
  readonly user: string
  readonly isGuest?: boolean | undefined
  /** Called once, when the call may begin. */
  readonly start: () => void
  /** Called instead, if a guest's claim has lost its position in a full queue. */
  readonly evicted?: () => void
}

interface Account {
  /** Claims that are running, or ready to. */
  admitted: number
  /** Claims beyond the user's limit, oldest first. */
  readonly held: Set<Claim>
}

/**
 * Bounds the calls of one hook and the messages that wait for them, in all and for each user. Guests may use all calls that are free.
 * Once others wait, all guests together get the share of one user.
 */
export class CallQueue {
  readonly #limits: CallLimits
  readonly #accounts = new Map<string, Account>()
  readonly #running = new Set<Claim>()
  /** Claims within their user's limit that wait for a free call, oldest first. */
  readonly #ready = { guests: new Set<Claim>(), others: new Set<Claim>() }
  readonly #waitingGuests = new Set<Claim>()
  #runningGuests = 0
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
    if (mustWait && account.held.size >= maxWaiting / 4) return false
    if (mustWait && this.waiting >= maxWaiting) {
      const [guest] = claim.isGuest ? [] : this.#waitingGuests
      if (guest === undefined) return false
      this.delete(guest)
      guest.evicted?.()
    }
    if (claim.isGuest) this.#waitingGuests.add(claim)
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
    if (this.#running.delete(claim) || this.#readyOf(claim).delete(claim)) account.admitted--
    else if (!account.held.delete(claim)) return
    if (claim.isGuest && !this.#waitingGuests.delete(claim)) this.#runningGuests--
    this.#size--
    if (account.admitted + account.held.size === 0) this.#accounts.delete(claim.user)
    this.#advance(account)
  }

  #advance(account: Account): void {
    for (const claim of account.held) {
      if (account.admitted >= this.#limits.maxCallsPerUser) break
      account.held.delete(claim)
      account.admitted++
      this.#readyOf(claim).add(claim)
    }
    for (let claim; (claim = this.#next());) {
      this.#readyOf(claim).delete(claim)
      if (this.#waitingGuests.delete(claim)) this.#runningGuests++
      this.#running.add(claim)
      claim.start()
    }
  }

  #next(): Claim | undefined {
    const { maxCalls, maxCallsPerUser } = this.#limits
    if (this.running >= maxCalls) return undefined
    const [[guest], [other]] = [this.#ready.guests, this.#ready.others]
    const hasShare = this.#runningGuests >= Math.min(maxCallsPerUser, Math.floor(maxCalls / 2))
    return hasShare ? (other ?? guest) : (guest ?? other)
  }

  #readyOf({ isGuest }: Claim): Set<Claim> {
    return isGuest ? this.#ready.guests : this.#ready.others
  }
}
