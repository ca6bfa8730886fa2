import { monotonicMs, sleep } from '../../../shared/base/clock.ts'
import { isRequestScoped } from '../requests/runtime.ts'

/** The default of the route's `concurrency`. With a pool of ten connections, the application's own query waits for a few of ours. */
export const DEFAULT_CONCURRENCY = 32

/** The time limit of a channel's callback, and of the wait for a slot. */
export const CALLBACK_MS = 5_000

/** A family whose callbacks all hang may start another this often. They may never end, and only a new one can show the recovery. */
const PROBE_MS = 10_000

/** A callback of this age stops counting when a later one of its family answers in time: it is lost, and not queued. */
const LOST_MS = 30_000

/** The request for which callbacks run. */
export interface Claimant {
  /** Undefined before the session lookup. */
  readonly user: string | undefined
  /** Monotonic. Older requests go first, so that some finish when not all can. */
  readonly sinceMs: number
  /** Its channels stay live meanwhile, so pages that wait for theirs go first. */
  readonly canWait?: boolean
  readonly concurrency: number
  /** Aborted when the page has gone. */
  readonly signal: AbortSignal
  /** Aborted with `signal`. Node.js would warn of as many listeners. */
  readonly waits: Set<AbortController>
}

/** Waits for {@link CALLBACK_MS}, unless the controller is aborted or the page has gone. */
export async function waitFor(wait: AbortController, { waits }: Claimant): Promise<void> {
  waits.add(wait)
  await sleep(CALLBACK_MS, wait.signal)
  waits.delete(wait)
}

/** Ends a slot. Call it when the callback has really ended, also long after its timeout. */
export type Release = (hasAnswered: boolean) => void

interface Slot {
  readonly user: string | undefined
  readonly startMs: number
}

interface Waiter {
  readonly claimant: Claimant
  admit(release: Release): void
}

/** The callbacks of one family. Both lists are oldest first. */
interface Lane {
  running: Slot[]
  readonly waiting: Waiter[]
}

/**
 * Bounds the application's callbacks across token requests. A family gets at most half of the slots that the others leave, and one user
 * at most a quarter of all. An idle family always gets one.
 */
export class CallbackBudget {
  readonly #lanes = new Map<string, Lane>()

  /**
   * Waits for a slot. The caller runs the callback, so that it has the `AsyncLocalStorage` of its own request.
   *
   * @returns Undefined if the request is shed, or has gone.
   */
  async take(family: string, claimant: Claimant): Promise<Release | undefined> {
    const { signal, sinceMs } = claimant
    if (signal.aborted) return undefined
    const lane = this.#lanes.get(family) ?? { running: [], waiting: [] }
    this.#lanes.set(family, lane)
    const { waiting } = lane
    let release: Release | undefined
    let wait: AbortController | undefined
    const waiter: Waiter = {
      claimant,
      admit(given) {
        release = given
        wait?.abort(null)
      },
    }
    waiting.splice(waiting.findLastIndex((each) => each.claimant.sinceMs <= sinceMs) + 1, 0, waiter)
    this.#admit()
    // Waiting for a family that hangs would only hold up the page's other channels.
    if (!release && idleMs(lane) < CALLBACK_MS) {
      wait = new AbortController()
      await waitFor(wait, claimant)
    }
    if (!release) waiting.splice(waiting.indexOf(waiter), 1)
    return release
  }

  #admit(): void {
    let used = 0
    for (const { running } of this.#lanes.values()) used += running.length
    for (const [family, lane] of this.#lanes) {
      for (let waiter; (waiter = nextOf(lane, used)); used++) {
        const slot = { user: waiter.claimant.user, startMs: monotonicMs() }
        lane.waiting.splice(lane.waiting.indexOf(waiter), 1)
        lane.running.push(slot)
        waiter.admit((hasAnswered) => this.#release(lane, slot, hasAnswered))
      }
      if (lane.running.length + lane.waiting.length === 0) this.#lanes.delete(family)
    }
  }

  #release(lane: Lane, slot: Slot, hasAnswered: boolean): void {
    const nowMs = monotonicMs()
    const isHealthy = hasAnswered && nowMs - slot.startMs < CALLBACK_MS
    lane.running = lane.running.filter(
      (each) => each !== slot && !(isHealthy && nowMs - each.startMs > LOST_MS),
    )
    this.#admit()
  }
}

/** The age of a family's newest running callback. */
function idleMs({ running }: Lane): number {
  return monotonicMs() - (running.at(-1)?.startMs ?? -Infinity)
}

/** The oldest request of the user with the fewest running callbacks, if there is a slot for it. */
function nextOf(lane: Lane, used: number): Waiter | undefined {
  const { running, waiting } = lane
  const concurrency = waiting[0]?.claimant.concurrency
  if (concurrency === undefined) return undefined
  const isProbe = idleMs(lane) >= PROBE_MS
  if (!isProbe && running.length >= concurrency - used) return undefined
  const counts = new Map<string | undefined, number>()
  for (const { user } of running)
    if (user !== undefined) counts.set(user, (counts.get(user) ?? 0) + 1)
  let next: Waiter | undefined
  let best = Infinity
  for (const waiter of waiting) {
    const { user, canWait, signal } = waiter.claimant
    const count = counts.get(user) ?? 0
    const rank = count + (canWait ? running.length + 1 : 0)
    if (rank < best && (isProbe || count < concurrency / 4) && !signal.aborted)
      [next, best] = [waiter, rank]
    if (best === 0) break
  }
  return next
}

/** Shared, because serverless code makes a backend for each request. */
const ofProcess = new CallbackBudget()

/** The budget of the process, or of one request where none may wait for another. */
export function callbackBudget(): CallbackBudget {
  return isRequestScoped() ? new CallbackBudget() : ofProcess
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
