import { existsSync, readFileSync } from 'node:fs'
import { scanLog, type LogEntry } from './log.ts'
import { idOf, type Revocation } from './revocation.ts'
import { SubjectIndex } from './subjects.ts'

/**
 * Counts the revocations in effect in a token log that no server has open.
 *
 * @param except Another log of the same fleet. Those that it mentions do not count.
 * @throws If a log cannot be read.
 */
export function countRevocations(path: string, nowMs: number, except = ''): number {
  const known = revocationsIn(except)
  return [...revocationsIn(path)].filter(
    ([id, record]) =>
      record && !record.isMerged && (record.expiresAtMs ?? Infinity) > nowMs && !known.has(id),
  ).length
}

/** The revocations that a token log mentions, by id; undefined for a lifted or merged one. */
function revocationsIn(path: string): Map<number, Revocation | undefined> {
  const gone = new Map<number, undefined>()
  const stored = new StoredRevocations((id) => gone.set(id, undefined))
  if (existsSync(path)) scanLog(readFileSync(path), path, (entry) => stored.take(entry))
  return new Map<number, Revocation | undefined>([...gone, ...stored.records])
}

/** Replays a token log. Records are merged in its order, so that lifting a summary also lifts what it has absorbed. */
export class StoredRevocations {
  readonly records = new Map<number, Revocation>()
  readonly #subjects = new SubjectIndex()
  readonly #onGone: (id: number, isAbsorbed: boolean) => void

  /** @param onGone Called for each record that is lifted or absorbed. */
  constructor(onGone: (id: number, isAbsorbed: boolean) => void) {
    this.#onGone = onGone
  }

  take(entry: LogEntry): void {
    if (entry.op === 'revoke') this.#add(entry.record)
    else if (entry.op === 'lift') this.#delete(entry.id, false)
    else if (entry.op === 'register') {
      const id = idOf(entry.key)
      if (id === undefined) return
      if (typeof entry.value === 'object' && entry.value !== null) this.#add(entry.value)
      else this.#delete(id, false)
    }
  }

  #add(record: Revocation): void {
    if (this.#subjects.isAbsorbed(record)) return this.#delete(record.id, true)
    for (const { id } of this.#subjects.absorbedBy(record)) this.#delete(id, true)
    this.#unindex(record.id)
    this.records.set(record.id, record)
    this.#subjects.add(record)
  }

  #delete(id: number, isAbsorbed: boolean): void {
    this.#unindex(id)
    this.records.delete(id)
    this.#onGone(id, isAbsorbed)
  }

  #unindex(id: number): void {
    const known = this.records.get(id)
    if (known) this.#subjects.delete(known)
  }
}
