/** Adds a value to the set of a key. @returns True if the key is new. */
export function addTo<K, V>(sets: Map<K, Set<V>>, key: K, value: V): boolean {
  const known = sets.get(key)
  if (known) known.add(value)
  else sets.set(key, new Set([value]))
  return known === undefined
}

/** Deletes a value from the set of a key, and the key with its last value. @returns True if the key is gone. */
export function deleteFrom<K, V>(sets: Map<K, Set<V>>, key: K, value: V): boolean {
  const known = sets.get(key)
  return known?.delete(value) === true && known.size === 0 && sets.delete(key)
}

/** Values of a key up to which an array holds them. */
const MAX_ARRAY_VALUES = 16

/** Objects by key, in the order of their addition. Most keys have few, which need a fraction of a set's memory. */
export class MultiMap<K, V extends object> {
  readonly #values = new Map<K, V | V[] | Set<V>>()

  /** The number of keys. */
  get size(): number {
    return this.#values.size
  }

  keys(): IterableIterator<K> {
    return this.#values.keys()
  }

  get(key: K): readonly V[] | ReadonlySet<V> {
    return this.#get(key)
  }

  /** @returns The number of the key's values. */
  add(key: K, value: V): number {
    const known = this.#values.get(key)
    if (known instanceof Set) return known.add(value).size
    if (known === undefined) return this.#set(key, [value])
    return this.#set(key, Array.isArray(known) ? known.concat([value]) : [known, value])
  }

  /** @returns The number of the key's values. */
  delete(key: K, value: V): number {
    if (this.#values.get(key) === value) return this.#set(key, [])
    const known = this.#get(key)
    if (known instanceof Set) {
      known.delete(value)
      return known.size > MAX_ARRAY_VALUES ? known.size : this.#set(key, [...known])
    }
    const at = known.indexOf(value)
    return at < 0 ? known.length : this.#set(key, known.toSpliced(at, 1))
  }

  #get(key: K): V[] | Set<V> {
    const known = this.#values.get(key) ?? []
    return Array.isArray(known) || known instanceof Set ? known : [known]
  }

  #set(key: K, values: V[]): number {
    const { 0: first, length } = values
    if (first === undefined) this.#values.delete(key)
    else if (length === 1) this.#values.set(key, first)
    else this.#values.set(key, length > MAX_ARRAY_VALUES ? new Set(values) : values)
    return length
  }
}
