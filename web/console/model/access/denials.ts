import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { countsOf, fieldsOf, listOf, recordOf } from '../reply.ts'

/** Failed logins by ACL LOG entry ID: each reason with its count. */
export type AuthFailures = ReadonlyMap<string, ReadonlyMap<string, number>>

/** Explanations of the `reason` label of `respcast_login_failures_total`. */
const LOGIN_FAILURES: ReadonlyMap<string, string> = new Map([
  ['unknown-user', 'Unknown user'],
  ['user-disabled', 'The user is disabled'],
  ['wrong-password', 'Wrong password'],
  ['not-allowed', 'This user cannot log in with a password here'],
  ['too-many-connections', 'Too many connections for this user'],
  ['token-not-configured', 'No token issuer is configured'],
  ['token-revoked', 'Token revoked'],
  ['token-expired', 'Token expired'],
  ['token-subject-disabled', "The token's ceiling is disabled"],
  ['token-malformed', 'Malformed token'],
  ['token-signature', 'Invalid token signature'],
  ['token-wrong-audience', 'Token audience mismatch'],
])

/** Parses the reply of RESPCAST AUTHFAILURES. */
export function readAuthFailures(reply: RespValue): AuthFailures {
  return new Map(
    listOf(reply).map((entry) => [
      fieldsOf(entry)('entry-id'),
      countsOf(recordOf(entry).get('reasons')),
    ]),
  )
}

/** Explains an ACL LOG entry. */
export function denialReason(entry: RespValue, failures: AuthFailures): string {
  const text = fieldsOf(entry)
  const where = text('context') === 'multi' ? ' (in MULTI)' : ''
  const type = text('reason')
  if (type === 'auth') return loginReason([...(failures.get(text('entry-id')) ?? [])]) + where
  if (type === 'command') return `No permission to run this command${where}`
  const command = / cmd=(\S+)/.exec(text('client-info'))?.[1] ?? 'exec'
  // A denial at EXEC does not name the queued command.
  const action = ['exec', 'NULL'].includes(command) ? 'access' : `run ${command} on`
  return `No permission to ${action} this ${type}${where}`
}

/** Explains the code of a failed login. */
export function loginFailureText(reason: string): string {
  return LOGIN_FAILURES.get(reason) ?? reason.replace(/^token-/, 'Invalid token: ')
}

function loginReason(reasons: readonly (readonly [string, number])[]): string {
  const texts = reasons.map(([reason, count]) => {
    const text = loginFailureText(reason)
    return reasons.length > 1 ? `${text} (${count})` : text
  })
  return texts.join(', ') || 'Login rejected'
}
