import { MultiMap } from '../../base/set-map.ts'
import { absorbs, isSummary } from './merge.ts'
import type { Revocation } from './revocation.ts'
import { subjectNameOf } from './user-pair.ts'

/** Revocations by the subject that they name. */
export class SubjectIndex {
  /** The records that name no subject. */
  readonly general = new Set<Revocation>()
  /** Subjects with more than two records, which merging may reduce, longest first. */
  readonly crowded = new Set<string>()
  readonly #records = new MultiMap<string, Revocation>()
  readonly #summaries = new MultiMap<string, Revocation>()

  of(subject: string): Iterable<Revocation> {
    return this.#records.get(subject)
  }

  summariesOf(subject: string): Iterable<Revocation> {
    return this.#summaries.get(subject)
  }

  add(record: Revocation): void {
    const subject = subjectNameOf(record)
    if (subject === undefined) return void this.general.add(record)
    if (this.#records.add(subject, record) > 2) this.crowded.add(subject)
    if (isSummary(record)) this.#summaries.add(subject, record)
  }

  delete(record: Revocation): void {
    const subject = subjectNameOf(record)
    if (subject === undefined) return void this.general.delete(record)
    if (this.#records.delete(subject, record) <= 2) this.crowded.delete(subject)
    this.#summaries.delete(subject, record)
  }

  /** Reports whether a summary in the index replaces a record. */
  isAbsorbed(record: Revocation): boolean {
    const summaries = this.summariesOf(subjectNameOf(record) ?? '')
    return [...summaries].some((summary) => absorbs(summary, record))
  }

  /** The records in the index that this one replaces. */
  absorbedBy(record: Revocation): Revocation[] {
    if (!isSummary(record)) return []
    return [...this.of(subjectNameOf(record) ?? '')].filter((each) => absorbs(record, each))
  }
}
