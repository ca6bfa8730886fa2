import { existsSync, readFileSync } from 'node:fs'
import { IDS_PER_NODE } from '../../../../shared/base/id.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { MultiMap } from '../../../foundation/base/set-map.ts'
import { createFileNow } from '../../../foundation/storage/files.ts'
import type { AuditEntry } from '../../../access/token/revoke/audit.ts'
import { withDerivedId } from '../../../access/token/revoke/collision.ts'
import {
  encodeEntry,
  LOG_HEADER,
  scanLog,
  type LogEntry,
} from '../../../access/token/revoke/log.ts'
import { isSubjectCutoff, type Revocation } from '../../../access/token/revoke/revocation.ts'
import { StoredRevocations } from '../../../access/token/revoke/stored.ts'
import { nextIdOf } from '../../../access/token/revoke/table.ts'

/** The log line lists this many changed ids. */
const MAX_REPORTED = 100

interface Side {
  readonly tokenLog: string
  readonly audit: readonly AuditEntry[]
}

/**
 * Adds the revocations of one token log to another. If one began as a copy of the other, a lift in either applies.
 *
 * @param more Further entries for the merged log.
 * @returns New ids by old ones, where both logs have used an id.
 */
export function mergeTokenLogs(
  from: Side,
  into: Side,
  more: readonly LogEntry[] = [],
): Record<number, number> {
  const [source, target] = [read(from), read(into)]
  const entries: LogEntry[] = [{ op: 'next', id: Math.max(source.nextId, target.nextId) }, ...more]
  const newIds = new Map<number, number>()
  for (const record of target.records.values())
    if (isLifted(record, target, source)) entries.push({ op: 'lift', id: record.id })
  for (const record of source.records.values()) {
    if (target.known.has(identityOf(record)) || isLifted(record, source, target)) continue
    const isTaken = record.id < target.nextId || target.records.has(record.id)
    const moved = isTaken ? withDerivedId(record) : record
    if (isTaken && newIds.size < MAX_REPORTED) newIds.set(record.id, moved.id)
    entries.push({ op: 'revoke', record: moved })
  }
  createFileNow(into.tokenLog, [target.bytes, Buffer.concat(entries.map(encodeEntry))])
  return Object.fromEntries(newIds)
}

/** Returns a lookup of the id that an audit entry's revocation has in a merged log. It needs only that log, so it works after a crash. */
export function mergedIdsOf(tokenLog: string): (entry: AuditEntry) => number {
  const derived = new MultiMap<string, Revocation>()
  // Sign-outs and removals are left out: thousands can share a target, and they end by themselves.
  for (const record of read({ tokenLog, audit: [] }).records.values())
    if (record.id >= IDS_PER_NODE && !isSubjectCutoff(record))
      derived.add(fromByteString(record.target), record)
  return ({ id, target }) =>
    [...derived.get(target)].find((record) => withDerivedId({ ...record, id }).id === record.id)
      ?.id ?? id
}

type Log = ReturnType<typeof read>

function isLifted(record: Revocation, own: Log, other: Log): boolean {
  const { id } = record
  if (other.records.has(id)) return false
  // Only gateways' ids are unique across logs.
  if (other.lifted.has(id) && (id >= IDS_PER_NODE || other.known.get(identityOf(record)) === id))
    return true
  // A restart compacts the token log. The audit log still shows the lift.
  const made = own.audited
    .get(id)
    ?.find(({ action, atMs }) => action === 'revoke' && atMs >= record.atMs)
  const later = other.audited.get(id) ?? []
  const at = later.findLastIndex((entry) => JSON.stringify(entry) === JSON.stringify(made))
  const next = at < 0 ? undefined : later[at + 1]
  return (
    next?.action === 'unrevoke' && next.target === made?.target && next.options === made.options
  )
}

function read({ tokenLog, audit }: Side) {
  const [known, lifted] = [new Map<string, number>(), new Set<number>()]
  const stored = new StoredRevocations((id, isAbsorbed) => isAbsorbed || lifted.add(id))
  let nextId = 1
  const file = existsSync(tokenLog) ? readFileSync(tokenLog) : Buffer.alloc(0)
  const length = scanLog(file, tokenLog, (entry) => {
    stored.take(entry)
    nextId = Math.max(nextId, nextIdOf(entry))
    if (entry.op === 'revoke') known.set(identityOf(entry.record), entry.record.id)
  })
  const { records } = stored
  for (const record of records.values()) known.set(identityOf(record), record.id)
  const audited = new Map<number, AuditEntry[]>()
  for (const entry of audit.toSorted((one, other) => one.atMs - other.atMs))
    audited.set(entry.id, [...(audited.get(entry.id) ?? []), entry])
  const bytes = length > 0 ? file.subarray(0, length) : Buffer.from(LOG_HEADER)
  return { bytes, records, known, lifted, audited, nextId }
}

/** Without the id, which an interrupted merge may have changed. */
function identityOf(record: Revocation): string {
  return JSON.stringify({ ...record, id: undefined })
}
