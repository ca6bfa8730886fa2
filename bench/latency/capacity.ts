import type { Trial } from './generator.ts'

/** Capacity is the highest rate with a p99 latency below this. */
export const P99_LIMIT_MS = 20

/** The search ends once the failing rate is at most this factor above the passing one. */
const RESOLUTION = 1.06

/** One pause of a shared machine can spoil a trial, so a rate fails only if it fails this often. */
const ATTEMPTS = 2

/** Above this, the server is overloaded and another attempt is pointless. */
const HOPELESS_MS = 200

/** Halvings of the first rate, after which the capacity counts as 0. */
const MOST_HALVINGS = 4

type Outcome = Pick<Trial, 'p99Ms' | 'planned' | 'published'>

export function isSustained({ p99Ms, planned, published }: Outcome): boolean {
  // The last messages of a trial may be cut off by its end.
  return p99Ms < P99_LIMIT_MS && published >= planned * 0.99
}

/** Doubles the rate until it fails, then bisects. Yields each rate to try, so that several servers can alternate. */
export function* findCapacity(firstRate: number): Generator<number, number, Outcome> {
  let passed = 0
  let failed = Infinity
  let rate = firstRate
  while (failed > Math.max(passed * RESOLUTION, passed + 1, firstRate / 2 ** MOST_HALVINGS)) {
    if (yield* sustains(rate)) passed = rate
    else failed = rate
    if (failed === Infinity) rate *= 2
    else rate = Math.round(passed === 0 ? rate / 2 : Math.sqrt(passed * failed))
  }
  return passed
}

function* sustains(rate: number): Generator<number, boolean, Outcome> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const outcome = yield rate
    if (isSustained(outcome)) return true
    if (outcome.p99Ms > HOPELESS_MS) break
  }
  return false
}
