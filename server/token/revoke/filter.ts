import { targetTest } from './channels.ts'
import type { Revocation } from './revocation.ts'
import { subjectNameOf, readShownName } from './user-pair.ts'

/** Selects the records that TOKEN REVOCATIONS lists. */
export type RevocationFilter = (record: Revocation) => boolean

/**
 * Parses `[SUB <sub>] [CHANNEL <channel>]`, in any order. A record must satisfy both.
 *
 * @param words Byte strings.
 * @returns Undefined for a syntax error.
 */
export function readFilter(words: readonly string[]): RevocationFilter | undefined {
  const values = new Map<string, string>()
  for (let at = 0; at < words.length; at += 2) {
    const name = words[at]?.toUpperCase()
    const value = words[at + 1]
    if ((name !== 'SUB' && name !== 'CHANNEL') || value === undefined || values.has(name)) {
      return undefined
    }
    values.set(name, value)
  }
  const sub = values.get('SUB')
  const channel = values.get('CHANNEL')
  const namesSubject = sub === undefined ? () => true : subjectTest(sub)
  return (record) =>
    namesSubject(record) && (channel === undefined || namesChannel(record, channel))
}

/** @param name A subject, or the name of its user. */
function subjectTest(name: string): RevocationFilter {
  const { sub, issuer } = readShownName(name)
  return (record) => {
    const named = subjectNameOf(record)
    const isOfIssuer = issuer === undefined || (record.issuer ?? issuer) === issuer
    return named === name || (named === sub && isOfIssuer)
  }
}

/** A pattern also finds itself, which as a glob it need not match. */
function namesChannel({ kind, target }: Revocation, channel: string): boolean {
  if (kind !== 'channel') return false
  if (target === channel) return true
  // Most targets are plain names, and compiling all of them would block the event loop.
  return /[*?[\\]/.test(target) && targetTest(target)(channel)
}
