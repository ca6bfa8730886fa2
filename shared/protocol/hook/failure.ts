/**
 * The kinds of failed calls.
 *
 * - `message`: the hook blames the message, as with status 422.
 * - `outage`: it blames itself, or cannot be reached.
 * - `bug`: its code failed in a way that outages rarely cause, as with a `SyntaxError`.
 * - `error`: its code ran and failed, as with status 500. The cause may be the message or a database.
 * - `silence`: no answer came from its code, as with a timeout or status 502.
 */
export type FailureKind = 'message' | 'outage' | 'bug' | 'error' | 'silence'

/** Node.js' codes for a service that cannot be reached. */
const UNREACHABLE = /^E(CONNREFUSED|HOSTUNREACH|NETUNREACH|NOTFOUND|AI_AGAIN)$/

/** SQLSTATE: no connection, a full disk, too many connections, a shutdown, or a read-only replica. */
const DATABASE_DOWN = /^(0800[0-7]|53[13]00|57P0[1-3]|25006)$/

/** SQLSTATE: a value that cannot be stored, such as text with NUL. */
const INVALID_DATA = /^22[0P][0-9A-Z]{2}$/

const BUGS = new Set<unknown>(['SyntaxError', 'TypeError', 'RangeError', 'URIError'])

/** What an error, or its JSON as Fastify sends it, says about its cause. Undefined if nothing. */
export function kindOfError(error: unknown, depth = 0): FailureKind | undefined {
  const { name, code, statusCode, cause } = Object(error) as Record<string, unknown>
  const text = typeof code === 'string' ? code : ''
  if (statusCode === 503 || UNREACHABLE.test(text) || DATABASE_DOWN.test(text)) return 'outage'
  if (INVALID_DATA.test(text)) return 'message'
  // `fetch` wraps network errors in a TypeError.
  if (cause !== undefined) return depth < 2 ? kindOfError(cause, depth + 1) : undefined
  return BUGS.has(name) ? 'bug' : undefined
}
