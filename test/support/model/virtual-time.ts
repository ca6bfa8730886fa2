import { setImmediate as drained } from 'node:timers/promises'

/** State of the process, such as the callback budget, must not see the monotonic clock go back. */
let lastMs = 0

class Timer {
  isCancelled = false
  constructor(dueMs, callback) {
    this.dueMs = dueMs
    this.callback = callback
  }
  unref() {
    return this
  }
}

/** Replaces the timers and clocks of the process until `restore`. Unlike Vitest's fake timers, it also works in a script. */
export class VirtualTime {
  nowMs = 0
  /** The next one is last. */
  #timers = []
  #restores = []

  constructor(startMs) {
    const wallMs = () => startMs + this.nowMs
    this.replace(globalThis, 'setTimeout', (callback, ms) => this.#add(callback, ms))
    const clear = clearTimeout
    this.replace(globalThis, 'clearTimeout', (timer) =>
      timer instanceof Timer ? (timer.isCancelled = true) : clear(timer),
    )
    class VirtualDate extends Date {
      static now = wallMs
      constructor(at = wallMs()) {
        super(at)
      }
    }
    this.replace(globalThis, 'Date', VirtualDate)
    const originMs = lastMs
    this.replace(performance, 'now', () => (lastMs = originMs + this.nowMs))
  }

  /** Replaces a further property until `restore`. */
  replace(owner, name, value) {
    const before = Object.getOwnPropertyDescriptor(owner, name)
    Object.defineProperty(owner, name, { value, configurable: true, writable: true })
    this.#restores.push(() =>
      before ? Object.defineProperty(owner, name, before) : delete owner[name],
    )
  }

  /** Fires the timers that fall due, and runs all promises after each. */
  async pass(ms) {
    const endMs = this.nowMs + ms
    let same = 0
    await drained()
    while (this.#timers.at(-1)?.dueMs <= endMs) {
      const timer = this.#timers.pop()
      if (timer.isCancelled) continue
      same = timer.dueMs === this.nowMs ? same + 1 : 0
      if (same > 10_000) throw new Error(`time stands still: ${timer.callback}`)
      this.nowMs = timer.dueMs
      timer.callback()
      await drained()
    }
    this.nowMs = endMs
  }

  restore() {
    for (const restore of this.#restores.splice(0)) restore()
  }

  #add(callback, ms) {
    const timer = new Timer(this.nowMs + (ms > 0 ? Math.ceil(ms) : 0), callback)
    this.#timers.splice(
      this.#timers.findLastIndex(({ dueMs }) => dueMs > timer.dueMs) + 1,
      0,
      timer,
    )
    return timer
  }
}
