import { LRUCache } from 'lru-cache'
import { MAX_TOKEN_BYTES, TokenFault, TokenLimitFault } from '../../../../shared/token/fault.ts'
import { isJsonObject } from '../../../../shared/token/text.ts'
import type { JsonObject } from '../../../../shared/token/text.ts'
import { unwrap } from '../../../foundation/base/text-mistakes.ts'

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Headers that are remembered, and the longest of them, in characters. */
const MOST_HEADERS = 64
const LONGEST_HEADER = 512

/** Headers by their base64url text: all tokens that an issuer signs with one key have the same. */
const headers = new LRUCache<string, JsonObject>({ max: MOST_HEADERS })

/** The decoded parts of a token, none of them verified. */
interface DecodedToken {
  readonly header: JsonObject
  readonly payload: JsonObject
  /** The payload as JSON text. */
  readonly json: string
  readonly signature: Buffer
}

/** Removes what a paste leaves around a token: `Bearer `, quotes, white space and line ends. None of it is signed or can be part of one. */
export function bareToken(text: string): string {
  return unwrap(text).replace(/^(Authorization: *)?Bearer +/i, '')
}

/**
 * Splits and decodes the compact form of a signed token (RFC 7515 section 7.1). Lengths are checked before any decoding.
 *
 * @throws TokenFault
 */
export function decodeCompact(token: string, maxBytes = MAX_TOKEN_BYTES): DecodedToken {
  if (token.length > maxBytes)
    throw new TokenLimitFault(
      'too-long',
      `token is longer than ${maxBytes} bytes`,
      'raise jwt-max-token-size',
    )
  const parts = token.split('.', 6)
  if (parts.length === 5)
    throw new TokenFault(
      'malformed',
      'encrypted tokens (JWE) are not supported, only signed tokens (JWS)',
    )
  const [header, payload, signature] = parts
  if (parts.length !== 3 || !header || !payload || !signature) {
    throw new TokenFault('malformed', 'malformed token: expected three dot-separated parts')
  }
  const bytes = decodePart(signature, 'signature')
  const decodedHeader = decodeHeader(header)
  const json = decodeText(payload, 'payload')
  return { header: decodedHeader, payload: parseObject(json, 'payload'), json, signature: bytes }
}

function decodeHeader(part: string): JsonObject {
  const known = headers.get(part)
  if (known !== undefined) return known
  const header = decodeObject(part, 'header')
  if (part.length <= LONGEST_HEADER) {
    // A copy: a slice would keep the whole token.
    headers.set(Buffer.from(part, 'latin1').toString('latin1'), header)
  }
  return header
}

/** Decodes base64url without padding, in its one canonical spelling (RFC 7515 section 2, RFC 4648 section 3.5). */
function decodePart(part: string, name: string): Buffer {
  const bytes = Buffer.from(part, 'base64url')
  if (bytes.toString('base64url') !== part)
    throw new TokenFault('malformed', `the ${name} is not valid base64url`)
  return bytes
}

/**
 * Decodes one part of a token to a JSON object.
 *
 * @param name Name of the part, for the fault.
 * @throws TokenFault
 */
export function decodeObject(part: string, name: string): JsonObject {
  return parseObject(decodeText(part, name), name)
}

/** Decodes one part of a token to text. Bytes that are not UTF-8 are refused: they would turn into other names. */
function decodeText(part: string, name: string): string {
  const bytes = decodePart(part, name)
  try {
    return UTF8.decode(bytes)
  } catch {
    throw notJson(name)
  }
}

/**
 * Parses a JSON object.
 *
 * @param name Name of the text, for the fault.
 * @throws TokenFault
 */
export function parseObject(json: string, name: string): JsonObject {
  let value: unknown
  try {
    value = JSON.parse(json)
  } catch {
    throw notJson(name)
  }
  if (!isJsonObject(value)) throw new TokenFault('malformed', `the ${name} is not a JSON object`)
  return value
}

function notJson(name: string): TokenFault {
  return new TokenFault('malformed', `the ${name} is not valid UTF-8 JSON`)
}
