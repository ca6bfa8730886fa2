import { LEASE_EXPIRED } from '../../../../shared/protocol/texts.ts'
import { RespReader } from '../../../../shared/protocol/resp/reader.ts'
import { recordOf } from '../../../../shared/protocol/resp/shape.ts'
import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import { describeClient } from '../../../access/client/describe.ts'
import type { Request } from '../../../core/resp/request.ts'
import { optionWords, ordersOf, type ParsedOrder } from '../../../access/token/revoke/order.ts'
import type { RevocationOrder } from '../../../access/token/revoke/revocation.ts'
import { subjectNameOf } from '../../../access/token/revoke/user-pair.ts'
import { textsFrom } from '../arguments.ts'
import type { CommandContext, Completion, ReadContext, Services } from '../context.ts'
import { readAtOthers } from '../diagnostics/fleet.ts'
import { writeBulks, writeField } from '../replies.ts'

/** Number of sessions that a dry run shows. */
export const SAMPLE_SIZE = 10

const CUTOFF = 'revocation-cutoff'

const HOLDERS = 'literal-holders'

/** TOKEN REVOKE ... DRYRUN. */
export function dryRun(context: ReadContext, request: Request): void {
  const read = context.server.tokens.revocation.read(textsFrom(request, 2))
  if ('error' in read) context.reply.error(read.error)
  else writeDryRun(context, ordersOf(read))
}

/** Writes the sessions on this gateway. */
export function writeDryRun(
  { reply, server }: ReadContext,
  orders: readonly RevocationOrder[],
): void {
  const targets = orders.flatMap((order) => server.tokens.revocation.targets(order))
  const sample = targets.slice(0, SAMPLE_SIZE)
  const nowMs = server.clock.monotonicMs()
  const holders = holdersOf(server, orders)
  reply.map(2 + Number(holders > 0))
  reply.bulk('sessions')
  reply.integer(targets.length)
  reply.bulk('sample')
  reply.array(sample.length)
  for (const client of sample) reply.utf8(describeClient(client, nowMs))
  if (holders > 0) writeField(reply, HOLDERS, holders)
}

function holdersOf(
  { tokens }: Pick<Services, 'tokens'>,
  orders: readonly RevocationOrder[],
): number {
  return orders.reduce((total, order) => total + tokens.revocation.literalHolders(order), 0)
}

/** TOKEN REVOKE ... DRYRUN FLEET: the sessions on all gateways, the names of those that gave no count, and the cutoff. */
export async function fleetDryRun(
  { server }: CommandContext,
  given: readonly string[],
  read: ParsedOrder,
): Promise<Completion> {
  const calledMs = Math.floor(server.sharedClock.wallMs())
  // A gateway may have joined since the last heartbeat. If this fails, the known ones are reported as missing.
  await server.control.sync()
  const { order } = read
  // A cutoff that covers all live sessions counts the same as none. So the count need not wait for it, as a revocation may.
  const coversLive = read.live ?? (read.now && subjectNameOf(order) !== undefined)
  const counted = { ...order, ...(coversLive && { beforeMs: undefined }) }
  const target = order.kind === 'all' ? [] : [order.target]
  const options = optionWords({ ...counted, expiresAtMs: undefined, atMs: 0 })
  const words = ['TOKEN', 'REVOKE', order.kind, ...target, ...options, 'DRYRUN']
  // Each gateway knows only the tokens of its own sessions.
  const [cutoffs, results] = await Promise.all([
    (read.now ?? read.live) && server.control.calls?.call(CUTOFF, given),
    readAtOthers(server, 'token|revoke', words),
  ])
  let { beforeMs } = order
  for (const each of cutoffs ?? []) {
    if ('body' in each) beforeMs = Math.max(beforeMs ?? 0, Number(each.body) || 0)
  }
  const typed = { ...order, beforeMs }
  const orders = ordersOf(read).map((each) => ({ ...each, beforeMs }))
  let sessions = orders.flatMap((each) => server.tokens.revocation.targets(each)).length
  let holders = holdersOf(server, orders)
  const missing: string[] = []
  for (const each of results) {
    if ('failure' in each && each.failure === LEASE_EXPIRED) continue
    const counts = 'body' in each ? countsIn(each.body) : undefined
    if (counts === undefined) missing.push(toByteString(each.node.name))
    sessions += Number(counts?.get('sessions') ?? 0)
    holders += Number(counts?.get(HOLDERS) ?? 0)
  }
  return ({ reply }) => {
    const isAhead = server.tokens.revocations.isAhead(typed)
    reply.map(3 + [isAhead, holders, read.live].filter(Boolean).length)
    writeField(reply, 'sessions', sessions)
    writeField(reply, 'before', beforeMs)
    reply.bulk('missing')
    writeBulks(reply, missing)
    if (isAhead) writeField(reply, 'future-cutoff', beforeMs)
    if (holders > 0) writeField(reply, HOLDERS, holders)
    if (read.live) writeField(reply, 'time', calledMs)
  }
}

/** Tells other gateways what BEFORE NOW means here. */
export function serveCutoffs({ control, tokens }: Pick<Services, 'control' | 'tokens'>): void {
  control.calls?.serve(CUTOFF, (words) => {
    const read = tokens.revocation.read(words)
    return 'error' in read ? '' : String(read.order.beforeMs)
  })
}

function countsIn(encodedReply: string): ReadonlyMap<string, RespValue> | undefined {
  const reader = new RespReader()
  reader.push(Buffer.from(encodedReply, 'latin1'))
  const reply = reader.next()
  return reply === undefined || isError(reply) ? undefined : recordOf(reply)
}
