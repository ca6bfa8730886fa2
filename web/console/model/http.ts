import { ActionError } from './errors.ts'

/** A server that hangs must not leave its last answer on the page. Milliseconds. */
const TIMEOUT_MS = 10_000

/**
 * Loads JSON from the console's server, whatever the status.
 *
 * @throws {ActionError} There is no answer, or only the error page of a proxy.
 */
export async function fetchJson(
  path: string,
): Promise<{ readonly isOk: boolean; readonly body: unknown }> {
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const response = await fetch(path, { cache: 'no-store', signal })
    return { isOk: response.ok, body: await response.json() }
  } catch {
    throw new ActionError('The server does not answer HTTP requests.')
  }
}
