import { targetTest } from './channels.ts'
import type { Revocation } from './revocation.ts'
import { subjectNameOf, readShownName } from './user-pair.ts'

/** Selects the records that TOKEN REVOCATIONS lists. */
export type RevocationFilter = (record: Revocation) => boolean

/**
 * Parses `[SUB <sub>] [USER <user>] [CHANNEL <channel>]`, in any order. A record must satisfy all.
 *
 * @param words Byte strings.
 * @returns Undefined for a syntax error.
 */
export function readFilter(words: readonly string[]): RevocationFilter | undefined {
  const tests = new Map<string, RevocationFilter>()
  for (let at = 0; at < words.length; at += 2) {
    const name = words[at]?.toUpperCase() ?? ''
    const value = words[at + 1]
    const testOf = OPTIONS.get(name)
    if (testOf === undefined || value === undefined || tests.has(name)) return undefined
    tests.set(name, testOf(value))
  }
  const all = [...tests.values()]
  return (record) => all.every((test) => test(record))
}

const OPTIONS = new Map<string, (value: string) => RevocationFilter>([
  ['SUB', subjectTest],
  ['USER', userTest],
  ['CHANNEL', (channel) => (record) => namesChannel(record, channel)],
])

/** Also selects the records that name no subject, since they may apply to any user. */
function userTest(name: string): RevocationFilter {
  const namesSubject = subjectTest(name)
  return (record) => subjectNameOf(record) === undefined || namesSubject(record)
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
