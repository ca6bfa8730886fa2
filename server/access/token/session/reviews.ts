import type { Client } from '../../client/client.ts'
import type { Eventually } from '../../../foundation/base/eventually.ts'
import type { Scheduler } from '../../../foundation/base/scheduler.ts'
import type { Session } from './session.ts'

/** Judges a session by a change, which need not concern it. It may cut the session. @returns True if the change has hit it. */
type Judge = (client: Client, session: Session) => boolean

/** One change of users or issuers. */
interface Review {
  /** Counts from 1. */
  readonly number: number
  /** At least the sessions that it concerns; one may come twice. */
  readonly targets: () => Iterable<Client>
  readonly judge: Judge
  /** Sessions that its sweep has cut, and is yet to forget. */
  readonly cut: Client[]
  hit: number
  /** Settles with {@link hit} when it is over. */
  readonly over: Promise<number>
  readonly resolve: (hit: number) => void
}

/**
 * Judges live sessions by changes of users and issuers, in the order of the changes. Few sessions are judged within the call. Many are in
 * slices: a role of 100,000 held the event loop for seconds. Meanwhile a session that waits for its turn still receives messages, but it
 * is judged before it executes anything.
 */
export class Reviews {
  readonly #scheduler: Scheduler
  readonly #sessions: ReadonlyMap<Client, Session>
  /** Oldest first. */
  readonly #pending: Review[] = []
  #begun = 0

  constructor(scheduler: Scheduler, sessions: ReadonlyMap<Client, Session>) {
    this.#scheduler = scheduler
    this.#sessions = sessions
  }

  /** Number of reviews so far. None of them concerns a session that begins now. */
  get begun(): number {
    return this.#begun
  }

  get isUnderWay(): boolean {
    return this.#pending.length > 0
  }

  /** @returns The number of sessions that it hit, once this review and all before it are over. */
  begin(targets: Review['targets'], judge: Judge): Eventually<number> {
    const { promise: over, resolve } = Promise.withResolvers<number>()
    const review: Review = { number: ++this.#begun, targets, judge, cut: [], hit: 0, over, resolve }
    if (this.#pending.push(review) === 1) this.#run(review)
    return this.isUnderWay ? over : review.hit
  }

  /** Settles when the reviews so far are over. @returns Undefined if they are. */
  settled(): Promise<unknown> | undefined {
    return this.#pending.at(-1)?.over
  }

  /** Judges one client now, by all changes that it waits for. */
  catchUp(client: Client): void {
    if (this.#judge(client)) client.forget()
  }

  /** Judges all sessions now. */
  finish(): void {
    for (const { targets, cut } of this.#pending) {
      for (const client of targets()) this.catchUp(client)
      for (const client of cut) client.forget()
    }
    for (const { resolve, hit } of this.#pending.splice(0)) resolve(hit)
  }

  /** Cuts all sessions before it forgets any, so that the last one does not receive messages during the slow part. */
  #run(review: Review): void {
    const judge = (client: Client): void => {
      if (this.#judge(client)) review.cut.push(client)
    }
    this.#scheduler.forEach(review.targets(), judge, () => {
      this.#scheduler.forEach(
        review.cut,
        (client) => client.forget(),
        () => this.#end(review),
      )
    })
  }

  #end(review: Review): void {
    // `finish` has ended it.
    if (this.#pending[0] !== review) return
    this.#pending.shift()
    review.resolve(review.hit)
    const next = this.#pending.at(0)
    if (next) this.#scheduler.enqueue('reviews', () => this.#run(next))
  }

  /** @returns True if it has cut the client. */
  #judge(client: Client): boolean {
    const session = this.#sessions.get(client)
    if (session === undefined || client.closed) return false
    for (const review of this.#pending) {
      if (review.number <= session.reviewed) continue
      session.reviewed = review.number
      if (review.judge(client, session)) review.hit++
      if (client.closed) return true
    }
    return false
  }
}
