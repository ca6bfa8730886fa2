import { monotonicMs } from '../../../shared/base/clock.ts'
import { CALLBACK_MS, OVERDUE_MS, Pace } from './callback-pace.ts'

/** The regular slots of a route without `concurrency`. With a pool of ten connections, the application's own query waits for a few of ours. */
export const DEFAULT_CONCURRENCY = 32

/** Without `concurrency`, extra slots end at the default, which applications size their services for. A quarter is kept from suspects. */
const SUSPECT_CONCURRENCY = 24

/** With `auto`, no callback replaces a stuck one while this many run in the process. At first, a stalled database looks like a tenant that hangs. */
const CEILING = 96

/** Growth stops at the ceiling too, until a request has waited this long. */
const PRESSING_MS = 3_000

/** The ceiling for a user or tenant that has an overdue callback. The rest is kept for the others. */
const SUSPECT_CEILING = 64

/** The stuck callbacks of a family that are replaced at a time. */
const MAX_REPLACED = 16

/** A tenant with this many slow callbacks is in the way of the others, even if it answers in the end. */
const CROWD = 8

/** A callback that starts beside fewer than this many of its family shows the latency without load. */
const LIGHT_LOAD = 8

/** A family whose callbacks all hang may start another this often. They may never end, and only a new one can show the recovery. */
const PROBE_MS = 10_000

/** Older probes are forgotten, so that callbacks that never end take bounded memory. */
const MAX_PROBES = 32

/** An overdue callback of this age stops counting when a later one of its family answers in time: it is lost, and not queued. */
const LOST_MS = 30_000

/** Those in extra slots count until no regular one has been lost for this long. Otherwise a lasting hang would fill them again and again. */
const RECOVERED_MS = 60_000

/** The request for which callbacks run. */
export interface Claimant {
  /** Undefined before the session lookup. */
  readonly user: string | undefined
  /** Tells users apart before the session lookup. It limits nothing, since visitors may share it. */
  readonly credentials?: string | undefined
  /** `user` stands for all guests. */
  readonly isGuest?: boolean
  /** Monotonic. Older requests go first, so that some finish when not all can. */
  readonly sinceMs: number
  /** Its channels stay live meanwhile, so pages that wait for theirs go first. */
  readonly canWait?: boolean
  /** The route's option. With a number, there are no extra slots. */
  readonly concurrency: number | 'auto' | undefined
  /** Aborted when the page has gone. */
  readonly signal: AbortSignal
  /** Aborted with `signal`. Node.js would warn of as many listeners. */
  readonly waits: Set<AbortController>
}

/** A running callback. */
export interface Slot {
  readonly user: string | undefined
  /** The user, or else the credentials. */
  readonly owner: string | undefined
  readonly tenant: string
  readonly startMs: number
  /** An extra slot takes no regular one from other families. A probe counts as a regular one. */
  readonly kind: 'regular' | 'probe' | 'extra'
  readonly isUnloaded: boolean
  /** Until then, it may have been in a queue: all callbacks of its family that started later were still running. */
  queuedUntilMs: number
  isOverdue: boolean
}

/** A callback that waits for a slot. */
export interface Waiter {
  readonly claimant: Claimant
  readonly tenant: string
  admit(slot: Slot): void
}

/** The running callbacks of all families. */
export interface Census {
  regular: number
  /** All but probes. */
  total: number
  /** Those that count against the ceilings: all but probes and those in gained slots. */
  unproven: number
  /** Those that are not overdue. */
  timely: number
  /** Those in extra slots that are not overdue. */
  extra: number
  readonly owners: Set<string | undefined>
  readonly overdueOwners: Set<string | undefined>
  readonly overdueTenants: Set<string>
}

/**
 * The callbacks of one family. It gets at most half of the regular slots that the others leave, and one user at most a quarter of all.
 * An idle family always gets one. Extra slots are gained by its {@link Pace}, or replace callbacks that are stuck.
 */
export class Lane {
  /** Oldest first. */
  running: Slot[] = []
  /** Oldest request first. */
  readonly waiting: Waiter[] = []
  readonly pace = new Pace()
  #started = 0
  #lostAtMs = -Infinity

  /** The age of the newest running callback. */
  get idleMs(): number {
    return monotonicMs() - (this.running.at(-1)?.startMs ?? -Infinity)
  }

  /** The running callbacks that are not overdue. */
  get timely(): number {
    return countOf(this.running, ({ isOverdue }) => !isOverdue)
  }

  /** The running callbacks that are slow, though perhaps not for this family. */
  get #slow(): Slot[] {
    const slowMs = monotonicMs() - OVERDUE_MS
    return this.running.filter(({ startMs }) => startMs < slowMs)
  }

  get #timelyExtra(): number {
    return countOf(this.running, ({ kind, isOverdue }) => kind === 'extra' && !isOverdue)
  }

  /** Marks the overdue callbacks, and counts all. */
  addTo(census: Census): void {
    const dueMs = monotonicMs() - this.pace.overdueMs
    for (const slot of this.running) {
      if (!slot.isOverdue && slot.startMs < dueMs) this.pace.shrink()
      slot.isOverdue = slot.startMs < dueMs
      if (slot.kind !== 'extra') census.regular++
      if (slot.kind !== 'probe') census.total++
      if (slot.kind !== 'probe') census.unproven++
      if (slot.owner !== undefined) census.owners.add(slot.owner)
      if (!slot.isOverdue) continue
      census.overdueTenants.add(slot.tenant)
      if (slot.owner !== undefined) census.overdueOwners.add(slot.owner)
    }
    const extra = this.#timelyExtra
    census.timely += this.timely
    census.extra += extra
    census.unproven -= Math.min(extra, this.pace.growth)
  }

  /** Starts the next waiter. @returns False if there is no slot for any. */
  admit(census: Census, kind: 'regular' | 'extra'): boolean {
    const isProbe = this.idleMs >= PROBE_MS && this.running.length > 0
    const waiter = kind === 'regular' ? this.#nextRegular(census) : this.#nextExtra(census)
    if (!waiter) return false
    const probes = isProbe ? this.running.filter((each) => each.kind === 'probe') : []
    if (probes.length >= MAX_PROBES)
      this.running = this.running.filter((each) => each !== probes[0])
    const slot: Slot = {
      user: waiter.claimant.user,
      owner: ownerOf(waiter),
      tenant: waiter.tenant,
      startMs: monotonicMs(),
      kind: isProbe ? 'probe' : kind,
      // Families may share a database, so another's growth is load too. The first samples are needed in any case.
      isUnloaded: this.timely < LIGHT_LOAD && (this.#started++ < LIGHT_LOAD || census.extra === 0),
      queuedUntilMs: census.timely < LIGHT_LOAD ? -Infinity : Infinity,
      isOverdue: false,
    }
    this.waiting.splice(this.waiting.indexOf(waiter), 1)
    this.running.push(slot)
    waiter.admit(slot)
    return true
  }

  /** Frees the slot of a callback that has ended. @param lanes All of the process. */
  end(slot: Slot, hasAnswered: boolean, lanes: readonly Lane[]): void {
    const { pace, waiting } = this
    const nowMs = monotonicMs()
    const ms = nowMs - slot.startMs
    const extra = this.#timelyExtra
    // A burst's slots must not outlast it, because the service may slow down later.
    if (extra < pace.growth) pace.shrink()
    const isPressing = nowMs - (waiting[0]?.claimant.sinceMs ?? nowMs) >= PRESSING_MS
    // Families may share a pool. One that was overtaken well before its end has not waited in its queue.
    const mayHaveQueued = slot.queuedUntilMs > nowMs - ms / 4
    for (const older of this.running.slice(0, Math.max(0, this.running.indexOf(slot))))
      older.queuedUntilMs = Math.min(older.queuedUntilMs, nowMs)
    if (hasAnswered)
      pace.answered(ms, slot.isUnloaded && !(mayHaveQueued && pace.isSlower(ms)), {
        running: this.timely,
        extra,
        waiting: waiting.length,
        room: isPressing ? Infinity : lanes.reduce((room, { timely }) => room - timely, CEILING),
        isCalm: lanes.every((lane) => lane.#timelyExtra === 0),
      })
    else pace.failed(slot.tenant)
    this.running = this.running.filter((each) => each !== slot)
    if (hasAnswered && ms < CALLBACK_MS) this.#forgetLost()
  }

  #forgetLost(): void {
    const nowMs = monotonicMs()
    const lostMs = Math.max(LOST_MS, this.pace.overdueMs)
    const isLost = ({ startMs }: Slot): boolean => nowMs - startMs > lostMs
    if (this.running.some((slot) => slot.kind !== 'extra' && isLost(slot))) this.#lostAtMs = nowMs
    const hasRecovered = nowMs - this.#lostAtMs > RECOVERED_MS
    this.running = this.running.filter(
      (slot) => !isLost(slot) || (slot.kind === 'extra' && !hasRecovered),
    )
  }

  #nextRegular(census: Census): Waiter | undefined {
    if (this.idleMs >= PROBE_MS) return this.#firstOf(this.waiting, census, () => true)
    const given = this.waiting[0]?.claimant.concurrency
    const concurrency = typeof given === 'number' ? given : DEFAULT_CONCURRENCY
    // Timely callbacks in extra slots end soon, and leave their room to this one. A family that hangs does not wait for that.
    const isFull = given === undefined && census.extra > 0 && census.total >= concurrency
    if (isFull && this.idleMs < CALLBACK_MS) return undefined
    const regular = this.running.filter(({ kind }) => kind !== 'extra')
    if (regular.length >= concurrency - census.regular) return undefined
    const ofUsers = tally(regular.map(({ user }) => user))
    return this.#firstOf(
      this.waiting,
      census,
      ({ claimant }) => (ofUsers.get(claimant.user) ?? 0) < concurrency / 4,
    )
  }

  /** The waiter that gets a gained slot, or replaces a stuck callback: one that is overdue, or part of another tenant's crowd. */
  #nextExtra(census: Census): Waiter | undefined {
    const slow = this.#slow
    const replaced = this.#timelyExtra - this.pace.growth
    if (replaced >= Math.min(slow.length, MAX_REPLACED)) return undefined
    const crowds = tenantsWith(CROWD, slow)
    const overdue = countOf(slow, ({ isOverdue }) => isOverdue)
    const stuck = countOf(slow, ({ isOverdue, tenant }) => isOverdue || crowds.has(tenant))
    if (replaced >= stuck) return undefined
    // Requests that came with the stuck ones are more likely to hang too.
    const waiters = stuck > 0 ? this.waiting.toReversed() : this.waiting
    return this.#firstOf(waiters, census, (waiter, held) => {
      const { isGuest, concurrency } = waiter.claimant
      const suspicion = suspicionOf(waiter, census)
      if (typeof concurrency === 'number' || suspicion > 1) return false
      const limit = suspicion === 0 ? DEFAULT_CONCURRENCY : SUSPECT_CONCURRENCY
      if (concurrency === undefined && census.total >= limit) return false
      if (!isGuest && held >= DEFAULT_CONCURRENCY / 4) return false
      if (replaced < 0 && suspicion === 0) return true
      const isFirst = suspicion === 0 && !census.owners.has(ownerOf(waiter))
      return (
        replaced < (crowds.has(waiter.tenant) ? overdue : stuck) &&
        census.unproven < (isFirst ? CEILING : SUSPECT_CEILING)
      )
    })
  }

  /** Prefers waiters that share nothing with stuck callbacks, then pages that lack a channel, and then the user who holds the fewest slots. */
  #firstOf(
    waiters: readonly Waiter[],
    census: Census,
    mayStart: (waiter: Waiter, held: number) => boolean,
  ): Waiter | undefined {
    const ofUsers = tally(this.running.map(({ user }) => user))
    // A place in the queue costs the application nothing, so half a crowd is enough.
    const crowds = tenantsWith(CROWD / 2, this.#slow)
    const step = this.running.length + 1
    let first: Waiter | undefined
    let best = Infinity
    for (const waiter of waiters) {
      const { user, canWait, signal } = waiter.claimant
      const held = ofUsers.get(user) ?? 0
      const suspicion = suspicionOf(waiter, census) || Number(crowds.has(waiter.tenant))
      const rank = (2 * suspicion + (canWait ? 1 : 0)) * step + held
      if (rank < best && !signal.aborted && mayStart(waiter, held)) [first, best] = [waiter, rank]
      if (best === 0) break
    }
    return first
  }
}

/** Counts one for an overdue callback of the waiter's user, and one for its tenant. Either alone may be innocent. */
function suspicionOf(waiter: Waiter, { overdueOwners, overdueTenants }: Census): number {
  return Number(overdueOwners.has(ownerOf(waiter))) + Number(overdueTenants.has(waiter.tenant))
}

function ownerOf({ claimant }: Waiter): string | undefined {
  return claimant.user ?? claimant.credentials
}

/** The tenants that have at least so many of these callbacks. */
function tenantsWith(least: number, slots: readonly Slot[]): Set<string | undefined> {
  const counts = [...tally(slots.map(({ tenant }) => tenant))]
  return new Set(counts.flatMap(([tenant, count]) => (count >= least ? tenant : [])))
}

function countOf(slots: readonly Slot[], test: (slot: Slot) => boolean): number {
  return slots.filter(test).length
}

function tally(keys: readonly (string | undefined)[]): Map<string | undefined, number> {
  const counts = new Map<string | undefined, number>()
  for (const key of keys) if (key !== undefined) counts.set(key, (counts.get(key) ?? 0) + 1)
  return counts
}
