// `SUB jwt:42` has two readings: the user that Respcast shows under that name, and a subject that is literally `jwt:42`. The server
// cannot know which subjects exist, so it revokes both. Each reading is an ordinary record.
// The two are listed and lifted as one.

import { unescapeName } from '../../client/describe.ts'
import { subjectOf } from '../../../../shared/protocol/subject.ts'
import type { Revocation, RevocationOrder } from './revocation.ts'

/** Looks up a revocation by its id. */
export interface RecordLookup {
  get(id: number): Revocation | undefined
}

/** The records of one TOKEN REVOKE: the name as it was typed, then the user of that name, if it is a user's name. */
export type RecordPair =
  | readonly [typed: Revocation]
  | readonly [typed: Revocation, user: Revocation]

/** The name after `SUB` or `FOR SUB`. */
export function subjectNameOf({
  kind,
  target,
  scope,
}: Pick<RevocationOrder, 'kind' | 'target' | 'scope'>): string | undefined {
  if (kind === 'sub') return target
  return scope?.kind === 'sub' ? scope.name : undefined
}

/** Reads a name as Respcast shows it: a user name, or a subject with the escapes of CLIENT LIST. */
export function readShownName(shown: string): { readonly sub: string; readonly issuer?: string } {
  const name = unescapeName(shown)
  return subjectOf(name) ?? { sub: name }
}

/** The same order for the user that is shown under its subject's name. Undefined if that is no other, or `FROM` excludes it. */
export function userOrderOf(order: RevocationOrder): RevocationOrder | undefined {
  const typed = subjectNameOf(order) ?? ''
  const { sub, issuer = order.issuer } = readShownName(typed)
  if (sub === typed || (order.issuer ?? issuer) !== issuer) return undefined
  return order.kind === 'sub'
    ? { ...order, issuer, target: sub }
    : { ...order, issuer, scope: { kind: 'sub', name: sub } }
}

/** The records that were made by the same command as this one. They have consecutive ids and the same time. */
export function pairOf(record: Revocation, records: RecordLookup): RecordPair {
  const previous = records.get(record.id - 1)
  if (previous && isPair(previous, record)) return [previous, record]
  const next = records.get(record.id + 1)
  return next && isPair(record, next) ? [record, next] : [record]
}

const COMPARED = ['kind', 'target', 'issuer', 'only', 'hard', 'beforeMs', 'expiresAtMs'] as const

function isPair(typed: Revocation, user: Revocation): boolean {
  if (typed.atMs !== user.atMs || typed.by !== user.by) return false
  const expected = userOrderOf(typed)
  return (
    expected !== undefined &&
    subjectNameOf(expected) === subjectNameOf(user) &&
    COMPARED.every((field) => expected[field] === user[field])
  )
}
