import { UNKNOWN, type PublishAnswer } from '../answer.ts'
import { IdList, type Listed } from './id-list.ts'
import {
  GUESTS,
  GUESTS_PART,
  KEY_REUSED,
  NEARLY_FULL,
  ownerOf,
  SAMPLED_USERS,
  SWEPT_IDS,
  type IdLimits,
  type Once,
} from './once.ts'

type Done = (answer: PublishAnswer) => void

/** What was published under an id. */
interface Used extends Listed<Used> {
  readonly digest: string
  /** Monotonic milliseconds. */
  readonly endsMs: number
  /** By index: the first answer, or the repeats that wait for it. */
  readonly answers: (PublishAnswer | Done[] | undefined)[]
}

/** An id as a snapshot keeps it. */
export interface SavedId extends Pick<Once, 'user' | 'id'>, Pick<Used, 'digest' | 'endsMs'> {
  /** By index: the receivers of a message that was published. */
  readonly counts: readonly (number | undefined)[]
}

type NewId = Pick<
  Once,
  'user' | 'id' | 'isGuest' | 'isGenerated' | 'digest' | 'nowMs' | 'limits' | 'evicted' | 'lostMs'
>

/** The ids of one user, oldest first. */
type Ids = IdList<Used>

/** The ids of one process: of a standalone server, or of a gateway that may not keep data in its upstream. */
export class MemoryIds {
  readonly #users = new Map<string, Ids>()
  #rotation = this.#users.entries()
  /** A sample alone would miss a few busy users among many quiet ones. */
  #largest: Ids = new IdList()
  #size = 0

  get size(): number {
    return this.#size
  }

  /** Calls `publish` unless the id has an answer, or is waiting for one. Answers as `Broker.publish` does. */
  once(
    once: Once,
    publish: (done: Done) => PublishAnswer | undefined,
    done: Done,
  ): PublishAnswer | undefined {
    const { index, instead } = once
    const key = keyOf(once)
    // Older snapshots have a guest's ids, and generated ones, under the user's own name.
    const stored =
      this.#users.get(key.user)?.get(key.id) ?? this.#users.get(once.user)?.get(once.id)
    const known = stored && stored.endsMs > once.nowMs ? stored : undefined
    if (known && known.digest !== once.digest) return KEY_REUSED
    const first = known?.answers[index]
    if (first !== undefined) {
      once.isRepeat = true
      return Array.isArray(first) ? void first.push(done) : first
    }
    if (typeof instead === 'string') return instead
    const used = known ?? this.#add(once)
    if (this.#size >= once.limits.maxIds * NEARLY_FULL)
      once.share = (once.isGuest ? this.#users.get(GUESTS) : this.#largest)?.size
    const repeats: Done[] = []
    used.answers[index] = repeats
    const atOnce =
      instead ??
      publish((answer) => {
        this.#settle(once, used, answer)
        for (const one of [done, ...repeats]) one(answer)
      })
    if (atOnce !== undefined) this.#settle(once, used, atOnce)
    return atOnce
  }

  /** Removes the expired ids, one per step. */
  *expire(nowMs: number): Generator<void> {
    for (const [user, ids] of this.#users) {
      while (ids.oldest && ids.oldest.endsMs <= nowMs) yield this.#delete(ids, ids.oldest.id)
      if (this.#users.get(user)?.size === 0) this.#users.delete(user)
      yield
    }
    // An iterator that rests keeps the map's earlier tables alive.
    this.#nextUser(nowMs)
  }

  *saved(): Generator<SavedId> {
    for (const [user, ids] of this.#users) {
      for (const { id, digest, endsMs, answers } of ids.values()) {
        const counts = Array.from(answers, (one) => (typeof one === 'number' ? one : undefined))
        yield { user, id, digest, endsMs, counts }
      }
    }
  }

  /** Adds saved ids, within limits that may have been lowered since. */
  restore(saved: readonly SavedId[], limits: IdLimits, nowMs: number): void {
    for (const { user, id, digest, endsMs, counts } of saved) {
      const rest = { ...limits, windowMs: Math.min(limits.windowMs, endsMs - nowMs) }
      const { answers } = this.#add({ user, id, digest, nowMs, limits: rest, evicted: 0 })
      for (const [index, count] of counts.entries()) answers[index] = count
    }
  }

  /** A publish that certainly failed does not use up its id. */
  #settle(once: Once, used: Used, answer: PublishAnswer): void {
    used.answers[once.index] = typeof answer === 'number' || answer === UNKNOWN ? answer : undefined
    if (used.answers.some((one) => one !== undefined)) return
    const { user, id } = keyOf(once)
    const ids = this.#users.get(user)
    if (ids?.get(id) === used) this.#delete(ids, id)
  }

  #add(once: NewId): Used {
    const { digest, nowMs, limits } = once
    const { user, id } = keyOf(once)
    // Two, so that the rotation outruns new users.
    this.#nextUser(nowMs)
    this.#nextUser(nowMs)
    const own: Ids = this.#users.get(user) ?? new IdList()
    this.#delete(own, id)
    const youngEndsMs = limits.keptMs ? nowMs + limits.windowMs - limits.keptMs : Infinity
    const maxOwn = user === GUESTS ? Infinity : limits.maxIdsPerUser
    for (let left = SWEPT_IDS; left > 0 && own.size >= maxOwn; left--) {
      if ((own.oldest as Used).endsMs > youngEndsMs) break
      this.#evict(own, once)
    }
    while (this.#size >= limits.maxIds) {
      const others = Array.from({ length: SAMPLED_USERS }, () => this.#nextUser(nowMs) ?? own)
      for (const ids of others) this.#measure(ids)
      const largest = this.#largest.size > own.size ? this.#largest : own
      const guests = this.#users.get(GUESTS)
      const isGuestDue = guests && guests.size > limits.maxIds * GUESTS_PART
      if (this.#size >= limits.maxIds) this.#evict(isGuestDue ? guests : largest, once)
    }
    const used = {
      id,
      digest,
      endsMs: nowMs + limits.windowMs,
      answers: [undefined],
      older: undefined,
      newer: undefined,
    }
    own.add(used)
    this.#users.set(user, own)
    this.#size++
    this.#measure(own)
    return used
  }

  #measure(ids: Ids): void {
    if (ids.size > this.#largest.size) this.#largest = ids
  }

  /** The ids of the next user in rotation, after a sweep of the expired ones. */
  #nextUser(nowMs: number): Ids | undefined {
    const next = this.#rotation.next()
    const entry = next.done ? (this.#rotation = this.#users.entries()).next().value : next.value
    if (entry === undefined) return undefined
    const [user, ids] = entry
    for (let left = SWEPT_IDS; left > 0 && ids.oldest && ids.oldest.endsMs <= nowMs; left--)
      this.#delete(ids, ids.oldest.id)
    if (ids.size === 0) this.#users.delete(user)
    return ids
  }

  #evict(ids: Ids, once: NewId): void {
    const { oldest } = ids
    if (oldest === undefined) return
    if (oldest.endsMs > once.nowMs) {
      once.evicted++
      once.lostMs = Math.max(once.lostMs ?? 0, oldest.endsMs - once.nowMs)
    }
    this.#delete(ids, oldest.id)
  }

  #delete(ids: Ids, id: string): void {
    if (ids.delete(id)) this.#size--
  }
}

/** The list that has an id, and its name there. */
function keyOf(once: NewId): Pick<Once, 'user' | 'id'> {
  const { user, id, isGuest } = once
  return { user: ownerOf(once), id: isGuest ? `${user.length} ${user}${id}` : id }
}
