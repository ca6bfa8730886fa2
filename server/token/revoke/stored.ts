import { existsSync, readFileSync } from 'node:fs'
import { decodeLog } from './log.ts'
import { idOf, type Revocation } from './revocation.ts'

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

/** The revocations that a token log mentions, by id; undefined for a lifted one. */
function revocationsIn(path: string): Map<number, Revocation | undefined> {
  const records = new Map<number, Revocation | undefined>()
  if (!existsSync(path)) return records
  for (const entry of decodeLog(readFileSync(path), path).entries) {
    if (entry.op === 'revoke') records.set(entry.record.id, entry.record)
    else if (entry.op === 'lift') records.set(entry.id, undefined)
    else if (entry.op === 'register') {
      const id = idOf(entry.key)
      if (id !== undefined && typeof entry.value !== 'string') {
        records.set(id, entry.value ?? undefined)
      }
    }
  }
  return records
}
