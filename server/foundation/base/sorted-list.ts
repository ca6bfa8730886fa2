/** A block is split above this length, which bounds the items that one change moves. */
const MAX_BLOCK_ITEMS = 32

/** The first index below `length` that passes a test which all later ones pass too; `length` if there is none. */
export function firstIndex(length: number, passes: (index: number) => boolean): number {
  let [low, high] = [0, length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (passes(middle)) high = middle
    else low = middle + 1
  }
  return low
}

/** A sorted set that adds, deletes and seeks by binary search. An item's order must not change while it is in the list. */
export class SortedList<T> {
  readonly #compare: (a: T, b: T) => number
  /** None is empty. */
  readonly #blocks: T[][] = []

  readonly #rankOf: ((item: T) => number) | undefined
  /** A rank between each two blocks, if items have ranks. Searching these reads no item, each of which is a cache miss in a large list. */
  readonly #bounds: number[] = []

  /** @param compare Zero only for the same item. @param rankOf The number that `compare` sorts by first, if there is one. */
  constructor(compare: (a: T, b: T) => number, rankOf?: (item: T) => number) {
    this.#compare = compare
    this.#rankOf = rankOf
  }

  get first(): T | undefined {
    return this.#blocks[0]?.[0]
  }

  add(item: T): void {
    const [at, index] = this.#seekNear(item, (other) => this.#compare(other, item) > 0)
    const block = this.#blocks[at]
    if (block === undefined) return void this.#blocks.push([item])
    if (index === block.length) block.push(item)
    else block.splice(index, 0, item)
    if (block.length <= MAX_BLOCK_ITEMS) return
    if (this.#rankOf) this.#bounds.splice(at, 0, this.#rankOf(block[MAX_BLOCK_ITEMS / 2] as T))
    this.#blocks.splice(
      at,
      1,
      block.slice(0, MAX_BLOCK_ITEMS / 2),
      block.slice(MAX_BLOCK_ITEMS / 2),
    )
  }

  delete(item: T): void {
    const [at, index] = this.#seekNear(item, (other) => this.#compare(other, item) >= 0)
    const block = this.#blocks[at]
    if (block === undefined || block[index] !== item) return
    if (block.length > 1) return void block.splice(index, 1)
    this.#blocks.splice(at, 1)
    this.#bounds.splice(Math.max(at - 1, 0), 1)
  }

  /** Iterates from the first item that passes a test which all later ones pass too. The list must not change meanwhile. */
  *from(passes: (item: T) => boolean): IterableIterator<T> {
    for (let [at, index] = this.#seek(passes); at < this.#blocks.length; at++, index = 0) {
      const block = this.#blocks[at] as T[]
      while (index < block.length) yield block[index++] as T
    }
  }

  /**
   * Iterates while the list may change. It can still yield an item that was just deleted, or miss one that was just added.
   *
   * @param side Negative for the items before the starting point, and positive for those after it. By default it starts at an end.
   */
  *walk(isReversed = false, side = (_item: T): number => (isReversed ? -1 : 1)): Generator<T> {
    for (let sideOf = side; ;) {
      const items = isReversed ? this.#before(sideOf) : this.#after(sideOf)
      const last = items.at(-1)
      if (last === undefined) return
      yield* items
      sideOf = (item) => this.#compare(item, last)
    }
  }

  #after(side: (item: T) => number): T[] {
    const [at, index] = this.#seek((item) => side(item) > 0)
    return this.#blocks[at]?.slice(index) ?? []
  }

  #before(side: (item: T) => number): T[] {
    const [at, index] = this.#seek((item) => side(item) >= 0)
    return (
      (index > 0 ? this.#blocks[at]?.slice(0, index) : this.#blocks[at - 1])?.toReversed() ?? []
    )
  }

  /** {@link #seek} among the blocks that can hold an item. */
  #seekNear(item: T, passes: (item: T) => boolean): [at: number, index: number] {
    if (this.#rankOf === undefined) return this.#seek(passes)
    const [bounds, rank] = [this.#bounds, this.#rankOf(item)]
    const first = firstIndex(bounds.length, (at) => (bounds[at] as number) >= rank)
    const last = firstIndex(bounds.length, (at) => (bounds[at] as number) > rank)
    return this.#seek(passes, first, last)
  }

  /** The block and index of the first item that passes, or the end of the last block. */
  #seek(
    passes: (item: T) => boolean,
    first = 0,
    last = this.#blocks.length - 1,
  ): [at: number, index: number] {
    const blocks = this.#blocks
    const at = first + firstIndex(last - first, (one) => passes(blocks[first + one]?.at(-1) as T))
    const block = blocks[at] ?? []
    return [at, firstIndex(block.length, (index) => passes(block[index] as T))]
  }
}
