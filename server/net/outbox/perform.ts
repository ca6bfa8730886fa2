// Performs a batch in order. Publishes and revocations never overlap, so a message that follows a revocation starts only when every
// gateway has confirmed it or is fenced.

import { BackendError } from '../../../shared/operations/error.ts'
import type { Invoke } from '../../../shared/operations/methods.ts'
import { invokeInProcess, type InProcessHost } from '../api/in-process.ts'
import type { LineLog } from '../../foundation/base/log.ts'
import { UNKNOWN, type PublishAnswer } from '../../fleet/broker/answer.ts'
import type { Broker } from '../../fleet/broker/broker.ts'
import { idLimitsOf, type IdLimits, type Once } from '../../fleet/broker/once/once.ts'
import type { Message } from '../../core/pubsub/registry.ts'
import type { Counters } from '../../commands/stats/counters.ts'
import { orderOf, readCall, type Call, type CallsHost } from './calls.ts'
import { cutoffsOf, type CutoffsHost } from './cutoffs.ts'
import { Hold } from './problem.ts'
import type { Batch, Outcome } from './tables.ts'

/** The actor in the audit log. */
const ACTOR = 'outbox.respcast'

/** The owner of the publish ids. No user has a name with a space, so none can use up or evict them. */
const ID_OWNER = 'the outbox'

const CONCURRENT_REVOCATIONS = 32

/** The parts of the server that calls act on. */
export type PerformHost = InProcessHost &
  CallsHost &
  CutoffsHost & { readonly broker: Broker; readonly counters: Counters; readonly log: LineLog }

/** The outcome of a batch, and why it ended early if it failed. */
export interface Performed extends Outcome {
  hold?: Hold | undefined
}

/** Performs batches. */
export class Performer {
  readonly #host: PerformHost
  readonly #invoke: Invoke
  readonly #mayContinue: () => boolean

  /** @param mayContinue Once it is false, the rest of a batch is left to the next one. */
  constructor(host: PerformHost, mayContinue: () => boolean) {
    this.#host = host
    this.#invoke = invokeInProcess(host, ACTOR)
    this.#mayContinue = mayContinue
  }

  /** @throws {Hold} If the lock is lost. */
  async perform(batch: Batch): Promise<Performed> {
    const { calls, hold } = await this.#read(batch)
    const result: Performed = { done: [], invalid: new Map(), renewed: [] }
    for (const run of runsOf(calls)) {
      const count = run[0]?.revocation
        ? await this.#revokeAll(batch, run, result)
        : await this.#publishAll(batch, run, result)
      for (const { row, error } of run.slice(0, count)) {
        result.done.push(row)
        if (error !== undefined) result.invalid.set(row.id, error)
      }
      if (count < run.length) return result
    }
    return { ...result, hold }
  }

  /** The calls before the first that holds the outbox. */
  async #read({ rows }: Batch): Promise<{ calls: Call[]; hold?: Hold }> {
    const slice = this.#host.scheduler.timeSlice()
    const calls: Call[] = []
    for (const row of rows) {
      if (slice.isOver) await slice.next()
      const call = readCall(this.#host, row)
      if (call instanceof Hold) return { calls, hold: call }
      calls.push(call)
    }
    return { calls }
  }

  /** @returns The number of leading calls that are done. */
  async #revokeAll(batch: Batch, run: readonly Call[], result: Performed): Promise<number> {
    // A statement that changes many rows often repeats a call. All of them committed before this cutoff.
    const keys = run.map(({ revocation }) => JSON.stringify(revocation))
    const distinct = [...new Set(keys)].map((key) => run[keys.indexOf(key)] as Required<Call>)
    const orders = distinct.map(({ revocation }) => orderOf(revocation))
    const cutoffs = await cutoffsOf(this.#host, orders)
    // A revocation drops its readers' queued output, so the messages before it are written first.
    await this.#host.scheduler.timeSlice().next()
    while (!batch.hasLease) await batch.ping()
    if (!this.#mayContinue()) return 0
    const errors = await Promise.all(distinct.map((call, at) => this.#revoke(call, cutoffs[at])))
    const at = errors.findIndex((error) => error !== undefined)
    const failed = distinct[at]
    if (!failed) return run.length
    result.hold = failedAt(failed, `${errors[at]?.code} ${errors[at]?.message}`)
    return run.indexOf(failed)
  }

  async #revoke(
    { row, revocation: { name, input } }: Required<Call>,
    beforeMs: number | undefined,
  ): Promise<BackendError | undefined> {
    try {
      await this.#invoke(name, { ...input, beforeMs }, {})
    } catch (error) {
      if (!(error instanceof BackendError)) throw error
      if (error.code !== 'MISCONF') return error
      this.#host.counters.outbox.notDurable++
      this.#host.peerLog.write('outboxNotDurable', () => ({ id: row.id }))
    }
    return undefined
  }

  /** Pipelines the messages, and stops at the first failure that it sees. @returns The number of leading calls that are done. */
  async #publishAll(batch: Batch, run: readonly Call[], result: Performed): Promise<number> {
    const { broker, config, scheduler } = this.#host
    const slice = scheduler.timeSlice()
    const limits = idLimitsOf(config)
    const all = run.flatMap(({ row, messages = [] }, callAt) =>
      messages.map((message, at) => ({ callAt, message, id: `${row.id} ${row.time} ${at}` })),
    )
    const pending: Promise<PublishAnswer>[] = []
    let hasFailed = false
    for (const { message, id } of all) {
      if (slice.isOver) await slice.next()
      if (broker.isFull) await new Promise<void>((resolve) => broker.whenRoom(resolve))
      while (!batch.hasLease) await batch.ping()
      if (hasFailed || !this.#mayContinue()) break
      const { promise, resolve } = Promise.withResolvers<PublishAnswer>()
      const hasMore = pending.push(promise) < all.length
      this.#publish(message, { id, limits, hasMore }, (answer) => {
        hasFailed ||= typeof answer === 'string'
        resolve(answer)
      })
    }
    const answers = await Promise.all(pending)
    const failedIndex = answers.findIndex((answer) => typeof answer === 'string')
    const count = all[failedIndex === -1 ? answers.length : failedIndex]?.callAt ?? run.length
    if (failedIndex === -1) return count
    const [failure, ...later] = answers.slice(failedIndex)
    result.hold = failedAt(run[count] as Call, String(failure))
    // A later message has overtaken it. With its old id it would not be repeated, and pages would end on the older one.
    if (
      later.some(
        (answer) => typeof answer === 'number' || (answer === UNKNOWN && answer !== failure),
      )
    )
      result.renewed.push(...run.slice(count).map(({ row }) => row))
    return count
  }

  #publish(
    message: Message,
    { id, limits, hasMore }: { id: string; limits: IdLimits; hasMore: boolean },
    done: (answer: PublishAnswer) => void,
  ): void {
    const { broker, clock, counters, followers } = this.#host
    const once: Once = {
      user: ID_OWNER,
      id,
      // An id names one row, so it needs no digest of the message.
      digest: 'row',
      index: 0,
      hasMore,
      instead: undefined,
      limits,
      nowMs: clock.monotonicMs(),
      isRepeat: false,
      evicted: 0,
    }
    const count = (answer: PublishAnswer): void => {
      if (once.isRepeat) counters.publishRepeats++
      else if (typeof answer === 'number') counters.messagesPublished++
      done(answer)
    }
    followers.expectBurst(message.key)
    const answer =
      limits.windowMs > 0
        ? broker.publishOnce(message, once, count)
        : broker.publish(message, count)
    if (answer !== undefined) count(answer)
  }
}

/** Splits calls into groups that can be in flight together. */
function runsOf(calls: readonly Call[]): Call[][] {
  const runs: Call[][] = []
  for (const call of calls) {
    const run = runs.at(-1)
    const fits = call.revocation
      ? run?.[0]?.revocation && run.length < CONCURRENT_REVOCATIONS
      : !run?.[0]?.revocation
    if (run && fits) run.push(call)
    else runs.push([call])
  }
  return runs
}

function failedAt({ row: { id } }: Call, cause: string): Hold {
  return new Hold(`call ${id} failed: ${cause}`, 'It is tried again until it succeeds.', id)
}
