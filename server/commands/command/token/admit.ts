import { summaryOf, type Summary } from '../../../access/token/revoke/merge.ts'
import {
  isChannelRecheck,
  isSubjectCutoff,
  quotaOf,
} from '../../../access/token/revoke/revocation.ts'
import type { Quota, Revocation, RevocationOrder } from '../../../access/token/revoke/revocation.ts'
import { hasRunOut, isRecent, revives, settles } from '../../../access/token/revoke/settling.ts'
import type { RevocationTable } from '../../../access/token/revoke/table.ts'
import { subjectNameOf } from '../../../access/token/revoke/user-pair.ts'
import type { Services } from '../context.ts'

/** Subjects that one call examines to make room. */
const MAX_EXAMINED = 1_000

interface Admission {
  /** To be added before the new records. */
  readonly summaries: readonly Summary[]
  /** The time of the new records. It follows the summaries of their subject, which would otherwise absorb them. */
  readonly atMs: number
}

/** Finds room for the records of one TOKEN REVOKE. @returns The quota that has none. */
export function admit(server: Services, orders: readonly RevocationOrder[]): Admission | Quota {
  const { sharedClock, tokens } = server
  const table = tokens.revocations
  const summaries: Summary[] = []
  const nowMs = Math.floor(sharedClock.wallMs())
  let atMs = nowMs
  table.shortenIfFull()
  for (const order of orders) {
    const quota = quotaOf(order)
    const isMerged = isChannelRecheck(order) || isSubjectCutoff(order)
    let summary = isMerged ? summaryOfRepeats(table, order, nowMs) : undefined
    if (!summary && table.usageOf(quota) >= 1) {
      if (isMerged) summary = summaryAtLimit(table, table.subjects.repeatsOf(order), nowMs)
      if (quota === 'routine') summary ??= summaryOfCrowded(table, nowMs)
      if (!summary) return quota
    }
    if (summary) summaries.push(summary)
    if (!settles(order)) continue
    const own = summaries.filter((each) => subjectNameOf(each) === subjectNameOf(order))
    for (const each of [...own, ...table.subjects.summariesOf(order)])
      atMs = Math.max(atMs, each.atMs + 1)
  }
  return { summaries, atMs }
}

/**
 * A summary has the time of its newest call, and so gives the provisional tokens of the others more time. That is harmless if the new call
 * revokes those tokens, or if the time of all calls has run out.
 */
function summaryOfRepeats(
  table: RevocationTable,
  order: RevocationOrder,
  nowMs: number,
): Summary | undefined {
  const repeats = mergeable(table, table.subjects.repeatsOf(order))
  const merged = isRecent(order, repeats, nowMs)
    ? repeats
    : repeats.filter((each) => hasRunOut(each, nowMs))
  return summaryOf(merged)
}

/** To make room, a summary may give provisional tokens more time, unless they have expired. */
function summaryAtLimit(
  table: RevocationTable,
  records: readonly Revocation[],
  nowMs: number,
): Summary | undefined {
  const merged = mergeable(table, records)
  const summary = summaryOf(merged)
  return summary && !merged.some((each) => revives(summary, each, nowMs)) ? summary : undefined
}

/** Merges all but the newest cutoff of some subject. That may reject its older tokens altogether, which is safer than a failed removal. */
function summaryOfCrowded(table: RevocationTable, nowMs: number): Summary | undefined {
  const { subjects } = table
  let examined = 0
  for (const subject of subjects.crowded) {
    if (examined++ === MAX_EXAMINED) break
    subjects.crowded.delete(subject)
    const records = mergeable(table, [...subjects.of(subject)])
    const older = records.sort((one, other) => one.atMs - other.atMs).slice(0, -1)
    for (const issuer of new Set(older.map((each) => each.issuer))) {
      const merged = older.filter((each) => each.issuer === issuer)
      const summary = summaryAtLimit(table, merged, nowMs)
      if (summary) return summary
    }
  }
  return undefined
}

/** A cutoff in the future is often a mistake, so it keeps its id for `undo`. */
function mergeable(table: RevocationTable, records: readonly Revocation[]): Revocation[] {
  return records.filter(
    (each) => settles(each) && each.expiresAtMs !== undefined && !table.isAhead(each),
  )
}
