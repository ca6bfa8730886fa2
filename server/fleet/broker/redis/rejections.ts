import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { isTransient } from '../../upstream/replies.ts'
import { NOT_PUBLISHED } from '../answer.ts'
import { PUBLISH_DENIED } from '../broker.ts'

/** The answer to a message whose transaction failed permanently because of another command. */
export const ABORTED = 'ERR not published: the upstream rejected another command of the transaction'

/** Errors of a node that is being replaced or is overloaded: a retry can succeed, but an operator should know. */
const DEGRADED = /^(OOM|READONLY|NOREPLICAS|REDIRECT)\b/

/** The answer to a publish that the upstream rejected. Clients see the error code only: the text may name users and addresses. */
export function answerToRejection(cause: string): ErrorLine {
  if (isTransient(cause) || DEGRADED.test(cause)) return NOT_PUBLISHED
  const code = /^[A-Z]{1,32}\b/.exec(cause)?.[0] ?? 'ERR'
  return code === 'NOPERM'
    ? PUBLISH_DENIED
    : `ERR not published: the upstream rejected it (${code})`
}
