// The rule of the callback budget: a callback starts while its template, its tenant and its user each hold less than their share of the
// free slots. Whatever hangs therefore leaves slots to the others, and nothing has to guess from latency what is wrong.

import { monotonicMs } from '../../../shared/base/clock.ts'

/** A callback is stuck when none that started before it has ended for this long. One that waits in a pool sees the queue move. */
const STUCK_MS = 10_000

/** A lane forgets its oldest stuck callback beyond this many, so that callbacks that never end take bounded memory. */
const MAX_REMEMBERED = 1024

/** What each may hold, as a multiple of its template's free slots. The only tenant may be the whole application. */
const SHARES = { user: 0.4, tenant: 1, onlyTenant: 7 }

/** A tenant that has not answered may hang, so it takes only its first slot from this part of a template's. */
const RESERVE = 2 / 3

/** Who a callback runs for. */
export interface Owner {
  /** Callbacks with the same one are likely to hang together. */
  readonly tenant: string
  /** The channel. Undefined for `user` and `grants`. */
  readonly name?: string | undefined
  /** Undefined before the session lookup. */
  readonly user: string | undefined
  /** `user` stands for all guests. */
  readonly isGuest?: boolean
}

/** A running callback. */
export interface Slot extends Owner {
  readonly startMs: number
  /** When it started, or an earlier one last ended. */
  movedMs: number
  /** A probe runs beyond the limit. A lost one is stuck although a later one has answered. Both count only for their tenant and user. */
  kind: 'regular' | 'probe' | 'lost'
}

/** The running callbacks of one template. */
export class Lane {
  /** Oldest first. */
  #slots: Slot[] = []
  readonly #ofTenant = new Map<string | undefined, number>()
  readonly #ofUser = new Map<string | undefined, number>()
  /** The tenants that have kept a callback running since an answer. */
  readonly #answering = new Set<string>()
  /** The tenants whose last callback threw or timed out. */
  readonly #failing = new Set<string>()

  /** Undefined if none runs. */
  get newest(): Slot | undefined {
    return this.#slots.at(-1)
  }

  count(kind: Slot['kind']): number {
    return this.#slots.reduce((count, slot) => count + Number(slot.kind === kind), 0)
  }

  /** The lowest goes first. A failure counts as a slot, or callbacks that always time out would keep taking each other's. */
  rankOf({ tenant, user }: Owner): number {
    const held = (this.#ofTenant.get(tenant) ?? 0) + (this.#ofUser.get(user) ?? 0)
    return held + Number(this.#failing.has(tenant))
  }

  /** Returns the test for a regular slot. @param size The most that the template may hold now. */
  shares(size: number): ((owner: Owner) => boolean) | undefined {
    const free = size - this.count('regular')
    if (free <= 0) return undefined
    const unreserved = free - RESERVE * size
    const tenantShare = this.#ofTenant.size > 1 ? SHARES.tenant : SHARES.onlyTenant
    return (owner) => {
      const [ofTenant, ofUser] = this.#heldBy(owner)
      if (ofUser >= SHARES.user * free) return false
      if (this.#answering.has(owner.tenant)) return ofTenant < tenantShare * free
      if (ofTenant === 0 || ofTenant + ofUser < unreserved) return true
      return ofUser === 0 && unreserved > 0 && this.#hasOtherCause(owner)
    }
  }

  /**
   * Returns the test for a probe. Stuck callbacks may never end, and only a new one can show who is affected, or has recovered.
   * One runs at a time, and another when that is stuck.
   *
   * @param hasSpare Until one answers, each tenant and user that has nothing running gets its own.
   */
  probes(hasSpare: boolean): ((owner: Owner) => boolean) | undefined {
    const stuck = this.#slots.filter(isStuck)
    if (stuck.length === 0) return undefined
    if (!this.#slots.some((slot) => slot.kind === 'probe' && !isStuck(slot))) return () => true
    if (!hasSpare || stuck.every(({ kind }) => kind === 'lost')) return undefined
    return (owner) => this.#heldBy(owner).every((held) => held === 0)
  }

  start({ tenant, name, user }: Owner, kind: 'regular' | 'probe'): Slot {
    const [oldest] = this.#slots
    if (this.#slots.length >= MAX_REMEMBERED && oldest && isStuck(oldest)) this.#forget([oldest])
    const startMs = monotonicMs()
    const slot: Slot = { tenant, name, user, kind, startMs, movedMs: startMs }
    this.#slots.push(slot)
    this.#tally(slot, 1)
    return slot
  }

  /** Notes the end of a callback of any template, since templates may share a pool. */
  noteEnd({ startMs }: Slot): void {
    const nowMs = monotonicMs()
    for (const slot of this.#slots)
      if (slot.startMs >= startMs && slot.kind !== 'lost') slot.movedMs = nowMs
  }

  /** Frees the slot of a callback that has ended. @param handOver Starts the next ones, while the tenant's answer still counts. */
  end(slot: Slot, hasAnswered: boolean, handOver: () => void): void {
    const at = this.#slots.indexOf(slot)
    if (at === -1) return handOver()
    const overtaken = hasAnswered ? this.#slots.slice(0, at).filter(isStuck) : []
    for (const each of overtaken) each.kind = 'lost'
    this.#forget([slot, ...overtaken.filter(({ tenant }) => tenant === slot.tenant)])
    if (this.#failing.size >= MAX_REMEMBERED) this.#failing.clear()
    this.#failing.delete(slot.tenant)
    const outcomes = hasAnswered ? this.#answering : this.#failing
    outcomes.add(slot.tenant)
    handOver()
    if (!this.#ofTenant.has(slot.tenant)) this.#answering.delete(slot.tenant)
  }

  /** Guests are many visitors, so they have no common share. */
  #heldBy({ tenant, user, isGuest }: Owner): [ofTenant: number, ofUser: number] {
    return [this.#ofTenant.get(tenant) ?? 0, isGuest ? 0 : (this.#ofUser.get(user) ?? 0)]
  }

  /** Reports whether a tenant's callbacks are all for one other user or channel, and so do not show that the tenant hangs. */
  #hasOtherCause(owner: Owner): boolean {
    const slots = this.#slots.filter(({ tenant }) => tenant === owner.tenant)
    return (['user', 'name'] as const).some((key) =>
      slots.every((slot) => slot[key] === slots[0]?.[key] && slot[key] !== owner[key]),
    )
  }

  #forget(slots: readonly Slot[]): void {
    this.#slots = this.#slots.filter((slot) => !slots.includes(slot))
    for (const slot of slots) {
      this.#tally(slot, -1)
      this.#answering.delete(slot.tenant)
    }
  }

  #tally({ tenant, user }: Owner, change: 1 | -1): void {
    for (const [counts, key] of [
      [this.#ofTenant, tenant],
      [this.#ofUser, user],
    ] as const) {
      const count = (counts.get(key) ?? 0) + change
      if (count > 0 && key !== undefined) counts.set(key, count)
      else counts.delete(key)
    }
  }
}

function isStuck({ movedMs }: Slot): boolean {
  return monotonicMs() - movedMs >= STUCK_MS
}
