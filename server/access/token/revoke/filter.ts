import { parseId } from '../../../../shared/base/id.ts'
import { userOf } from '../../../../shared/protocol/subject.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { isPattern, targetTest } from './channels.ts'
import { issuerLabel, REVOCATION_KINDS, type Revocation } from './revocation.ts'
import { subjectNameOf, readShownName } from './user-pair.ts'

/** Selects the records that TOKEN REVOCATIONS lists. */
export type RevocationFilter = (record: Revocation) => boolean

/** The filters by option. Each takes a byte string, and returns an error message for a bad one. */
export const FILTERS = new Map<string, (value: string) => RevocationFilter | string>([
  ['SUB', subjectTest],
  ['USER', userTest],
  ['CHANNEL', (channel) => (record) => namesChannel(record, channel)],
  ['KIND', kindTest],
  ['SEARCH', searchTest],
])

const MAX_SEARCH_BYTES = 1_024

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
  return target === channel || (isPattern(target) && targetTest(target)(channel))
}

function kindTest(list: string): RevocationFilter | string {
  const kinds = list.toLowerCase().split(',', REVOCATION_KINDS.length + 1)
  if (REVOCATION_KINDS.filter((kind) => kinds.includes(kind)).length < kinds.length) {
    return `KIND must be one or more of ${REVOCATION_KINDS.join(',')}`
  }
  return ({ kind }) => kinds.includes(kind)
}

/** Each word has to be the id, or occur in a name, the author, the reason or the effect, in any case. */
function searchTest(search: string): RevocationFilter | string {
  if (search.length > MAX_SEARCH_BYTES) return `SEARCH must be at most ${MAX_SEARCH_BYTES} bytes`
  const words = fromByteString(search).toLowerCase().split(/\s+/)
  const ids = words.map(parseId)
  return (record) => {
    const { id, kind, target, scope, issuer, by, reason } = record
    const sub = subjectNameOf(record)
    const holder =
      sub === undefined
        ? `${scope?.kind ?? kind}:${scope?.name ?? target} ${issuer ?? ''}`
        : userOf({ sub, issuer: issuerLabel(issuer) })
    const text =
      `${fromByteString(`${holder} ${target} ${by}`)} ${reason} ${effectOf(record)}`.toLowerCase()
    return words.every((word, at) => ids[at] === id || text.includes(word))
  }
}

/** As the console labels it. */
function effectOf({ kind, beforeMs, hard, only, scope }: Revocation): string {
  if (beforeMs !== undefined) return kind === 'channel' ? 'removed' : 'signed out'
  if (kind !== 'channel') return hard ? 'banned' : 'revoked'
  if (only === 'publish') return 'muted'
  return scope || only ? 'blocked' : 'closed'
}
