import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Subject } from '../../../../shared/protocol/subject.ts'
import { listOf, numberOf, recordOf, textOf } from '../reply.ts'
import type { RevocationRow } from './revocations.ts'

/** The gateways' knowledge of a token user. Times are milliseconds since 1970. */
export interface TokenUser {
  readonly seenAtMs: number | undefined
  /** Why the last session ended, in words; empty if that is not known. */
  readonly ending: string
  readonly rejection: { readonly reason: string; readonly atMs: number } | undefined
  /** Current and last tokens, with names such as `role member`. */
  readonly tokens: readonly { readonly issuedAtMs: number; readonly names: readonly string[] }[]
}

/** The closes that have a name and no text. */
const ENDINGS: ReadonlyMap<string, string> = new Map([
  ['peer-closed', 'the client disconnected'],
  ['quit', 'the client disconnected'],
  ['killed', 'an operator killed the connection'],
  ['idle', 'the connection was idle for too long'],
  ['upstream-gap', 'messages from the upstream were missing'],
])

/** Merges the gateways' replies to RESPCAST USER. */
export function mergeTokenUser(replies: readonly RespValue[]): TokenUser {
  const all = replies.map(recordOf)
  const latest = (field: string) =>
    all.toSorted((a, b) => (numberOf(b.get(field)) ?? 0) - (numberOf(a.get(field)) ?? 0))[0]
  const seen = latest('seen-at')
  const ending = textOf(seen?.get('ending'))
  const rejected = latest('rejected-at')
  const atMs = numberOf(rejected?.get('rejected-at'))
  return {
    seenAtMs: numberOf(seen?.get('seen-at')),
    ending: ENDINGS.get(ending) ?? ending,
    rejection:
      atMs === undefined ? undefined : { atMs, reason: textOf(rejected?.get('rejection')) },
    tokens: all
      .flatMap((fields) => listOf(fields.get('tokens')).map(recordOf))
      .map((token) => ({
        issuedAtMs: numberOf(token.get('issued-at')) ?? 0,
        names: listOf(token.get('names')).map((name) => textOf(name)),
      })),
  }
}

/** Reports whether a revocation names a user or covers one of their tokens. Without a known token, any role, group or key may be theirs. */
export function concerns(
  row: RevocationRow,
  { sub, issuer }: Subject,
  tokens: TokenUser['tokens'],
): boolean {
  const { holder, names, from, beforeMs = Infinity } = row
  if (from !== '' && from !== issuer) return false
  if (holder.kind === 'SUB') {
    return names.includes(`sub ${sub}`) || (holder.name === sub && holder.issuer === issuer)
  }
  if (tokens.length === 0) return holder.kind !== 'JTI'
  return tokens.some(
    (token) => token.issuedAtMs <= beforeMs && names.some((name) => token.names.includes(name)),
  )
}
