import { isForeignList, readPatterns } from './lists.ts'

/** An entry of `ws-allowed-origins`. */
export interface OriginRule {
  /** As a browser writes it: scheme, host in lower case, and a port that is not the scheme's own (RFC 6454 section 6.2). */
  readonly origin: string
  /** The label of the host that has a `*`, and the domain after it. */
  readonly wildcard?: { readonly label: string; readonly domain: string }
}

/** The entry that allows every origin. */
export const ANY_ORIGIN = '*'

/** The entry that allows the pages of the host that a request names. */
export const SAME_ORIGIN = 'self'

/** Domains such as `co.uk`, under which anyone can register a name. An approximation of the Public Suffix List. */
const REGISTRY =
  /^(?:ac|asn|biz|com?|edu|firm|gen|go[bv]?|gouv|gr|gv|id|in|ind|info|ltd|me|mil|net?|nom|org?|plc|sch|web)\.[a-z]{2}$/

/** Well-known hosts that give each customer a subdomain. */
const SHARED_HOST =
  /^(?:(?:vercel|netlify|web|(?:up\.)?railway|(?:[\w-]+\.)?run|ondigitalocean|koyeb|replit|lovable|ngrok(?:-free)?)\.app|(?:pages|workers|fly|deno|replit|app\.github|ngrok(?:-free)?)\.dev|(?:github|gitlab|ngrok|webflow)\.io|(?:herokuapp|onrender|firebaseapp|appspot|amplifyapp|trycloudflare|myshopify|s3\.amazonaws)\.com|(?:azurewebsites|(?:\d+\.)?azurestaticapps|cloudfront)\.net|surge\.sh)$/

/**
 * Reads the entries of `ws-allowed-origins`. What is plainly meant is put as browsers write it: other case, the scheme's own
 * port, a slash at the end, commas.
 *
 * @throws Error with a clause that names the entry and the remedy, for one that no browser's Origin could ever equal.
 */
export function originRules(entries: readonly string[]): readonly OriginRule[] {
  return entries
    .flatMap((entry) => entry.split(','))
    .filter((entry) => entry !== '')
    .map((entry) => readOrigin(entry))
}

/** The problem of the entries, if there is one: a check of the directive. */
export function originProblem(entries: readonly string[]): string | undefined {
  if (isForeignList(entries)) return 'write only the origins, separated by spaces'
  try {
    originRules(entries)
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}

/** Reads the origins of a flag, or of `RESPCAST_ORIGINS`. @returns The entries, or why they are unusable. */
export function readOrigins(text: string): string[] | string {
  const entries = readPatterns(text)
  return typeof entries === 'string' ? entries : (originProblem(entries) ?? entries)
}

/** Reports whether an entry allows an origin, which is as the browser sent it. */
export function allowsOrigin({ origin: rule, wildcard }: OriginRule, origin: string): boolean {
  if (rule === SAME_ORIGIN) return false
  if (rule === ANY_ORIGIN || rule === origin) return true
  if (wildcard === undefined) return false
  const [before = '', after = ''] = rule.split('*')
  return (
    origin.startsWith(before) &&
    origin.endsWith(after) &&
    /^[^.]+$/.test(origin.slice(before.length, -after.length)) &&
    URL.canParse(origin) &&
    new URL(origin).origin === origin
  )
}

/**
 * Reports whether a wildcard is known to match the sites of other owners.
 *
 * @param isStrict Also count a label that ends in an account's name, as `shop-*-acme` does, which another customer could imitate.
 */
export function allowsOtherOwners({ wildcard }: OriginRule, isStrict: boolean): boolean {
  if (wildcard === undefined) return false
  const { label, domain } = wildcard
  return SHARED_HOST.test(domain) && (isStrict || !label.includes('*-'))
}

function readOrigin(entry: string): OriginRule {
  const fail = (problem: string): never => {
    throw new Error(`argument '${entry}' ${problem}`)
  }
  if (entry === ANY_ORIGIN || entry === SAME_ORIGIN) return { origin: entry }
  if (entry === 'null') {
    return fail('is not allowed, because every local file and sandboxed page has this origin')
  }
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(entry)) {
    const host = entry.replace(/^\/+|\/.*$/g, '')
    if (/^[\w.-]*\*[\w.*:-]+$/.test(host)) return fail('has no scheme; start it with https://')
    const isHost = /^(?:\w[\w.-]*|\[[\da-f:]+\])(?::\d+)?$/i.test(host)
    return fail(isHost ? `has no scheme; use https://${host}` : syntaxProblem(entry))
  }
  if (!/^https?:/i.test(entry)) {
    // Schemes of applications: `capacitor://localhost`, `chrome-extension://<id>`.
    if (!/^[^/]+\/\/[^/?#@]+\/?$/.test(entry))
      return fail('is not a valid origin; use scheme://host')
    return { origin: entry.replace(/\/$/, '') }
  }
  if (!URL.canParse(entry) || /^\w+:\/\/[^?#]*:\/\//.test(entry)) return fail(syntaxProblem(entry))
  const { origin, hostname, pathname, search, hash, username, password } = new URL(entry)
  const hasWildcard = hostname.includes('*')
  if (pathname !== '/' || search !== '' || hash !== '' || username !== '' || password !== '') {
    // A wildcard may match other owners' sites, so no remedy recommends one.
    return fail(`must contain only scheme, host and port${hasWildcard ? '' : `; use ${origin}`}`)
  }
  if (!hasWildcard) return { origin }
  if (hostname.split('*').length > 2) return fail('can contain only one *')
  const labels = hostname.split('.')
  const at = labels.findIndex((each) => each.includes('*'))
  const [label = '', ...rest] = labels.slice(at)
  const domain = rest.join('.')
  if (labels.includes('')) return fail(syntaxProblem(entry))
  if (rest.length < 2 || REGISTRY.test(domain))
    return fail('matches domains that anyone can register; use * only in a subdomain of your own')
  if (label.startsWith('xn--')) return fail('cannot use * in a label with non-ASCII characters')
  return { origin, wildcard: { label, domain } }
}

function syntaxProblem(entry: string): string {
  if (/\$[{(\w]|\{\{|%\w+%/.test(entry)) return 'contains a variable that was not expanded'
  if (/["'`]/.test(entry)) return 'contains a quote'
  if (/^\/?\^|\\\./.test(entry)) return 'looks like a regular expression, which is not supported'
  if (entry.split('://').length > 2) return 'joins several origins without a comma or space'
  if (entry.includes(':*')) return 'cannot use * as the port; list each port'
  return 'is not a valid origin; use https://host or https://host:port'
}
