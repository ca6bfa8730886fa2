import type { LocalState } from '../../../fleet/control/journal.ts'
import { lineOfEntry, type LocalEntry } from './log.ts'

/** A gateway's {@link LocalState}, stored as entries of the token log. */
export class LoggedLocalState implements LocalState {
  readonly #values = new Map<string, string>()
  readonly #write: (lines: Buffer, count: number) => Promise<boolean>
  /** The last write. After a failure the log is rewritten from memory, so any later write also covers this one. */
  #written = Promise.resolve(true)
  #hasFailed = false

  /** @param write Appends entries and resolves after the fsync, with false on failure. */
  constructor(write: (lines: Buffer, count: number) => Promise<boolean>) {
    this.#write = write
  }

  get size(): number {
    return this.#values.size
  }

  get(key: string): string | undefined {
    return this.#values.get(key)
  }

  keys(): Iterable<string> {
    return this.#values.keys()
  }

  set(changes: ReadonlyMap<string, string | undefined>): Promise<boolean> {
    const entries = [...changes]
      .filter(([key, value]) => this.#values.get(key) !== value)
      .map(([key, value]): LocalEntry => ({ op: 'local', key, value: value ?? null }))
    if (entries.length === 0 && !this.#hasFailed) return this.#written
    for (const entry of entries) this.take(entry)
    const lines = Buffer.from(entries.map(lineOfEntry).join(''), 'latin1')
    this.#written = this.#write(lines, entries.length).then((isStored) => {
      this.#hasFailed = !isStored
      return isStored
    })
    return this.#written
  }

  /** Applies an entry read from the file. */
  take({ key, value }: LocalEntry): void {
    if (value === null) this.#values.delete(key)
    else this.#values.set(key, value)
  }

  /** The entries for a compacted log. */
  *entries(): IterableIterator<LocalEntry> {
    for (const [key, value] of this.#values) yield { op: 'local', key, value }
  }
}
