// The promise that holds at every moment: a list that says `live` has loaded after each message that is over 5 s old, and that load
// began at most 65 s ago. It is checked whenever the status or the rows change, for the whole time since the last such change.

const GRACE_MS = 5000
const MAX_AGE_MS = 60_000
/** Virtual timers are rounded up to whole milliseconds. */
const ROUNDING_MS = 2

export class Bound {
  violation
  #promises
  #isLive = false
  #checkedMs = 0
  /** When the page requested the rows that it shows. */
  #requestedMs = -Infinity
  /** The times of the changes that those rows may lack. */
  #changesMs = []

  /** @param promises `hasAge`: the minute applies. */
  constructor(promises) {
    this.#promises = promises
  }

  status(status) {
    this.check()
    this.#isLive = status === 'live'
  }

  /** A message has arrived, or for the element, a reload has begun. */
  changed() {
    this.#changesMs.push(Date.now())
  }

  shown(requestedMs) {
    this.check()
    this.#requestedMs = requestedMs
  }

  check() {
    // The rows and the status change one after the other, which no page paints.
    const hasLasted = Date.now() > this.#checkedMs
    this.#checkedMs = Date.now()
    if (!this.#isLive || !hasLasted) return
    const isOver = (sinceMs, limitMs) => Date.now() - sinceMs > limitMs + ROUNDING_MS
    const waitingMs = this.#changesMs.find((ms) => ms > this.#requestedMs)
    if (this.#requestedMs === -Infinity) this.violation ??= 'is live before it has loaded'
    else if (isOver(waitingMs, GRACE_MS)) this.violation ??= 'is live and over 5 s behind a message'
    else if (this.#promises.hasAge && isOver(this.#requestedMs, MAX_AGE_MS + GRACE_MS))
      this.violation ??= 'is live and over a minute old'
  }
}
