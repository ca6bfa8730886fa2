import { parseJsonObject } from '../../../../shared/token/text.ts'
import type { JsonObject } from '../../../../shared/token/text.ts'
import { quoteList } from '../../../../shared/token/fault.ts'

/** Checks a URL that keys are fetched from. @returns The problem, worded to follow the name of the URL. */
export function keyUrlProblem(text: string): string | undefined {
  if (!URL.canParse(text)) return 'is not a URL'
  const url = new URL(text)
  if (url.username !== '' || url.password !== '') return 'must not contain a username or password'
  if (url.protocol === 'https:') return undefined
  if (url.protocol !== 'http:') return 'must be an https URL'
  return isLoopback(url.hostname)
    ? undefined
    : 'must use https to prevent man-in-the-middle key substitution (http is allowed only for loopback)'
}

function isLoopback(hostname: string): boolean {
  return hostname === 'localhost' || hostname === '[::1]' || /^127\.\d+\.\d+\.\d+$/.test(hostname)
}

/**
 * The URL of an issuer's discovery document; undefined if `iss` is not a URL that keys may come from.
 *
 * @see OpenID Connect Discovery 1.0 section 4
 */
export function discoveryUrl(iss: string): string | undefined {
  if (keyUrlProblem(iss) !== undefined || /[?#]/.test(iss)) return undefined
  return `${iss.replace(/\/$/, '')}/.well-known/openid-configuration`
}

/**
 * Fetches the text of a key set. If the URL serves a discovery document, this follows its `jwks_uri`, once.
 *
 * @throws Error with a clause for the log.
 */
export async function fetchKeySet(
  url: string,
  iss: string,
  get: (url: string) => Promise<string>,
): Promise<string> {
  const text = await get(url)
  const document = parseDiscovery(text)
  if (document === undefined) return text
  const { issuer, jwks_uri: keysUrl } = document
  // Section 4.3: otherwise the keys of one issuer would verify tokens in the name of another.
  if (issuer !== iss) {
    const found = quoteList(typeof issuer === 'string' ? [issuer] : [], '')
    throw new Error(
      `issuer mismatch: the discovery document has ${found}, expected ${quoteList([iss], '')}`,
    )
  }
  if (typeof keysUrl !== 'string') throw new Error('the discovery document has no jwks_uri')
  const problem = keyUrlProblem(keysUrl) ?? downgradeProblem(url, keysUrl)
  if (problem !== undefined) throw new Error(`the jwks_uri of the discovery document ${problem}`)
  return get(keysUrl)
}

/** A remote document must not direct requests to plain HTTP services on this machine. */
function downgradeProblem(from: string, to: string): string | undefined {
  const isDowngrade = new URL(from).protocol === 'https:' && new URL(to).protocol !== 'https:'
  return isDowngrade ? 'must use https' : undefined
}

/** Returns undefined for any other text, which is then parsed as a key set. */
function parseDiscovery(text: string): JsonObject | undefined {
  const value = parseJsonObject(text)
  if (value === undefined || Object.hasOwn(value, 'keys')) return undefined
  return Object.hasOwn(value, 'issuer') || Object.hasOwn(value, 'jwks_uri') ? value : undefined
}
