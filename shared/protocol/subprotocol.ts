import { base64url, fromBase64url } from '../token/decode.ts'

/** The one subprotocol of the WebSocket: RESP3 in binary messages. The server echoes this and nothing else. */
export const RESP3_SUBPROTOCOL = 'resp3'

/** Prefix of a token that is sent as a subprotocol. Such an entry is never echoed. */
export const BEARER_PREFIX = 'bearer.'

/** Prefix of the commands, in base64url, that follow the login of the upgrade. */
const TRY_PREFIX = 'try.'

/**
 * The longest token, in bytes, that goes into the subprotocol list. Longer ones are sent in-band by `AUTH`: servers and
 * proxies bound the size of a request's headers.
 */
const MAX_SUBPROTOCOL_TOKEN_BYTES = 4096

/** Subprotocol names are tokens in the sense of HTTP: RFC 6455 section 4.1, RFC 9110 section 5.6.2. */
const HTTP_TOKEN = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/

/** Reports whether a token can be sent as a subprotocol: short enough, and without separators. */
export function fitsSubprotocol(token: string): boolean {
  return token.length <= MAX_SUBPROTOCOL_TOKEN_BYTES && HTTP_TOKEN.test(token)
}

/** The subprotocols that a client offers: `resp3`, and `bearer.<token>` if a token is given. */
export function offerSubprotocols(token?: string): string[] {
  return token === undefined ? [RESP3_SUBPROTOCOL] : [RESP3_SUBPROTOCOL, BEARER_PREFIX + token]
}

/** Adds the entry that asks for the push `token try`. It has the commands if they fit into the room that the token leaves. */
export function offerCommands(offered: readonly string[], commands: Uint8Array): string[] {
  // Older versions of React Native have no `btoa`.
  const text = typeof btoa === 'function' ? base64url(commands) : ''
  return [...offered, TRY_PREFIX + (fitsSubprotocol(offered.join('') + text) ? text : '')]
}

/** Reads the entry of {@link offerCommands}. Undefined if there is none, or if it is malformed. */
export function offeredCommands(offered: readonly string[]): Uint8Array | undefined {
  const entry = offered.find((name) => name.startsWith(TRY_PREFIX) && fitsSubprotocol(name))
  try {
    return entry === undefined ? undefined : fromBase64url(entry.slice(TRY_PREFIX.length))
  } catch {
    return undefined
  }
}

/** Contents of the subprotocol list of a client. */
interface SubprotocolOffer {
  /** `resp3` is in the list. */
  readonly resp3: boolean
  /** The token of the first `bearer.<token>`. */
  readonly token: string | undefined
  /** Other names, in the order offered. */
  readonly unknown: readonly string[]
}

/**
 * Parses the subprotocols that a client offered, in their order.
 *
 * @param offered Names of `Sec-WebSocket-Protocol` (RFC 6455 section 11.3.4), without commas and spaces.
 */
export function readSubprotocols(offered: Iterable<string>): SubprotocolOffer {
  let resp3 = false
  let token: string | undefined
  const unknown: string[] = []
  for (const name of offered) {
    if (name === RESP3_SUBPROTOCOL) resp3 = true
    else if (name.startsWith(BEARER_PREFIX)) token ??= name.slice(BEARER_PREFIX.length)
    else unknown.push(name)
  }
  return { resp3, token, unknown }
}
