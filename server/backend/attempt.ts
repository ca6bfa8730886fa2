import { operationOf, type OperationName } from '../../shared/operations/table.ts'
import { monotonicMs, sleep } from '../../shared/base/clock.ts'
import { networkFailure, outcomeOf, timeoutFailure, type Outcome } from './outcome.ts'
import { countIdle, idleCount } from './requests/idle-connections.ts'
import type { Connection } from './settings.ts'
import type { Slots } from './slots.ts'

const MAX_PROBE_INTERVAL_MS = 10_000

/** The default reason of an abort captures a stack trace each time. */
const OVER = new Error('the attempt is over')

/**
 * Under a route's `fetchCache` setting, Next.js caches even a POST, so a repeated operation would not run. `internal` bypasses that cache,
 * whereas `force-cache` overrides `cache: 'no-store'`. Other runtimes ignore `next`.
 */
const DIRECT = { redirect: 'manual', next: { internal: true } } as const

/** One request to one server. */
export interface Attempt {
  readonly url: string
  readonly name: OperationName
  readonly headers: (isHedge: boolean) => Readonly<Record<string, string>>
  readonly body: string
  /** The number of messages, for a batch. */
  readonly count: number | undefined
  readonly signal: AbortSignal | undefined
  /** The limit for a server that shows no sign of life. */
  readonly silenceMs: number
  /** The limit for any server. */
  readonly limitMs: number
  /** After this time, a second copy is sent on a new connection, in case the first was dropped silently. */
  readonly hedgeMs: number
  readonly hedgeSlots: Slots
  /** Called when the server answers a probe. */
  readonly onAlive: () => void
}

/** Sends a request. It rejects only with the signal's reason, and leaves no timer or request behind. */
export async function sendAttempt(connection: Connection, attempt: Attempt): Promise<Outcome> {
  const { url, signal, silenceMs, limitMs, hedgeMs } = attempt
  const { fetch } = connection
  signal?.throwIfAborted()
  const done = new AbortController()
  const end = (): void => done.abort(OVER)
  signal?.addEventListener('abort', end)
  const first = request(connection, attempt, false, done.signal)
  let isHedged = false
  const hedge = async (): Promise<Outcome> => {
    await sleep(hedgeMs, done.signal)
    if (done.signal.aborted) return first
    isHedged = true
    const send = (): Promise<Outcome | undefined> => sendHedge(connection, attempt, done.signal)
    return (
      (await attempt.hedgeSlots.run(
        send,
        () => Infinity,
        () => undefined,
        done.signal,
      )) ?? first
    )
  }
  const ending = await Promise.race([
    first,
    sleep(limitMs, done.signal),
    ...(hedgeMs < limitMs ? [hedge()] : []),
    ...(silenceMs < limitMs ? [untilSilent(fetch, attempt, done.signal)] : []),
  ])
  end()
  signal?.removeEventListener('abort', end)
  signal?.throwIfAborted()
  const outcome = ending ?? timeoutFailure(url, connection.timeoutOption)
  return isHedged && 'error' in outcome ? { ...outcome, isHedged, mayHaveRun: true } : outcome
}

async function request(
  { fetch, authorization }: Connection,
  { url, name, body, count, headers }: Attempt,
  isHedge: boolean,
  signal: AbortSignal,
): Promise<Outcome> {
  try {
    countIdle(url, -1)
    const response = await fetch(`${url}/api/${name}`, {
      method: 'POST',
      headers: { ...headers(isHedge), authorization, 'content-type': 'application/json' },
      body,
      ...DIRECT,
      signal,
    })
    countIdle(url, 1)
    return await outcomeOf(url, response, operationOf(name).result.required ?? [], count)
  } catch (error) {
    return networkFailure(url, error)
  }
}

/** @returns Undefined if the first copy could still have a better outcome. */
async function sendHedge(
  connection: Connection,
  attempt: Attempt,
  done: AbortSignal,
): Promise<Outcome | undefined> {
  const { url, hedgeMs } = attempt
  if (done.aborted) return undefined
  // The other idle connections are probably dead too. `fetch` opens a new one only when all are busy, and closes those that are aborted.
  const probes = Array.from({ length: idleCount(url) }, () => new AbortController())
  done.addEventListener('abort', () => probes.forEach((each) => each.abort()))
  for (const { signal } of probes) {
    countIdle(url, -1)
    probe(connection.fetch, url, signal).catch(() => undefined)
  }
  const startMs = monotonicMs()
  const outcome = await request(connection, attempt, true, done)
  // If the server was only slow, the first copy's answer is about to arrive. Only that one counts the sessions of a revocation.
  await sleep(Math.min(monotonicMs() - startMs, hedgeMs) / 2, done)
  if ('result' in outcome) return outcome
  const { code, retry } = outcome.error
  return outcome.isAnswer && !retry && code !== 'UNKNOWN' && code !== 'WRONGPASS'
    ? outcome
    : undefined
}

async function probe(fetch: Connection['fetch'], url: string, signal: AbortSignal): Promise<true> {
  await fetch(`${url}/livez`, { method: 'HEAD', ...DIRECT, signal })
  return true
}

/** Resolves when a probe gets no response. `fetch` has no other way to tell a long wait from a frozen server or dropped packets. */
async function untilSilent(
  fetch: Connection['fetch'],
  { url, silenceMs, onAlive }: Attempt,
  done: AbortSignal,
): Promise<void> {
  for (let intervalMs = silenceMs / 4; ; intervalMs *= 4) {
    await sleep(Math.min(intervalMs, MAX_PROBE_INTERVAL_MS), done)
    if (done.aborted) return
    const probed = new AbortController()
    const end = (): void => probed.abort()
    done.addEventListener('abort', end)
    const late = sleep(silenceMs * 0.75, probed.signal)
    // A server that stops refuses the probe, but may still answer the request.
    const isAlive = await Promise.race([probe(fetch, url, probed.signal).catch(() => late), late])
    end()
    done.removeEventListener('abort', end)
    if (!isAlive) return
    onAlive()
  }
}
