import { createHash } from 'node:crypto'
import {
  MAX_TOKEN_BYTES,
  TokenFault,
  TokenLimitFault,
  type FaultCode,
} from '../../../../shared/token/fault.ts'
import type { KeyNames } from './keys.ts'

/** The replies to a token that is not accepted. */
type TokenReply =
  | 'WRONGPASS invalid token'
  | `WRONGPASS invalid token: ${string}`
  | 'WRONGPASS token expired'
  | 'TRYAGAIN issuer keys are temporarily unavailable'

/** A refused token: the reply to the peer, and the details for the log. */
export interface TokenRefusal {
  readonly code: FaultCode
  /** Error reply without the leading `-`. All faults of a token but its age and its size look alike to the peer. */
  readonly reply: TokenReply
  /** Set for a {@link TokenLimitFault}: the end of the reply. */
  readonly exceededLimit?: string
  /** Set if a well-signed token has a mistake that its holder can read anyway: the end of a WebSocket's close reason. */
  readonly visibleMistake?: string
  /** A clause for the log alone; never holds the token, may hold names out of it. */
  readonly detail: string
  /** Key id the token names as a byte string, once its header could be read. */
  readonly kid?: string
  /** Token id as a byte string, once the signature was found good. */
  readonly jti?: string
  /** Thumbprint of the key that verified it, once the signature was found good. */
  readonly key?: string
  /** First 16 hex digits of the SHA-256 of the token's first 8192 bytes: tells tokens apart without showing one. */
  readonly tokenHash: string
}

/** Names of a token that are known before it is known to be good; byte strings. */
export interface TokenNames {
  /** Of its header. */
  kid: string | undefined
  jti: string | undefined
  /** Of the key that verified it. */
  key: KeyNames | undefined
}

/** The hash under which the log speaks of a token, see {@link TokenRefusal.tokenHash}. */
function tokenHash(token: string): string {
  const head = token.slice(0, MAX_TOKEN_BYTES)
  return createHash('sha256').update(head, 'latin1').digest('hex').slice(0, 16)
}

const CHECK_CLOCK = ". Check the issuer's clock"

/** The faults that are {@link TokenRefusal.visibleMistake}, each with the words that follow its message. */
const ADVICE: Partial<Record<FaultCode, string>> = {
  claim: '',
  grants: '',
  'issued-in-future': CHECK_CLOCK,
  'not-yet-valid': CHECK_CLOCK,
}

function replyOf(code: FaultCode): TokenReply {
  if (code === 'expired') return 'WRONGPASS token expired'
  if (code === 'keys-unavailable') return 'TRYAGAIN issuer keys are temporarily unavailable'
  return 'WRONGPASS invalid token'
}

/** Makes a refusal of an error that was thrown while a token was read. */
export function refuse(
  token: string,
  error: unknown,
  names: Partial<TokenNames> = {},
): TokenRefusal {
  const { code, message } =
    error instanceof TokenFault
      ? error
      : new TokenFault('internal', `internal error: ${String(error)}`)
  const advice = ADVICE[code]
  return {
    code,
    ...(error instanceof TokenLimitFault
      ? {
          reply: `WRONGPASS invalid token: ${error.exceededLimit}`,
          exceededLimit: error.exceededLimit,
        }
      : { reply: replyOf(code) }),
    ...(names.key && advice !== undefined && { visibleMistake: message + advice }),
    detail: message,
    ...(names.kid === undefined ? {} : { kid: names.kid }),
    ...(names.jti === undefined ? {} : { jti: names.jti }),
    ...(names.key === undefined ? {} : { key: names.key.thumbprint }),
    tokenHash: tokenHash(token),
  }
}
