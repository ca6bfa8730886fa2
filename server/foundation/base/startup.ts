import { keepProcessAlive, type Clock } from './clock.ts'

const POLL_MS = 10
/** The wait is counted in polls, so that an application that blocks the event loop while it loads does not use it up. */
const MAX_POLLS = 300

/** Holds work for up to 3 s while a gateway first connects to its upstream. It happens once: later outages fail fast. */
export class Startup {
  /** Settles when work may go on, in the order in which it came, or fail. Undefined if nothing has to wait. */
  pending: Promise<void> | undefined = undefined
  readonly #clock: Clock
  #release = (): void => {}

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Holds work until none of the parts has a problem. */
  begin(parts: readonly { readonly problems: readonly string[] }[]): void {
    const isReady = (): boolean => parts.every(({ problems }) => problems.length === 0)
    if (isReady()) return
    let polls = 0
    const timers = [
      this.#clock.every(POLL_MS, () => {
        if (++polls >= MAX_POLLS || isReady()) this.end()
      }),
      // An application may await a publish before it has any socket.
      keepProcessAlive(),
    ]
    this.pending = new Promise((resolve) => {
      this.#release = () => {
        for (const timer of timers) timer.cancel()
        resolve()
      }
    })
  }

  /** Releases all work. It may be called at any time. */
  end(): void {
    this.pending = undefined
    this.#release()
  }
}
