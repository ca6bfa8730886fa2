import { isRepeat, summaryOf, type Summary } from '../../token/revoke/merge.ts'
import { isSubjectCutoff, quotaOf } from '../../token/revoke/revocation.ts'
import type { Revocation, RevocationOrder } from '../../token/revoke/revocation.ts'
import type { RevocationTable } from '../../token/revoke/table.ts'
import { subjectNameOf } from '../../token/revoke/user-pair.ts'
import type { Services } from '../context.ts'

/** Subjects that one call examines to make room. */
const MAX_EXAMINED = 1_000

interface Admission {
  /** To be added before the new records. */
  readonly summaries: readonly Summary[]
  /** The time of the new records. It follows the summaries of their subject, which would otherwise absorb them. */
  readonly atMs: number
}

/** Finds room for the records of one TOKEN REVOKE. @returns Undefined if there is none. */
export function admit(server: Services, orders: readonly RevocationOrder[]): Admission | undefined {
  const { config, control, sharedClock, tokens } = server
  const table = tokens.revocations
  // An older gateway would keep the summaries in addition to their records.
  const merges =
    config.boolean('token-merge-revocations') &&
    control.nodes.every(({ mergesRevocations }) => mergesRevocations)
  const summaries: Summary[] = []
  let atMs = Math.floor(sharedClock.wallMs())
  for (const order of orders) {
    const quota = quotaOf(order)
    const subject = isSubjectCutoff(order) ? subjectNameOf(order) : undefined
    let summary: Summary | undefined
    if (merges && subject !== undefined) {
      const repeats = [...table.subjects.of(subject)].filter((each) => isRepeat(each, order))
      summary = summaryOf(subject, mergeable(table, repeats))
    }
    if (!summary && table.usageOf(quota) >= 1) {
      summary = merges && quota === 'routine' ? summaryOfCrowded(table) : undefined
      if (!summary) return undefined
    }
    if (summary) summaries.push(summary)
    if (subject === undefined) continue
    for (const each of [...summaries, ...table.subjects.summariesOf(subject)]) {
      if (subjectNameOf(each) === subject) atMs = Math.max(atMs, each.atMs + 1)
    }
  }
  return { summaries, atMs }
}

/** Merges all but the newest cutoff of some subject. That may reject its older tokens altogether, which is safer than a failed removal. */
function summaryOfCrowded(table: RevocationTable): Summary | undefined {
  const { subjects } = table
  let examined = 0
  for (const subject of subjects.crowded) {
    if (examined++ === MAX_EXAMINED) break
    subjects.crowded.delete(subject)
    const records = mergeable(table, [...subjects.of(subject)])
    const older = records.sort((one, other) => one.atMs - other.atMs).slice(0, -1)
    for (const issuer of new Set(older.map((each) => each.issuer))) {
      const summary = summaryOf(
        subject,
        older.filter((each) => each.issuer === issuer),
      )
      if (summary) return summary
    }
  }
  return undefined
}

/** A cutoff in the future is often a mistake, so it keeps its id for `undo`. */
function mergeable(table: RevocationTable, records: readonly Revocation[]): Revocation[] {
  return records.filter(
    (each) => isSubjectCutoff(each) && each.expiresAtMs !== undefined && !table.isAhead(each),
  )
}
