import { showId } from '../../../../shared/base/id.ts'
import { authorize } from '../../../access/acl/authorize.ts'
import { issuersOf } from '../../../foundation/config/issuers.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { ArgumentList, type Request } from '../../../core/resp/request.ts'
import { overlaps, standingOf } from '../../../access/token/revoke/lift.ts'
import { ordersOf, readLift } from '../../../access/token/revoke/order.ts'
import type { Revocation, RevocationOrder } from '../../../access/token/revoke/revocation.ts'
import { pairOf, subjectNameOf } from '../../../access/token/revoke/user-pair.ts'
import { BAD_WAIT, readWait, type Wait } from '../../../access/token/revoke/wait.ts'
import { parseIdArgument, textsFrom } from '../arguments.ts'
import { NOT_SYNCED } from '../commit.ts'
import type { CommandContext, Completion } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { finish, revokerOf } from './change.ts'

const LIFT_NOT_DURABLE = 'MISCONF revocation is lifted but not durable'

const MAY_BE_MERGED = 'If it was merged, it still applies: list the revocations again'

/** TOKEN UNREVOKE <id> [WAIT <n|ALL> <ms>]. */
export function unrevoke(context: CommandContext, request: Request): void | Promise<Completion> {
  const { reply, server } = context
  const id = parseIdArgument(request.text(2))
  if (id === undefined) {
    reply.error(NOT_AN_INTEGER)
    return
  }
  let wait: Wait | undefined
  if (request.count > 3) {
    if (request.count !== 6 || request.text(3).toUpperCase() !== 'WAIT') {
      reply.error(SYNTAX_ERROR)
      return
    }
    wait = readWait(request.text(4), request.text(5))
    if (!wait) {
      reply.error(`ERR ${BAD_WAIT}`)
      return
    }
  }
  if (server.tokens.revocations.get(id)) return liftById(context, id, wait)
  // Another gateway may have made it a moment ago, or while this one was cut off.
  return server.control.sync().then((isSynced) => (later) => {
    if (isSynced) return liftById(later, id, wait)
    later.reply.error(NOT_SYNCED)
  })
}

function liftById(
  context: CommandContext,
  id: number,
  wait: Wait | undefined,
): void | Promise<Completion> {
  const named = context.server.tokens.revocations.get(id)
  if (named) return takeBack(context, [named], wait)
  context.reply.error(`ERR No active revocation with id ${id}. ${MAY_BE_MERGED}`)
}

/** TOKEN LIFT <target> [<option> ...]. */
export function lift(
  { reply, server }: CommandContext,
  request: Request,
): void | Promise<Completion> {
  const terms = { nowMs: server.sharedClock.wallMs(), issuers: issuersOf(server.config) }
  const read = readLift(textsFrom(request, 2), terms)
  if ('error' in read) return reply.error(read.error)
  // A gateway that is behind would report that there is nothing to lift.
  return server.control
    .sync()
    .then(
      (isSynced) => (later) =>
        isSynced ? liftStanding(later, ordersOf(read), read.wait) : later.reply.error(NOT_SYNCED),
    )
}

/** Lifts what the client may. The reply is an error if a revocation remains, because access is not restored then. */
function liftStanding(
  context: CommandContext,
  orders: readonly RevocationOrder[],
  wait: Wait | undefined,
): Promise<Completion> {
  const { client, server } = context
  const table = server.tokens.revocations
  const candidates = orders.flatMap((order) => {
    const subject = subjectNameOf(order)
    return [...(subject === undefined ? table.subjects.general : table.subjects.of(subject))]
  })
  const ahead = candidates.find(
    (record) => table.isAhead(record) && orders.some((order) => overlaps(record, order)),
  )
  const { same, wider } = standingOf(orders, candidates, {
    nowMs: server.sharedClock.wallMs(),
    hasOneIssuer: issuersOf(server.config).length === 1,
  })
  const unrevokeEntry = server.table.catalog.get('token|unrevoke')
  const mayLiftAny = !authorize(
    client.identity,
    client.overlay,
    unrevokeEntry,
    ArgumentList.of('token', 'unrevoke'),
  )
  const mayLift = ({ by }: Revocation): boolean => mayLiftAny || by === client.identity.user.name
  const records = [...new Set(same.filter(mayLift).map((record) => pairOf(record, table)[0]))]
  const error = remainderError(
    same.find((record) => !mayLift(record)),
    wider[0],
  )
  const done = takeBack(context, records, wait, records.length, ahead)
  return error === undefined ? done : done.then(() => (later) => later.reply.error(error))
}

function remainderError(
  foreign: Revocation | undefined,
  wider: Revocation | undefined,
): ErrorLine | undefined {
  if (foreign) {
    return `NOPERM revocation ${showId(foreign.id)} still applies: ${foreign.by} made it, and you may lift only your own`
  }
  return (
    wider &&
    `STILLREVOKED revocation ${showId(wider.id)} still applies. It also covers other channels or issuers, so undo it by its id`
  )
}

/** @param lifted The reply, in place of `OK`. */
function takeBack(
  context: CommandContext,
  records: readonly Revocation[],
  wait: Wait | undefined,
  lifted?: number,
  ahead?: Revocation,
): Promise<Completion> {
  const { revocation, revocations: table } = context.server.tokens
  const begun = records
    .flatMap((record) => pairOf(record, table))
    .flatMap(({ id }) => revocation.unrevoke(id, revokerOf(context)) ?? [])
  return finish(context, {
    begun: begun.map(({ record, done }) => ({
      record,
      enforced: Promise.resolve(0),
      done: done.then((durable) => ({ sessions: 0, durable })),
    })),
    wait,
    notDurable: LIFT_NOT_DURABLE,
    lifted,
    ahead,
    answer: (later) => (lifted === undefined ? later.ok() : later.integer(lifted)),
  })
}
