import type { TaskCommand } from './access-tasks.ts'
import { CONFIRM_MS } from '../protocol/fleet.ts'
import { showId } from '../base/id.ts'
import { listOf, recordOf, textOf } from '../protocol/resp/shape.ts'
import type { RespValue } from '../protocol/resp/types.ts'
import { BackendError } from './error.ts'
import { shownTime } from './fields.ts'
import { call, type Link } from './operation.ts'
import { string } from './schema.ts'

type Reply = ReadonlyMap<string, RespValue>

/** The errors of {@link confirmed}. */
export const CONFIRM_ERRORS = {
  NOREPLICAS: 'Some gateways did not confirm the change. It applies on the others.',
  MISCONF:
    'The change applies, but is not durable: the disk failed, upstream-durability is not met, or an embedded server in production has no dir.',
}

/** Changes revocations. @throws {BackendError} Unless the change is durable, and every gateway has confirmed or is fenced. */
export async function confirmed(link: Link, command: TaskCommand): Promise<Reply> {
  const reply = recordOf(await call(link, ...command, 'WAIT', 'ALL', `${CONFIRM_MS}`))
  requireAll(reply, 'the change is applied, but not confirmed by')
  if (reply.get('durable') === 1) return reply
  const message =
    'the change is applied, but not durable: the disk failed, or upstream-durability is not met'
  throw new BackendError({ code: 'MISCONF', message, retry: true })
}

/** Runs a dry run on all gateways. */
export async function previewed(link: Link, dryRun: TaskCommand): Promise<Reply> {
  return recordOf(await call(link, ...dryRun, 'FLEET'))
}

/** The sessions that a dry run would affect, on the gateways that answer. */
export async function countSessions(link: Link, dryRun: TaskCommand): Promise<number> {
  return Number((await previewed(link, dryRun)).get('sessions'))
}

/** @param problem Precedes the names of the gateways. @throws {BackendError} If a reply names missing ones. */
export function requireAll(reply: Reply, problem: string): Reply {
  const missing = listOf(reply.get('missing')).map(textOf)
  if (missing.length === 0) return reply
  throw new BackendError({
    code: 'NOREPLICAS',
    message: `${problem} ${missing.join(', ')}`,
    retry: true,
  })
}

export const WARNING = {
  warning: string(
    'Present if the call probably did not do what you meant, as with a cutoff in the future. Says what to do.',
  ),
}

/** The value of {@link WARNING}, from fields of a reply. A dry run has no id. */
export function futureCutoffWarning(cutoff: string, id: string): { warning?: string } {
  if (cutoff === '') return {}
  const effect = `is in the future, so it also covers new tokens until ${shownTime(Number(cutoff))}.`
  if (id === '') return { warning: `The cutoff ${effect}` }
  const shown = showId(Number(id))
  return {
    warning: `The cutoff of revocation ${shown} ${effect} Only undo lifts it: run "respcast undo ${shown}" as an administrator.`,
  }
}
