import type { Start } from './gap-recovery.ts'

/** Recognizes a new snapshot by its rows. Two queries can share a position, and an inline `initial` is a new object at each rendering. */
export class SnapshotChanges {
  #last: Start<unknown>
  #text: string | undefined
  /** The rendering that a new snapshot causes may still come. */
  #isEcho = false

  constructor(first: Start<unknown>) {
    this.#last = first
  }

  /** @param value A snapshot with these rows adds nothing. */
  isNew(start: Start<unknown>, value: unknown): boolean {
    const last = this.#last
    if (start.initial === undefined || start.initial === last.initial) return false
    const before = this.#text ?? textOf(last.initial)
    const text = (this.#text = textOf(start.initial))
    this.#last = start
    // An `initial` that differs at each rendering, as with a time in it, must not cause renderings in a loop.
    if (this.#isEcho && start.from === last.from) return false
    return text !== before && text !== textOf(value)
  }

  /** The store shows a new snapshot. */
  shown(): void {
    this.#isEcho = true
    setTimeout(() => (this.#isEcho = false))
  }
}

function textOf(value: unknown): string {
  try {
    return JSON.stringify([value], (_key, each: unknown) => {
      if (each instanceof Map || each instanceof Set) return [...each] as unknown[]
      return typeof each === 'bigint' ? String(each) : each
    })
  } catch {
    // It has a cycle.
    return ''
  }
}
