// The HTTP requests that are not operations. They are not retried, which would hide a failure.

import { networkFailure, outcomeOf } from '../../../backend/outcome.ts'
import { connectionOf } from '../../../backend/settings.ts'
import { BackendError } from '../../../../shared/operations/error.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import type { Facts } from '../../../net/http/api/facts.ts'
import type { Api } from '../remote/api.ts'
import { TIMEOUT_MS } from '../remote/connection.ts'

/** The server's facts, and this machine's time before and after it read them. */
export interface TimedFacts extends Facts {
  readonly sentMs: number
  readonly receivedMs: number
}

const FIELDS: readonly (keyof Facts)[] = ['nowMs', 'address', 'forwardedFor', 'health', 'secrets']

/** The HTTP status of `/readyz`. */
export async function fetchReadiness(url: string): Promise<number | BackendError> {
  try {
    const response = await request(`${url}/readyz`)
    await response.body?.cancel()
    return response.status
  } catch (error) {
    return new BackendError(networkFailure(url, error).error)
  }
}

/** Logs in at the first URL, and asks for the facts. */
export async function fetchFacts(
  api: Api,
  extraHeaders: Record<string, string> = {},
): Promise<TimedFacts | BackendError> {
  const [url = ''] = api.url
  const { authorization } = connectionOf(api)
  const headers = { ...extraHeaders, authorization, 'content-type': 'application/json' }
  const sentMs = systemClock.wallMs()
  const outcome = await request(`${url}/api/doctor`, { method: 'POST', headers, body: '{}' })
    .then((response) => outcomeOf(url, response, FIELDS))
    .catch((error: unknown) => networkFailure(url, error))
  if ('error' in outcome) return new BackendError(outcome.error)
  return { ...(outcome.result as unknown as Facts), sentMs, receivedMs: systemClock.wallMs() }
}

function request(url: string, init?: RequestInit): Promise<Response> {
  return fetch(url, { ...init, redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) })
}
