/** An entry of an {@link IdList}, which owns its links. */
export interface Listed<Entry> {
  readonly id: string
  older: Entry | undefined
  newer: Entry | undefined
}

/** Entries by id, oldest first. A `Map` alone finds its first entry only by skipping all the deleted ones. */
export class IdList<Entry extends Listed<Entry>> {
  readonly #byId = new Map<string, Entry>()
  #oldest: Entry | undefined
  #newest: Entry | undefined

  get size(): number {
    return this.#byId.size
  }

  get oldest(): Entry | undefined {
    return this.#oldest
  }

  get(id: string): Entry | undefined {
    return this.#byId.get(id)
  }

  values(): Iterable<Entry> {
    return this.#byId.values()
  }

  /** @param entry Its id is not in the list. */
  add(entry: Entry): void {
    entry.older = this.#newest
    if (this.#newest) this.#newest.newer = entry
    else this.#oldest = entry
    this.#newest = entry
    this.#byId.set(entry.id, entry)
  }

  delete(id: string): boolean {
    const entry = this.#byId.get(id)
    if (entry === undefined) return false
    const { older, newer } = entry
    if (older) older.newer = newer
    else this.#oldest = newer
    if (newer) newer.older = older
    else this.#newest = older
    entry.older = entry.newer = undefined
    return this.#byId.delete(id)
  }
}
