// Repeated sign-outs and removals of a user, and rechecks of a channel, are merged into a summary: an ordinary record with the latest of
// their cutoffs. It has a new id, so undoing one call never lifts another.
//
// No deletions are logged or shared. Each server drops a record only while it holds a summary that absorbs it, so the order in which
// records arrive, and the loss of any of them, cannot make a revoked token valid.

import { SUMMARY_REASONS, summaryKindOf } from '../../../../shared/protocol/texts.ts'
import type { Revocation, RevocationOrder } from './revocation.ts'
import { subjectNameOf } from './user-pair.ts'

/** A summary that has no id yet. */
export type Summary = RevocationOrder & Pick<Revocation, 'atMs' | 'hit'>

export function isSummary(record: Revocation): boolean {
  return summaryKindOf(record) !== undefined
}

/** The empty user name is valid, so that user's reason is quoted if it would mark a summary. */
export function unmarked(order: RevocationOrder, by: string): RevocationOrder {
  const { reason } = order
  return summaryKindOf({ by, reason }) ? { ...order, reason: `"${reason}"` } : order
}

/** Reports whether two records of one subject, or two rechecks of channels, deny the same, apart from their cutoffs. */
export function isRepeat(one: RevocationOrder, other: RevocationOrder): boolean {
  return (
    one.kind === other.kind &&
    one.target === other.target &&
    one.issuer === other.issuer &&
    one.only === other.only
  )
}

/** Reports whether a summary replaces a record of its subject. The strict order of times keeps two summaries from dropping each other. */
export function absorbs(summary: Revocation, record: Revocation): boolean {
  const isCovered = isWidened(summary)
    ? summary.issuer === record.issuer
    : isRepeat(summary, record) && !isWidened(record)
  return (
    isCovered &&
    record.atMs < summary.atMs &&
    (record.beforeMs ?? Infinity) <= (summary.beforeMs ?? 0) &&
    (record.expiresAtMs ?? Infinity) <= (summary.expiresAtMs ?? 0)
  )
}

/**
 * Summarizes records of one subject and issuer, each with a cutoff and an expiry. Unless they are repeats, the summary is a sign-out.
 *
 * @returns Undefined if that would save nothing.
 */
export function summaryOf(records: readonly Revocation[]): Summary | undefined {
  const last = records.at(-1)
  if (last === undefined || records.length < 2) return undefined
  const max = (field: 'beforeMs' | 'expiresAtMs' | 'atMs'): number =>
    records.reduce((ms, record) => Math.max(ms, record[field] ?? 0), 0)
  const summary = {
    ...last,
    beforeMs: max('beforeMs'),
    expiresAtMs: max('expiresAtMs'),
    atMs: max('atMs') + 1,
    hit: records.reduce((total, { hit }) => total + hit, 0),
    reason: SUMMARY_REASONS.repeats,
  }
  if (records.every((record) => isRepeat(record, last) && !isWidened(record))) return summary
  const target = subjectNameOf(last) ?? ''
  const signOut = { kind: 'sub', target, scope: undefined, only: undefined } as const
  return {
    ...summary,
    ...signOut,
    issuedByMs: undefined,
    reason: SUMMARY_REASONS.widened,
    message: '',
  }
}

function isWidened(record: Revocation): boolean {
  return record.kind === 'sub' && summaryKindOf(record) === 'widened'
}
