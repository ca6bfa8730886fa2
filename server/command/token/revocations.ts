import { userOf } from '../../../shared/subject.ts'
import { toByteString } from '../../base/byte-string.ts'
import type { ReplyWriter } from '../../resp/reply-writer.ts'
import type { Request } from '../../resp/request.ts'
import { readFilter } from '../../token/revoke/filter.ts'
import { issuerLabel } from '../../token/revoke/revocation.ts'
import { pairOf, subjectNameOf, type RecordPair } from '../../token/revoke/user-pair.ts'
import { textsFrom } from '../arguments.ts'
import type { CommandContext, Completion } from '../context.ts'
import { writeFields } from '../replies.ts'
import { fleetHits } from './hits.ts'

const BAD_FILTER =
  'ERR TOKEN REVOCATIONS accepts SUB <sub>, USER <user> and CHANNEL <channel>, each at most once'

/** TOKEN REVOCATIONS [SUB <sub>] [USER <user>] [CHANNEL <channel>]. */
export function revocations(context: CommandContext, request: Request): void | Promise<Completion> {
  const { reply, server } = context
  const filter = readFilter(textsFrom(request, 2))
  if (!filter) {
    reply.error(BAD_FILTER)
    return
  }
  const table = server.tokens.revocations
  const pairs = new Map<number, RecordPair>()
  for (const record of table.list()) {
    if (!filter(record)) continue
    const pair = pairOf(record, table)
    pairs.set(pair[0].id, pair)
  }
  const write = (later: ReplyWriter, hits?: ReadonlyMap<number, number>): void => {
    later.array(pairs.size)
    for (const pair of pairs.values()) {
      // A record holds the count of the gateway that made it, which may be gone.
      const hit = pair.reduce(
        (total, each) => total + Math.max(each.hit, hits?.get(each.id) ?? 0),
        0,
      )
      writeRecord(later, pair, hit, table.endOf(pair[0]))
    }
  }
  if (!server.control.calls || context.inTransaction || pairs.size === 0) return write(reply)
  return fleetHits(server).then((hits) => (later) => write(later.reply, hits))
}

/** Writes the fields that every record has, then those that only some have. */
function writeRecord(
  reply: ReplyWriter,
  [record, user]: RecordPair,
  hit: number,
  endsAtMs: number | undefined,
): void {
  const { keys, scope, only, message } = record
  const issuer = record.kind === 'issuer' ? issuerLabel(record.target) : record.issuer
  const fields: [string, string | number | undefined][] = [
    ['id', record.id],
    ['kind', record.kind],
    ['target', record.target],
    ['issuer', issuer],
    ['before', record.beforeMs],
    ['hard', record.hard ? 1 : 0],
    ['expires', endsAtMs],
    ['by', record.by],
    ['at', record.atMs],
    ['reason', toByteString(record.reason)],
    ['hit', hit],
  ]
  if (keys && keys.length > 0) fields.push(['keys', keys.join(' ')])
  if (scope) fields.push(['for', `${scope.kind} ${scope.name}`])
  if (only) fields.push(['only', only])
  if (message !== '') fields.push(['message', toByteString(message)])
  if (user)
    fields.push([
      'user',
      userOf({ sub: subjectNameOf(user) ?? '', issuer: issuerLabel(user.issuer) }),
    ])
  if (record.hard && record.expiresAtMs !== endsAtMs)
    fields.push(['hard-until', record.expiresAtMs])
  writeFields(reply, fields)
}
