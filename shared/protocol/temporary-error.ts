/** Codes of Redis, codes of this server's HTTP routes, and the `ERR` replies of connection limits. */
const TEMPORARY =
  /^(TRYAGAIN|LOADING|BUSY|CLUSTERDOWN|MASTERDOWN|NOREPLICAS|OOM|TOOFAST|NOROOM|ERR (too many (new )?connections|max number of clients))\b/

/**
 * Reports whether an error reply describes the server's current state, so that the same command may succeed later.
 *
 * @param line The line after `-`.
 */
export function isTemporaryError(line: string): boolean {
  return TEMPORARY.test(line)
}
