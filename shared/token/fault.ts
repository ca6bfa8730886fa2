import { escapeInvisible } from '../base/words.ts'

/** The default of `jwt-max-token-size`, in bytes. */
export const MAX_TOKEN_BYTES = 8192

/** Reasons why a token is refused. Code decides by these; the texts that go with them are for the log. */
export type FaultCode =
  /** Not a signed token in compact form: parts, base64url, JSON. */
  | 'malformed'
  /** Longer than `jwt-max-token-size`. */
  | 'too-long'
  /** The header asks for something that is not accepted, or lacks a required field. */
  | 'header'
  | 'no-issuer'
  | 'unknown-issuer'
  | 'algorithm'
  /** Its header names no key, and `jwt-require-kid` demands it. */
  | 'no-kid'
  | 'unknown-key'
  /** No fault of the token: its key is not known, and keys cannot be loaded now. */
  | 'keys-unavailable'
  | 'key-removed'
  | 'signature'
  /** A registered claim (`sub`, `jti`, a time) has the wrong form. */
  | 'claim'
  | 'no-audience'
  | 'wrong-audience'
  /** A claim of `jwt-require-claim` is missing or has another value. */
  | 'required-claim'
  | 'no-expiry'
  | 'lifetime'
  | 'issued-in-future'
  | 'not-yet-valid'
  /** Good but for its age. */
  | 'expired'
  /** The claim of the grants is malformed. */
  | 'grants'
  | 'too-many-names'
  /** The roles expand to too many patterns. */
  | 'role-expansion'
  /** A defect of the server. */
  | 'internal'

/** A fault of a token, thrown while it is read and caught where it is verified. */
export class TokenFault extends Error {
  readonly code: FaultCode

  /** @param detail A clause for the log. */
  constructor(code: FaultCode, detail: string) {
    super(detail)
    this.name = 'TokenFault'
    this.code = code
  }
}

/**
 * A token that exceeds a size limit. The peer is told which, so only the limit on the whole token may be checked before the signature.
 */
export class TokenLimitFault extends TokenFault {
  /** For the peer: ASCII, short enough for a close reason, and without text from the token. */
  readonly exceededLimit: string

  /** @param remedy For the log only. */
  constructor(code: FaultCode, exceededLimit: string, remedy?: string) {
    super(code, remedy === undefined ? exceededLimit : `${exceededLimit}: ${remedy}`)
    this.exceededLimit = exceededLimit
  }
}

/** Limits on the values that a detail quotes: they may come from an unverified token. */
const MAX_QUOTED_VALUES = 4
const MAX_QUOTED_LENGTH = 256

/** Formats a detail such as `the token has "staging", expected "chat"`. Never sent to the peer. */
export function mismatch(found: readonly string[], expected: readonly string[]): string {
  const wanted =
    expected.length === 0 ? 'but none is configured' : `expected ${quoteList(expected, ' or ')}`
  return `the token has ${quoteList(found, ', ')}, ${wanted}`
}

/** Quotes untrusted values for a message, limited in number and length. */
export function quoteList(values: readonly string[], separator: string): string {
  if (values.length === 0) return 'none'
  const quoted = values.slice(0, MAX_QUOTED_VALUES).map((value) => {
    const text = `"${escapeInvisible(value.slice(0, MAX_QUOTED_LENGTH).replace(/["\\]/g, '\\$&'))}"`
    return value.length > MAX_QUOTED_LENGTH ? `${text}...` : text
  })
  const rest = values.length - quoted.length
  return quoted.join(separator) + (rest > 0 ? ` (and ${rest} more)` : '')
}
