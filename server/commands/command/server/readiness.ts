import type { SharedUsers } from '../../../access/acl/shared-users.ts'
import type { TokenAuthenticator } from '../../../access/token/session/authenticator.ts'

/** A part that can keep the server from being ready. */
interface Reporter {
  readonly problems: readonly string[]
}

/** The parts of the server that decide whether it is ready. */
export interface ReadinessHost {
  readonly admission: { readonly closing: boolean }
  readonly drain: { readonly isDraining: boolean; readonly restMs: number }
  readonly brokerStatus: Reporter
  readonly history: Reporter & { readonly hasStarted?: boolean; readonly isBlocked?: boolean }
  readonly presence: Reporter
  readonly tokens: { readonly revocation: Reporter }
  readonly authenticator: Pick<TokenAuthenticator, 'closedCeilings' | 'problems'>
  readonly sharedUsers: Pick<SharedUsers, 'isUndeclared'>
  readonly aclFile: { readonly problem: string | undefined }
}

/** The reasons why the server is not ready, for `/readyz` and INFO. */
export function notReady(core: ReadinessHost): string[] {
  return problemsOf(core, core.history)
}

/** The reason why the server is about to stop, if it is. */
export function stopping({ admission, drain }: ReadinessHost): string[] {
  if (admission.closing) return ['shutting down']
  return drain.isDraining ? [draining(drain)] : []
}

function problemsOf(core: ReadinessHost, history: Reporter): string[] {
  const problems = stopping(core)
  // Each of them reports an unreachable upstream.
  problems.push(
    ...new Set([core.brokerStatus, history, core.presence].flatMap((one) => one.problems)),
  )
  problems.push(...core.tokens.revocation.problems)
  problems.push(...core.authenticator.problems)
  // An operator who turns a ceiling off or deletes it pauses logins on purpose, and has to reach the server to undo that.
  for (const { ceiling, reason } of core.authenticator.closedCeilings)
    if (core.sharedUsers.isUndeclared(ceiling)) problems.push(reason)
  if (core.aclFile.problem !== undefined) problems.push(core.aclFile.problem)
  return problems
}

/** The reasons to send no pages here. A pause of history is none: followers have to wait at every gateway, and other subscribers are served. */
export function notServing(core: ReadinessHost): string[] {
  return problemsOf(core, core.history.hasStarted ? { problems: [] } : core.history)
}

function draining({ restMs }: ReadinessHost['drain']): string {
  return `draining, shutting down within ${Math.ceil(restMs / 1000)} s`
}
