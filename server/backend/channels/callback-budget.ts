// Queues the application's callbacks across token requests. Each template has a `Lane`, which says who may start.

import { monotonicMs, sleep } from '../../../shared/base/clock.ts'
import { isRequestScoped } from '../requests/runtime.ts'
import { Lane, type Owner, type Slot } from './callback-lane.ts'

/** The time limit of a channel's callback, and of one wait for a slot. */
export const CALLBACK_MS = 5_000

/** The limits without a number as `concurrency`. With a pool of ten, the application's own query then waits for a few of ours. */
const DEFAULT_LIMITS = { total: 32, templateShare: 7 / 8 }

/** With `auto`, a template gains a slot for each such time that its oldest request has waited. */
const WAIT_PER_SLOT_MS = 10

/** The request for which callbacks run. */
export interface Claimant extends Omit<Owner, 'tenant' | 'name'> {
  /** Monotonic. Older requests go first, so that some finish when not all can. */
  readonly sinceMs: number
  /** Its channels stay live meanwhile, so pages that wait for theirs go first. */
  readonly canWait?: boolean
  /** The route's option. */
  readonly concurrency: number | 'auto' | undefined
  /** Aborted when the page has gone. */
  readonly signal: AbortSignal
  /** Aborted with `signal`. Node.js would warn of as many listeners. */
  readonly waits: Set<AbortController>
}

/** Ends a slot. Call it when the callback has really ended, also long after its timeout. */
export type Release = (hasAnswered: boolean) => void

interface Waiter extends Claimant, Owner {
  admit(slot: Slot): void
}

interface Queue {
  readonly lane: Lane
  /** Oldest request first. */
  readonly waiting: Waiter[]
  /** The slots gained with `auto`, which take none from other templates. */
  growth: number
}

/** Bounds the callbacks that run at once. */
export class CallbackBudget {
  readonly #queues = new Map<string, Queue>()

  /**
   * Waits for a slot. The caller runs the callback, so that it has the `AsyncLocalStorage` of its own request.
   *
   * @param isEmptyHanded Reports whether the request would get 503 without this slot.
   * @returns Undefined if the request is shed, or has gone.
   */
  async take(
    template: string,
    subject: Pick<Owner, 'tenant' | 'name'>,
    claimant: Claimant,
    isEmptyHanded = (): boolean => true,
  ): Promise<Release | undefined> {
    if (claimant.signal.aborted) return undefined
    const queue = this.#queues.get(template) ?? { lane: new Lane(), waiting: [], growth: 0 }
    this.#queues.set(template, queue)
    const { lane, waiting } = queue
    let release: Release | undefined
    let wait: AbortController | undefined
    const admit = (slot: Slot): void => {
      release = (hasAnswered) => {
        if (claimant.concurrency === 'auto') queue.growth = growthAfter(queue, slot, hasAnswered)
        for (const each of this.#queues.values()) each.lane.noteEnd(slot)
        lane.end(slot, hasAnswered, () => this.#admit())
      }
      wait?.abort(null)
    }
    const waiter: Waiter = { ...claimant, ...subject, admit }
    waiting.splice(waiting.findLastIndex(({ sinceMs }) => sinceMs <= waiter.sinceMs) + 1, 0, waiter)
    this.#admit()
    // Waiting for a template that hangs would only hold up the page's other channels.
    const mayWait = (): boolean =>
      !release &&
      !claimant.signal.aborted &&
      monotonicMs() - (lane.newest?.startMs ?? Infinity) < CALLBACK_MS
    if (mayWait()) await waitFor((wait = new AbortController()), claimant)
    // In a queue that moves, staying is faster than asking again.
    if (mayWait() && isEmptyHanded()) await waitFor((wait = new AbortController()), claimant)
    if (!release) waiting.splice(waiting.indexOf(waiter), 1)
    return release
  }

  #admit(): void {
    for (const [template, queue] of this.#queues) {
      while (this.#admitNext(queue));
      if (queue.waiting.length === 0 && !queue.lane.newest) this.#queues.delete(template)
    }
  }

  /** @returns False if no waiter may start. */
  #admitNext(queue: Queue): boolean {
    const { lane, waiting, growth } = queue
    if (!waiting[0]) return false
    const { concurrency } = waiting[0]
    const { total, templateShare } =
      typeof concurrency === 'number' ? { total: concurrency, templateShare: 0.5 } : DEFAULT_LIMITS
    let [others, probes] = [0, 0]
    for (const each of this.#queues.values()) {
      if (each !== queue) others += Math.max(0, each.lane.count('regular') - each.growth)
      probes += each.lane.count('probe')
    }
    const size = Math.max(1, (total - others) * templateShare) + growth
    const regular = firstOf(queue, lane.shares(size))
    const waiter = regular ?? firstOf(queue, lane.probes(probes < total))
    if (!waiter) return false
    waiting.splice(waiting.indexOf(waiter), 1)
    waiter.admit(lane.start(waiter, regular ? 'regular' : 'probe'))
    return true
  }
}

/** Prefers pages that lack a channel, and then those whose tenant and user hold the fewest slots. */
function firstOf(
  { lane, waiting }: Queue,
  mayStart?: (owner: Owner) => boolean,
): Waiter | undefined {
  if (!mayStart) return undefined
  let first: Waiter | undefined
  let best = Infinity
  for (const waiter of waiting) {
    const rank = lane.rankOf(waiter) + (waiter.canWait ? 2 ** 32 : 0)
    if (rank < best && !waiter.signal.aborted && mayStart(waiter)) [first, best] = [waiter, rank]
    if (best === 0) break
  }
  return first
}

/** One slot for each answer doubles the load in a round, so twice the latency must still be in time. */
function growthAfter({ waiting, growth }: Queue, { startMs }: Slot, hasAnswered: boolean): number {
  const nowMs = monotonicMs()
  if (2 * (nowMs - startMs) > CALLBACK_MS) return Math.floor(growth / 2)
  // An answer from a cache says nothing about the service.
  if (hasAnswered && waiting[0] && nowMs - startMs < WAIT_PER_SLOT_MS) return growth
  const waitedMs = Math.min(nowMs - (waiting[0]?.sinceMs ?? nowMs), CALLBACK_MS)
  return hasAnswered && growth < waitedMs / WAIT_PER_SLOT_MS ? growth + 1 : Math.max(growth - 1, 0)
}

/** Shared, because serverless code makes a backend for each request. */
const ofProcess = new CallbackBudget()

/** The budget of the process, or of one request where none may wait for another. */
export function callbackBudget(): CallbackBudget {
  return isRequestScoped() ? new CallbackBudget() : ofProcess
}

/** Waits for {@link CALLBACK_MS}, unless the controller is aborted or the page has gone. */
export async function waitFor(wait: AbortController, { waits }: Claimant): Promise<void> {
  waits.add(wait)
  await sleep(CALLBACK_MS, wait.signal)
  waits.delete(wait)
}

/** Runs a callback in its slot. */
export async function runIn<Result>(
  release: Release,
  callback: () => Result | PromiseLike<Result>,
): Promise<Result> {
  let hasAnswered = false
  try {
    const result = await callback()
    hasAnswered = true
    return result
  } finally {
    release(hasAnswered)
  }
}
