import type { Tail } from './tail.ts'

/** Gives each tail a slot that it keeps for life, so that an index is a cursor which no write or removal invalidates. */
export class ScanOrder {
  readonly #slots: (Tail | undefined)[] = []
  /** May have slots beyond the end. */
  #free: number[] = []

  add(tail: Tail): void {
    const { length } = this.#slots
    while ((this.#free.at(-1) ?? -1) >= length) this.#free.pop()
    tail.scanSlot = this.#free.pop() ?? length
    this.#slots[tail.scanSlot] = tail
  }

  delete({ scanSlot }: Tail): void {
    const slots = this.#slots
    slots[scanSlot] = undefined
    this.#free.push(scanSlot)
    slots.length = slots.findLastIndex((tail) => tail !== undefined) + 1
    if (this.#free.length > 2 * slots.length)
      this.#free = this.#free.filter((slot) => slot < slots.length)
  }

  /** The tails in `count` slots, and the next cursor. It counts down to 0, so new channels cannot keep an iteration from ending. */
  page(cursor: number, count: number): { readonly next: number; readonly tails: Tail[] } {
    const end = Math.min(cursor || Infinity, this.#slots.length)
    const next = Math.max(0, end - count)
    const slots = Array.from({ length: end - next }, (_, at) => this.#slots[next + at])
    return { next, tails: slots.filter((tail) => tail !== undefined) }
  }
}
