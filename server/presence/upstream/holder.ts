import { randomBytes } from 'node:crypto'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import { type DataLink, runScript } from '../../fleet/upstream/data-link.ts'
import type { LocalMember, StateWrite } from '../store.ts'
import { writeProfile } from './codec.ts'
import { APPLY, BATCH_CHANGES, RENEW } from './scripts.ts'

const RENEW_MS = 1_000
const MAX_CALLS_IN_FLIGHT = 4

/** The results of {@link APPLY} and {@link RENEW}. */
const LAPSED = 0
const DONE = 1
/** Further results of {@link APPLY}, for a state that it has not set. */
export const NO_MEMBER = 2
export const HAS_STATE = 3

interface Change {
  readonly kind: 'join' | 'restore' | 'leave'
  readonly member: LocalMember
}

export interface HolderParts {
  readonly clock: Clock
  readonly link: Pick<DataLink, 'run'>
  readonly scheduler: Scheduler
  /** The classes of events, as the scripts take them. */
  readonly events: string
  /** A room of each rule, for which each renewal checks the permissions. */
  readonly sampleRooms: readonly string[]
  readonly leaseMs: () => number
  /** The upstream has created it. */
  readonly created: () => void
  /** It has written the members that it began with. */
  readonly restored: () => void
  /** It has lapsed or a script has failed, so the upstream may lack some of its members. */
  readonly failed: () => void
}

/**
 * This gateway's members in the upstream, under one lease. Whatever goes wrong, the repair is a new holder that writes them all again. Only
 * the latest change of each member waits to be written, so the backlog is bounded by the members.
 */
export class Holder {
  readonly id = randomBytes(8).toString('hex')
  /** It has sent a change. */
  mayHoldMembers = false
  readonly #parts: HolderParts
  readonly #changes = new Map<string, Change>()
  readonly #timer: Timer
  #state: 'new' | 'restoring' | 'current' | 'stopped' = 'new'
  /** Of the members that it began with, so many at the front of the backlog may be unwritten. */
  #unrestored: number
  #sent = 0
  #answered = 0
  /** The call that carries the last of those members, once it is sent. */
  #lastRestore: number | undefined
  #isFlushDue = false
  #isRenewing = false

  constructor(parts: HolderParts, members: Iterable<LocalMember>) {
    this.#parts = parts
    for (const member of members) this.#changes.set(keyOf(member), { kind: 'restore', member })
    this.#unrestored = this.#changes.size
    this.#timer = parts.clock.every(RENEW_MS, () => this.#renew())
    try {
      this.#renew()
    } catch (error) {
      // The caller never gets this holder, and so could not stop it.
      this.stop()
      throw error
    }
  }

  get isCreated(): boolean {
    return this.#state === 'restoring' || this.#state === 'current'
  }

  /** The upstream has accepted the members that it began with. */
  get isCurrent(): boolean {
    return this.#state === 'current'
  }

  /** The changes that are not sent yet. */
  get backlog(): number {
    return this.#changes.size
  }

  stop(): void {
    this.#state = 'stopped'
    this.#timer.cancel()
  }

  write(kind: 'join' | 'leave', member: LocalMember): void {
    this.#changes.set(keyOf(member), { kind, member })
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#parts.scheduler.enqueue('presence', () => {
      this.#isFlushDue = false
      this.flush()
    })
  }

  /** Sends waiting changes, so that a read that follows includes them. */
  flush(): void {
    while (
      this.isCreated &&
      this.#changes.size > 0 &&
      this.#sent - this.#answered < MAX_CALLS_IN_FLIGHT
    ) {
      const args: string[] = []
      let count = 0
      for (const key of this.#changes.keys()) {
        args.push(...this.#take(key))
        if (++count === BATCH_CHANGES) break
      }
      this.#unrestored -= count
      this.#apply(args, () => {})
    }
    if (this.#state !== 'restoring' || this.#unrestored > 0) return
    // The earlier holders may end only once the upstream has accepted all of them.
    this.#lastRestore ??= this.#sent
    if (this.#answered < this.#lastRestore) return
    this.#state = 'current'
    this.#parts.restored()
  }

  /** @param done Gets the result of {@link APPLY}; undefined if the call failed. */
  setState(
    target: Pick<LocalMember, 'room' | 'user'>,
    { state, ttlMs = 0, onlyIfUnset }: StateWrite,
    done: (result: number | undefined) => void,
  ): void {
    const kind = `state ${ttlMs} ${onlyIfUnset ? 'nx' : ''}`
    const change = [kind, target.room, target.user, writeProfile({ info: undefined, state })]
    this.#apply([...this.#take(keyOf(target)), ...change], done)
  }

  /** Removes a member's waiting change. @returns Its script arguments; none if there is no change. */
  #take(key: string): string[] {
    const change = this.#changes.get(key)
    if (change === undefined) return []
    this.#changes.delete(key)
    const { kind, member } = change
    if (this.#changes.size === 0) this.#unrestored = 0
    return [kind, member.room, member.user, kind === 'leave' ? '' : writeProfile(member)]
  }

  #apply(changes: readonly string[], done: (result: number | undefined) => void): void {
    const { link, events } = this.#parts
    this.#sent++
    this.mayHoldMembers = true
    const args = (): string[] => [this.id, events, ...changes]
    runScript(link, APPLY, args, (reply) => {
      this.#answered++
      const hasFailed = reply === undefined || reply === LAPSED
      done(hasFailed ? undefined : Number(reply))
      if (hasFailed) this.#fail()
      else this.flush()
    })
  }

  #renew(): void {
    if (this.#isRenewing) return
    this.#isRenewing = true
    const { link, events, sampleRooms, leaseMs, created } = this.#parts
    const args = (): string[] => [this.id, events, `${leaseMs()}`, this.#state, ...sampleRooms]
    runScript(link, RENEW, args, (reply) => {
      this.#isRenewing = false
      if (this.#state === 'stopped') return
      if (reply === undefined || reply === LAPSED) return this.#fail()
      if (this.#state === 'new') {
        this.#state = 'restoring'
        this.flush()
        created()
      }
      if (reply !== DONE) this.#renew()
    })
  }

  #fail(): void {
    if (this.#state !== 'stopped') this.#parts.failed()
  }
}

function keyOf({ room, user }: Pick<LocalMember, 'room' | 'user'>): string {
  return `${room.length} ${room}${user}`
}
