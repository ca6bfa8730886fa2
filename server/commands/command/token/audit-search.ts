import { parseJsonObject } from '../../../../shared/token/text.ts'
import { asciiJson } from '../../../foundation/base/ascii-json.ts'
import {
  auditEntryOf,
  auditTest,
  isAuditEntry,
  isModeration,
} from '../../../access/token/revoke/audit.ts'
import type { AuditEntry, AuditQuery } from '../../../access/token/revoke/audit.ts'
import { isSubjectCutoff } from '../../../access/token/revoke/revocation.ts'
import { readShownName } from '../../../access/token/revoke/user-pair.ts'
import type { Services } from '../context.ts'

const PROCEDURE = 'moderation-audit'

/** The most entries that one search takes from each source, and returns. */
export const MAX_FOUND = 1_000

/**
 * Searches the audit logs, newest first. Half of `count` is reserved for bans and then other moderation, so that a user's own routine
 * entries cannot hide them.
 */
export async function searchAudit(
  server: Services,
  query: AuditQuery,
  count: number,
  onlyModeration: boolean,
): Promise<AuditEntry[]> {
  const sources = await Promise.all([
    onlyModeration ? [] : server.audit.find(query, count),
    server.audit.findModeration(query, MAX_FOUND),
    // This gateway may have been down at the time, or have a new disk.
    atOthers(server, query),
  ])
  const found = new Map<string, AuditEntry>()
  for (const entry of [...sources.flat(), ...ofActive(server, query)]) {
    const key = `${entry.action} ${entry.id} ${entry.target} ${entry.options}`
    if (!found.has(key)) found.set(key, entry)
  }
  const entries = [...found.values()].sort((one, other) => other.atMs - one.atMs)
  if (onlyModeration) return entries.slice(0, count)
  const reserved = entries
    .filter(isModeration)
    .sort((one, other) => Number(other.kind === 'sub') - Number(one.kind === 'sub'))
    .slice(0, Math.floor(count / 2))
  const chosen = new Set([...new Set([...reserved, ...entries])].slice(0, count))
  return entries.filter((entry) => chosen.has(entry))
}

/** A user's active bans and mutes, which can outlive every log that had their entries. */
function ofActive({ tokens }: Services, query: AuditQuery): AuditEntry[] {
  if (query.user === undefined) return []
  return [...tokens.revocations.subjects.of(readShownName(query.user).sub)]
    .filter((record) => !isSubjectCutoff(record))
    .slice(-MAX_FOUND)
    .map((record) => {
      const { atMs, hit, by } = record
      return auditEntryOf('revoke', record, { user: by, address: '' }, { atMs, hit, durable: true })
    })
    .filter(auditTest(query))
}

async function atOthers({ control }: Services, query: AuditQuery): Promise<AuditEntry[]> {
  const results = await control.calls?.call(PROCEDURE, [`${query.sinceMs}`, query.user ?? ''])
  return (results ?? [])
    .flatMap((each) => ('body' in each ? each.body.split('\n') : []))
    .map((line): object => parseJsonObject(line) ?? {})
    .filter(isAuditEntry)
}

/** Answers the searches of other gateways. */
export function serveAuditSearch({ audit, control }: Pick<Services, 'audit' | 'control'>): void {
  control.calls?.serve(PROCEDURE, async ([since, user]) => {
    const query = { sinceMs: Number(since), user: user || undefined }
    return (await audit.findModeration(query, MAX_FOUND)).map(asciiJson).join('\n')
  })
}
