import { operationOf, type OperationName } from '../operations/table.ts'
import { sleep } from './clock.ts'
import { networkFailure, outcomeOf, timeoutFailure, type Outcome } from './outcome.ts'
import type { Connection } from './settings.ts'

const MAX_PROBE_INTERVAL_MS = 10_000

/**
 * Under a route's `fetchCache` setting, Next.js caches even a POST, so a repeated operation would not run. `internal` bypasses that cache,
 * whereas `force-cache` overrides `cache: 'no-store'`. Other runtimes ignore `next`.
 */
const DIRECT = { redirect: 'manual', next: { internal: true } } as const

/** One request to one server. */
export interface Attempt {
  readonly url: string
  readonly name: OperationName
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  readonly signal: AbortSignal | undefined
  /** The limit for a server that shows no sign of life. */
  readonly silenceMs: number
  /** The limit for any server. */
  readonly limitMs: number
  /** Called when the server answers a probe. */
  readonly onAlive: () => void
}

/** Sends a request. It rejects only with the signal's reason, and leaves no timer or request behind. */
export async function sendAttempt(
  { fetch, authorization }: Connection,
  attempt: Attempt,
): Promise<Outcome> {
  const { url, name, body, signal, silenceMs, limitMs } = attempt
  signal?.throwIfAborted()
  const done = new AbortController()
  const end = (): void => done.abort()
  signal?.addEventListener('abort', end)
  const request = async (): Promise<Outcome> => {
    const headers = { ...attempt.headers, authorization, 'content-type': 'application/json' }
    const response = await fetch(`${url}/api/${name}`, {
      method: 'POST',
      headers,
      body,
      ...DIRECT,
      signal: done.signal,
    })
    return outcomeOf(url, response, operationOf(name).result.required ?? [])
  }
  const outcome = await Promise.race([
    request().catch((error: unknown) => networkFailure(url, error)),
    sleep(limitMs, done.signal),
    ...(silenceMs < limitMs ? [untilSilent(fetch, attempt, done.signal)] : []),
  ])
  end()
  signal?.removeEventListener('abort', end)
  signal?.throwIfAborted()
  return outcome ?? timeoutFailure(url)
}

/** Resolves when a probe gets no response. `fetch` has no other way to tell a long wait from a frozen server or dropped packets. */
async function untilSilent(
  fetch: Connection['fetch'],
  { url, silenceMs, onAlive }: Attempt,
  done: AbortSignal,
): Promise<void> {
  const probe = async (signal: AbortSignal): Promise<true> => {
    await fetch(`${url}/livez`, { method: 'HEAD', ...DIRECT, signal })
    return true
  }
  for (let intervalMs = silenceMs / 4; ; intervalMs *= 4) {
    await sleep(Math.min(intervalMs, MAX_PROBE_INTERVAL_MS), done)
    if (done.aborted) return
    const probed = new AbortController()
    const end = (): void => probed.abort()
    done.addEventListener('abort', end)
    const late = sleep(silenceMs * 0.75, probed.signal)
    // A server that stops refuses the probe, but may still answer the request.
    const isAlive = await Promise.race([probe(probed.signal).catch(() => late), late])
    end()
    done.removeEventListener('abort', end)
    if (!isAlive) return
    onAlive()
  }
}
