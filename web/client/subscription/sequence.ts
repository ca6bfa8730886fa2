import type { Position } from '../../../shared/protocol/position.ts'

/** Keeps the messages and events of a subscription in order while an asynchronous schema validates one of them. */
export class Sequence {
  /** For each waiting step, the position up to which the application has everything before it. */
  #waiting: (Position | undefined)[] = []
  #last: Promise<void> = Promise.resolve()

  get length(): number {
    return this.#waiting.length
  }

  get position(): Position | undefined {
    return this.#waiting[0]
  }

  /** Calls `use` once the value is there and all earlier steps have run: at once, if it can. Neither may fail. */
  run<Value>(
    value: Value | Promise<Value>,
    position: Position | undefined,
    use: (value: Value) => void,
  ): void {
    const waiting = this.#waiting
    if (waiting.length === 0 && !(value instanceof Promise)) return use(value)
    waiting.push(position)
    this.#last = this.#last.then(async () => {
      const settled = await value
      if (waiting !== this.#waiting) return
      waiting.shift()
      use(settled)
    })
  }

  /** Drops the waiting steps. */
  clear(): void {
    this.#waiting = []
    this.#last = Promise.resolve()
  }
}
