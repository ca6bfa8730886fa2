/** Rows that have differed this often in a row in the store's own renderings differ in every one, as with a time in them. */
const MAX_ECHOES = 3

/** Recognizes a new snapshot by its rows. Two queries can share a position, and an inline `initial` is a new object at each rendering. */
export class SnapshotChanges {
  #last: unknown
  #text: string | undefined
  #echoes = 0

  constructor(first: unknown) {
    this.#last = first
  }

  /**
   * @param value A snapshot with these rows adds nothing.
   * @param isEcho The store has caused this rendering. Since a new snapshot causes another, it could loop.
   */
  isNew(rows: unknown, value: unknown, isEcho: boolean): boolean {
    const last = this.#last
    if (rows === undefined || rows === last || this.#echoes >= MAX_ECHOES) return false
    const before = this.#text ?? textOf(last)
    const text = (this.#text = textOf(rows))
    this.#last = rows
    if (text === before || text === textOf(value)) return false
    this.#echoes = isEcho ? this.#echoes + 1 : 0
    return true
  }
}

/** A text by which rows are compared. */
export function textOf(value: unknown): string {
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
