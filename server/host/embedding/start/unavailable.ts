// What the application and its pages get while an embedded Respcast does not run.

import { RespcastError } from '../../../foundation/base/errors.ts'
import type { Reply } from '../../../backend/http/handler.ts'

const FIRST_RETRY_MS = 250
const LONGEST_RETRY_MS = 5_000

/** The cause is only in the log, since it may name paths. */
export const UNAVAILABLE = [
  503,
  '',
  { 'retry-after': '2', 'cache-control': 'no-store' },
] as const satisfies Reply

/** The wait before something that has failed to start is tried again. @param failures 0 after the first. */
export function retryDelayMs(failures: number): number {
  return Math.min(FIRST_RETRY_MS * 2 ** failures, LONGEST_RETRY_MS)
}

/** The error of a call after a failed start. Nothing was sent, so it can be repeated. */
export function unavailableError(cause: unknown): RespcastError {
  const isOwn = cause instanceof RespcastError
  const message = isOwn ? cause.message : `Respcast cannot start: ${String(cause)}`
  return new RespcastError(isOwn ? cause.code : 'ERR_CONFIG', message, { cause, retry: true })
}

/** The error of a call in a process that has neither pages nor an upstream. */
export function noServerError(): RespcastError {
  return new RespcastError(
    'ERR_NO_SERVER',
    'this process has no listening HTTP server, so its calls can reach no page. ' +
      "In a job or script, call your application with createBackend({ channels }) from 'respcast/backend': see docs/guides/embedding.md#jobs-and-scripts. " +
      'In the application, await no call before it listens. In tests, set the option testing: true',
  )
}
