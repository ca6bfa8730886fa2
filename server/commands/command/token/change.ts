import { toByteString } from '../../../foundation/base/byte-string.ts'
import { sum } from '../../../foundation/base/eventually.ts'
import type { CommitOutcome } from '../../../fleet/control/control.ts'
import type { ErrorLine, ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { RevocationActor } from '../../../access/token/revoke/audit.ts'
import type { BegunRevocation } from '../../../access/token/revoke/enforcement.ts'
import type { Revocation } from '../../../access/token/revoke/revocation.ts'
import type { Wait } from '../../../access/token/revoke/wait.ts'
import { actorOf, ALL_SOON, fencedWithinMs, localFirstError } from '../commit.ts'
import type { CommandContext, Completion } from '../context.ts'
import { writeBulks, writeField } from '../replies.ts'

type Committed = Extract<CommitOutcome, { readonly state: 'committed' }>

/** A revocation that was begun or taken back here, and the answer to that. */
interface BegunChange {
  readonly begun: readonly BegunRevocation[]
  readonly wait: Wait | undefined
  readonly notDurable: ErrorLine
  /** The count of TOKEN LIFT, for the reply to WAIT. */
  readonly lifted?: number | undefined
  /** A revocation of the target whose cutoff is in the future, for the reply to WAIT. */
  readonly ahead?: Revocation | undefined
  readonly answer: (reply: ReplyWriter, sessions: number) => void
}

/** Has it done at the other gateways as well, and answers. */
export async function finish(context: CommandContext, change: BegunChange): Promise<Completion> {
  const { begun, wait, notDurable, answer } = change
  const committed = commit(context, begun, wait)
  const [outcome, ...here] = await Promise.all([committed, ...begun.map(({ done }) => done)])
  const isDurable =
    here.every(({ durable }) => durable) &&
    (!outcome || !('isDurable' in outcome) || outcome.isDurable)
  const isCommitted = outcome?.state === 'committed'
  const sessions = isCommitted
    ? outcome.sessions
    : here.reduce((total, each) => total + each.sessions, 0)
  return ({ reply }) => {
    const error = outcome && localFirstError(outcome, isDurable)
    if (wait && (!outcome || isCommitted)) writeResult(reply, sessions, isDurable, outcome, change)
    else if (error !== undefined) reply.error(error)
    else if (!isDurable) reply.error(notDurable)
    else answer(reply, sessions)
  }
}

/** @returns Undefined where it concerns this gateway alone. */
async function commit(
  context: CommandContext,
  begun: readonly BegunRevocation[],
  wait = ALL_SOON,
): Promise<CommitOutcome | undefined> {
  const { control, sharedRevocations } = context.server
  const changes = begun.flatMap(({ record }) => sharedRevocations.changeOf(record) ?? [])
  if (changes.length === 0) return undefined
  const enforced = Promise.resolve(sum(begun.map((each) => each.enforced)))
  return control.commit({ changes, actor: actorOf(context), enforced, wait })
}

/** Writes the answer to a command with WAIT. */
function writeResult(
  reply: ReplyWriter,
  sessions: number,
  isDurable: boolean,
  outcome: Committed | undefined,
  { lifted, ahead }: BegunChange,
): void {
  const { confirmed = [], missing = [], unstored = [] } = outcome ?? {}
  reply.map(5 + Number(unstored.length > 0) + Number(lifted !== undefined) + (ahead ? 2 : 0))
  if (lifted !== undefined) writeField(reply, 'lifted', lifted)
  writeField(reply, 'sessions', sessions)
  reply.bulk('confirmed')
  writeBulks(reply, confirmed.map(toByteString))
  reply.bulk('missing')
  writeBulks(
    reply,
    missing.map(({ name }) => toByteString(name)),
  )
  writeField(reply, 'fenced-by', fencedWithinMs(missing))
  writeField(reply, 'durable', isDurable ? 1 : 0)
  if (ahead) {
    writeField(reply, 'future-cutoff', ahead.beforeMs)
    writeField(reply, 'future-id', ahead.id)
  }
  if (unstored.length === 0) return
  reply.bulk('unstored')
  writeBulks(reply, unstored.map(toByteString))
}

/** The administrator, as the audit log names him. */
export function revokerOf(context: CommandContext): RevocationActor {
  return { ...actorOf(context), node: context.server.control.self.id || undefined }
}
