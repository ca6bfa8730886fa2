// Counts round trips in virtual time, where only the network and timers take any.

import { vi } from 'vitest'

/** The delay to give each direction of a simulated network. It dwarfs the client's batching timers, and is below its timeouts. */
export const ONE_WAY_MS = 500

const MAX_ROUND_TRIPS = 60

/** Advances fake timers until `done` resolves or returns true. @returns The number of round trips that this took. */
export async function roundTrips(done: Promise<unknown> | (() => boolean)): Promise<number> {
  let isSettled = false
  const isDone = typeof done === 'function' ? done : () => isSettled
  void Promise.allSettled([done]).then(() => (isSettled = true))
  await vi.advanceTimersByTimeAsync(ONE_WAY_MS / 2)
  for (let count = 0; count <= MAX_ROUND_TRIPS; count++) {
    if (isDone()) return Promise.resolve(done).then(() => count)
    await vi.advanceTimersByTimeAsync(2 * ONE_WAY_MS)
  }
  throw new Error(`not done after ${MAX_ROUND_TRIPS} round trips`)
}
