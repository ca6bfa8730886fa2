import { MultiMap } from '../../../foundation/base/set-map.ts'
import { absorbs, isRepeat, isSummary } from './merge.ts'
import { isChannelRecheck, type Revocation, type RevocationOrder } from './revocation.ts'
import { subjectNameOf } from './user-pair.ts'

/** Records that one summary can replace, by a name that they have in common. */
class Groups {
  readonly records = new MultiMap<string, Revocation>()
  readonly summaries = new MultiMap<string, Revocation>()
}

/** Revocations by the subject that they name, and rechecks by their channel. */
export class SubjectIndex {
  /** The records that name no subject. */
  readonly general = new Set<Revocation>()
  /** Subjects with more than two records, which merging may reduce, longest first. */
  readonly crowded = new Set<string>()
  readonly #ofSubjects = new Groups()
  readonly #ofChannels = new Groups()

  of(subject: string): Iterable<Revocation> {
    return this.#ofSubjects.records.get(subject)
  }

  /** The records that deny the same as an order, apart from their cutoffs. */
  repeatsOf(order: RevocationOrder): Revocation[] {
    return [...this.#groupOf(order, 'records')].filter((record) => isRepeat(record, order))
  }

  /** The summaries of an order's subject or, for a channel's recheck, of its channel. */
  summariesOf(order: RevocationOrder): Iterable<Revocation> {
    return this.#groupOf(order, 'summaries')
  }

  add(record: Revocation): void {
    const subject = subjectNameOf(record)
    const groups = this.#groupsOf(record)
    const count = groups?.records.add(subject ?? record.target, record) ?? 0
    if (isSummary(record)) groups?.summaries.add(subject ?? record.target, record)
    if (subject === undefined) this.general.add(record)
    else if (count > 2) this.crowded.add(subject)
  }

  delete(record: Revocation): void {
    const subject = subjectNameOf(record)
    const groups = this.#groupsOf(record)
    const count = groups?.records.delete(subject ?? record.target, record) ?? 0
    groups?.summaries.delete(subject ?? record.target, record)
    if (subject === undefined) this.general.delete(record)
    else if (count <= 2) this.crowded.delete(subject)
  }

  /** Reports whether a summary in the index replaces a record. */
  isAbsorbed(record: Revocation): boolean {
    for (const summary of this.summariesOf(record)) if (absorbs(summary, record)) return true
    return false
  }

  /** The records in the index that this one replaces. */
  absorbedBy(record: Revocation): Revocation[] {
    if (!isSummary(record)) return []
    return [...this.#groupOf(record, 'records')].filter((each) => absorbs(record, each))
  }

  #groupOf(order: RevocationOrder, part: keyof Groups): Iterable<Revocation> {
    return this.#groupsOf(order)?.[part].get(subjectNameOf(order) ?? order.target) ?? []
  }

  #groupsOf(order: RevocationOrder): Groups | undefined {
    if (subjectNameOf(order) !== undefined) return this.#ofSubjects
    return isChannelRecheck(order) ? this.#ofChannels : undefined
  }
}
