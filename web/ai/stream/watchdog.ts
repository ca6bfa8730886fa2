const RECHECK_MS = 1000
/** After a restart of the server, the producer may be back this much later than the reader: Redis clients back off too. */
const RETURN_MS = 7000

/** The limits and callbacks of a {@link Watchdog}. */
export interface WatchdogParts {
  readonly timeoutMs: number
  readonly offlineMs: number
  /** Asks the server whether the reader has every message. False if that is unknown. Never rejects. */
  isCurrent(): Promise<boolean>
  expired(cause: 'silent' | 'offline'): void
}

/** Bounds the wait for the next frame. Silence counts against the producer only once the server confirms it. */
export class Watchdog {
  readonly #parts: WatchdogParts
  #check: ReturnType<typeof setTimeout> | undefined
  #deadline: ReturnType<typeof setTimeout> | undefined
  #connectedMs = -Infinity
  /** Once for each frame, so that an unstable connection cannot hide a silent producer. */
  #mayExtend = true

  constructor(parts: WatchdogParts) {
    this.#parts = parts
  }

  /** Starts the wait over. */
  reset(): void {
    this.stop()
    this.#mayExtend = true
    this.#checkIn(this.#parts.timeoutMs)
  }

  /** The reader has a new connection. */
  connected(): void {
    this.#connectedMs = performance.now()
  }

  stop(): void {
    clearTimeout(this.#check)
    clearTimeout(this.#deadline)
    this.#check = this.#deadline = undefined
  }

  #checkIn(delayMs: number): void {
    const parts = this.#parts
    const check = setTimeout(() => {
      // Started here, so that a page that slept through both limits still has time to reconnect.
      this.#deadline ??= setTimeout(() => parts.expired('offline'), parts.offlineMs)
      void parts.isCurrent().then((isCurrent) => {
        if (check !== this.#check) return
        if (isCurrent) this.#silent()
        else this.#checkIn(RECHECK_MS)
      })
    }, delayMs)
    this.#check = check
  }

  #silent(): void {
    const leftMs =
      this.#connectedMs + Math.min(RETURN_MS, this.#parts.timeoutMs) - performance.now()
    if (leftMs <= 0 || !this.#mayExtend) return this.#parts.expired('silent')
    this.stop()
    this.#mayExtend = false
    this.#checkIn(leftMs)
  }
}
