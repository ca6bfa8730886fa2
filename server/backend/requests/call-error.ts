import { BackendError, unknownOutcome } from '../../../shared/operations/error.ts'
import type { Operation } from '../../../shared/operations/operation.ts'
import { NOT_PUBLISHED } from '../../../shared/protocol/texts.ts'
import { isRecord } from '../checks.ts'
import type { Failure } from '../outcome.ts'

type Fields = Record<string, unknown>

/** Picks the most telling failure of a call, and keeps the caller from repeating what is not safe to repeat. */
export function errorOf(
  { repeat }: Operation,
  input: Fields,
  failures: readonly Failure[],
): BackendError {
  const last = failures.at(-1) as Failure
  if (repeat === 'never' && last.mayHaveRun) {
    return new BackendError(
      last.isAnswer ? { ...last.error, retry: false } : unknownOutcome(last.error.message),
    )
  }
  const { error } =
    failures.findLast((each) => each.isAnswer) ??
    failures.findLast((each) => each.error.retry) ??
    last
  // A new call has a new key, so only the caller's own ids make it safe.
  const hasIds = [input['messages'] ?? input].flat().every((each) => isRecord(each) && 'id' in each)
  const isSettled =
    error.code === 'UNKNOWN' || error.code === 'BADREQUEST' || (error.retry && hasIds)
  if (repeat !== 'with-id' || isSettled || !failures.some(mayHavePublished))
    return new BackendError(error)
  return new BackendError(
    { ...error, ...unknownOutcome(error.message) },
    { cause: new BackendError(error) },
  )
}

function mayHavePublished({ error, isAnswer, mayHaveRun, isHedged }: Failure): boolean {
  if (isHedged && error.retry) return true
  if (!isAnswer) return mayHaveRun
  if (error.receivers) return error.retry
  return error.code === 'TRYAGAIN' && !`${error.code} ${error.message}`.startsWith(NOT_PUBLISHED)
}
