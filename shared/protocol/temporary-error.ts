import { isConnectionLimit } from './texts.ts'

/** Codes of Redis, and of this server's HTTP routes. */
const TEMPORARY = /^(TRYAGAIN|LOADING|BUSY|CLUSTERDOWN|MASTERDOWN|NOREPLICAS|OOM|TOOFAST|NOROOM)\b/

/**
 * Reports whether an error reply describes the server's current state, so that the same command may succeed later.
 *
 * @param line The line after `-`.
 */
export function isTemporaryError(line: string): boolean {
  return TEMPORARY.test(line) || isConnectionLimit(line)
}
