import { after, sleep, type Timer } from '../../../shared/base/clock.ts'
import { isRequestScoped } from '../requests/runtime.ts'
import { Lane, type Census, type Claimant, type Slot, type Waiter } from './callback-lane.ts'
import { CALLBACK_MS } from './callback-pace.ts'

/** While callbacks wait, the budget looks for overdue ones this often. */
const TICK_MS = 50

/** Waits for {@link CALLBACK_MS}, unless the controller is aborted or the page has gone. */
export async function waitFor(wait: AbortController, { waits }: Claimant): Promise<void> {
  waits.add(wait)
  await sleep(CALLBACK_MS, wait.signal)
  waits.delete(wait)
}

/** Ends a slot. Call it when the callback has really ended, also long after its timeout. */
export type Release = (hasAnswered: boolean) => void

/** Bounds the application's callbacks across token requests. */
export class CallbackBudget {
  readonly #lanes = new Map<string, Lane>()
  #tick: Timer | undefined

  /**
   * Waits for a slot. The caller runs the callback, so that it has the `AsyncLocalStorage` of its own request.
   *
   * @param tenant Callbacks with the same one are likely to hang together.
   * @param isEmptyHanded Reports whether the request would get 503 without this slot.
   * @returns Undefined if the request is shed, or has gone.
   */
  async take(
    family: string,
    tenant: string,
    claimant: Claimant,
    isEmptyHanded = (): boolean => true,
  ): Promise<Release | undefined> {
    const { signal, sinceMs } = claimant
    if (signal.aborted) return undefined
    const lane = this.#lanes.get(family) ?? new Lane()
    this.#lanes.set(family, lane)
    const { waiting } = lane
    let release: Release | undefined
    let wait: AbortController | undefined
    const waiter: Waiter = {
      claimant,
      tenant,
      admit: (slot) => {
        release = (hasAnswered) => this.#release(lane, slot, hasAnswered)
        wait?.abort(null)
      },
    }
    waiting.splice(waiting.findLastIndex((each) => each.claimant.sinceMs <= sinceMs) + 1, 0, waiter)
    this.#admit()
    // Waiting for a family that hangs would only hold up the page's other channels.
    if (!release && lane.idleMs < CALLBACK_MS) {
      wait = new AbortController()
      await waitFor(wait, claimant)
      // A family has gained slots only while its service is healthy. Its queue moves, so staying is faster than asking again.
      const isMoving = typeof claimant.concurrency !== 'number' && lane.pace.growth > 0
      if (!wait.signal.aborted && isMoving && isEmptyHanded()) await waitFor(wait, claimant)
    }
    if (!release) waiting.splice(waiting.indexOf(waiter), 1)
    return release
  }

  #admit(): void {
    this.#tick?.cancel()
    this.#tick = undefined
    let census: Census | undefined
    // Regular slots first, so that a family's extra ones give way to the others.
    for (const kind of ['regular', 'extra'] as const)
      for (const lane of this.#lanes.values())
        while (lane.waiting.length > 0 && lane.admit((census ??= this.#census()), kind))
          census = undefined
    for (const [family, lane] of this.#lanes) {
      if (lane.waiting.length > 0) this.#tick ??= after(TICK_MS, () => this.#admit())
      else if (lane.running.length === 0) this.#lanes.delete(family)
    }
  }

  #census(): Census {
    const census: Census = {
      regular: 0,
      total: 0,
      unproven: 0,
      timely: 0,
      extra: 0,
      owners: new Set(),
      overdueOwners: new Set(),
      overdueTenants: new Set(),
    }
    for (const lane of this.#lanes.values()) lane.addTo(census)
    return census
  }

  #release(lane: Lane, slot: Slot, hasAnswered: boolean): void {
    lane.end(slot, hasAnswered, [...this.#lanes.values()])
    this.#admit()
  }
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
