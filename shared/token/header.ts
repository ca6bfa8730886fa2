import { utf8Length } from '../base/bytes.ts'
import { TokenFault } from './fault.ts'
import type { JsonObject } from './text.ts'

/** Longest `kid` that is looked up, in bytes. */
const MAX_KID_BYTES = 128

/** Media types of tokens that log in; a token of another type was made for another purpose (RFC 8725 section 3.11). */
const TYPES: readonly string[] = ['jwt', 'at+jwt']

/** Values of `cty` that issuers put on plain tokens. A token that is really nested fails earlier: its payload is not JSON. */
const CONTENT_TYPES: readonly string[] = ['jwt', 'json']

/**
 * Reads the header. `jku`, `x5u`, `jwk` and `x5c` are ignored: keys never come from a token.
 *
 * @throws TokenFault for a header that asks for more than a plain signed token (`crit`, `b64`, encryption).
 */
export function readHeader(header: JsonObject): { alg: string; kid: string | undefined } {
  const own = (name: string): unknown => (Object.hasOwn(header, name) ? header[name] : undefined)
  const alg = own('alg')
  if (typeof alg !== 'string') throw new TokenFault('header', "missing or invalid 'alg' header")
  for (const name of ['crit', 'b64', 'enc', 'zip']) {
    if (own(name) !== undefined) throw new TokenFault('header', `unsupported '${name}' header`)
  }
  const typ = own('typ') === undefined ? 'jwt' : mediaType(own('typ'))
  if (typ === undefined || !TYPES.includes(typ))
    throw new TokenFault('header', "unsupported 'typ' header: expected JWT or at+jwt")
  if (own('cty') !== undefined && !CONTENT_TYPES.includes(mediaType(own('cty')) ?? ''))
    throw new TokenFault('header', "unsupported 'cty' header: expected JWT or json")

  const kid = own('kid')
  if (kid === undefined) return { alg, kid }
  if (typeof kid !== 'string' || utf8Length(kid) > MAX_KID_BYTES) {
    throw new TokenFault(
      'header',
      `'kid' header must be a string of at most ${MAX_KID_BYTES} bytes`,
    )
  }
  return { alg, kid }
}

/** The lower-case media type without its `application/` (RFC 7515 section 4.1.9). */
function mediaType(typ: unknown): string | undefined {
  return typeof typ === 'string' ? typ.toLowerCase().replace(/^application\//, '') : undefined
}
