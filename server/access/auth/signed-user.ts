import { lookUp, plainName } from '../../../shared/token/text.ts'
import { MAX_NAME_BYTES } from '../../../shared/token/claims.ts'
import type { TokenAuthenticator } from '../token/session/authenticator.ts'
import { bareToken, decodeCompact } from '../token/verify/compact.ts'
import { tokenUserName } from '../token/verify/issuer.ts'
import type { TokenRefusal } from '../token/verify/refusal.ts'

/** The user of a rejected token, as a byte string. Undefined unless a trusted key signed it, because anyone can claim a subject. */
export function signedUser(
  { issuers, maxTokenBytes }: TokenAuthenticator,
  token: string,
  { key, code }: TokenRefusal,
): string | undefined {
  if (key === undefined || code === 'key-removed') return undefined
  // This cannot throw: the token was decoded before its signature was verified.
  const { payload } = decodeCompact(bareToken(token), maxTokenBytes)
  const iss = payload['iss']
  const issuer = typeof iss === 'string' ? issuers.ofName(iss) : undefined
  if (issuer === undefined) return undefined
  const found = lookUp(payload, issuer.subjectClaim ?? 'sub')
  const sub = typeof found === 'object' ? plainName(found.value, MAX_NAME_BYTES) : undefined
  return sub === undefined ? undefined : tokenUserName(issuer.alias, sub)
}
