import type { Glob } from '../../../shared/base/glob.ts'
import { MultiMap } from './set-map.ts'
import { SortedList } from './sorted-list.ts'

/** The part of a glob by which it is indexed. */
type Head = Pick<Glob, 'literalHead' | 'isLiteral'>

/**
 * Values by a glob, for finding those whose globs may overlap another. It compares only literal heads, so the caller must test each
 * candidate. Unlike a `PatternIndex`, it costs a plain name little more than a map entry.
 */
export class GlobIndex<V extends object> {
  readonly #values = new MultiMap<string, V>()
  readonly #keys: SortedList<string> | undefined
  /** The number of patterns by the length of their head. */
  readonly #headLengths = new Map<number, number>()

  /** @param isSorted Makes a search for a pattern cheap, and each change dearer. Otherwise that search reads all keys. */
  constructor(isSorted: boolean) {
    if (isSorted) this.#keys = new SortedList((a, b) => (a < b ? -1 : Number(a > b)))
  }

  add(glob: Head, value: V): void {
    const key = keyOf(glob)
    if (this.#values.add(key, value) === 1) this.#keys?.add(key)
    this.#count(glob, 1)
  }

  /** Call once for each {@link add}. */
  delete(glob: Head, value: V): void {
    const key = keyOf(glob)
    if (this.#values.delete(key, value) === 0) this.#keys?.delete(key)
    this.#count(glob, -1)
  }

  /** The first candidate that passes a test. The test may see a value twice, and must not change the index. */
  find({ literalHead, isLiteral }: Head, test: (value: V) => boolean): V | undefined {
    if (this.#values.size === 0) return undefined
    let found = isLiteral ? this.#findAt(literalHead, test) : this.#findBelow(literalHead, test)
    for (const length of this.#headLengths.keys()) {
      if (length <= literalHead.length)
        found ??= this.#findAt(`${literalHead.slice(0, length)}*`, test)
    }
    return found
  }

  #findAt(key: string, test: (value: V) => boolean): V | undefined {
    for (const value of this.#values.get(key)) if (test(value)) return value
    return undefined
  }

  #findBelow(head: string, test: (value: V) => boolean): V | undefined {
    for (const key of this.#keys?.from((each) => each >= head) ?? this.#values.keys()) {
      if (key.startsWith(head)) {
        const found = this.#findAt(key, test)
        if (found) return found
      } else if (this.#keys) break
    }
    return undefined
  }

  #count({ literalHead: { length }, isLiteral }: Head, change: number): void {
    if (isLiteral) return
    const count = (this.#headLengths.get(length) ?? 0) + change
    if (count > 0) this.#headLengths.set(length, count)
    else this.#headLengths.delete(length)
  }
}

function keyOf({ literalHead, isLiteral }: Head): string {
  return isLiteral ? literalHead : `${literalHead}*`
}
