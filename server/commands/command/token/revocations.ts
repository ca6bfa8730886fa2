import { userOf } from '../../../../shared/protocol/subject.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import type { ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { issuerLabel, purposeOf, type Revocation } from '../../../access/token/revoke/revocation.ts'
import type { RevocationTable } from '../../../access/token/revoke/table.ts'
import { pairOf, subjectNameOf } from '../../../access/token/revoke/user-pair.ts'
import { textsFrom } from '../arguments.ts'
import type { CommandContext, Completion } from '../context.ts'
import { writeFields } from '../replies.ts'
import { visitThenAnswer, writeLongReply } from '../slices.ts'
import { fleetHits } from './hits.ts'
import { candidatesOf, cursorOf, readQuery, type Query } from './query.ts'

/** A generous estimate of an entry, so that the buffer of a long reply rarely has to grow. */
const RECORD_BYTES = 512

type Hits = ReadonlyMap<number, number>

/** TOKEN REVOCATIONS [<option> ...]. */
export function revocations(context: CommandContext, request: Request): void | Promise<Completion> {
  const { reply, server } = context
  const query = readQuery(textsFrom(request, 2))
  if (typeof query === 'string') return reply.error(query)
  const records: Revocation[] = []
  const answer = (later: CommandContext): void | Promise<Completion> => {
    if (!server.control.calls || later.inTransaction || records.length === 0) {
      return writeList(later, query, records)
    }
    return fleetHits(server).then((hits) => (last) => writeList(last, query, records, hits))
  }
  const steps = select(server.tokens.revocations, query, records)
  const selecting = visitThenAnswer(context, steps, ignore, ignore)
  return selecting ? selecting.then(() => answer) : answer(context)
}

function ignore(): void {}

/** Examines one record per step. It finds one more than a page holds, which shows that there is another. */
function* select(table: RevocationTable, query: Query, found: Revocation[]): Generator<undefined> {
  const { filter, count = Infinity } = query
  for (const record of candidatesOf(table, query)) {
    if (filter(record)) {
      const [typed] = pairOf(record, table)
      if ((typed === record || !filter(typed)) && found.push(record) > count) return
    }
    yield
  }
}

function writeList(
  context: CommandContext,
  { count }: Query,
  found: readonly Revocation[],
  hits?: Hits,
): void | Promise<Completion> {
  const records = found.slice(0, count)
  return writeLongReply(context, records.length * RECORD_BYTES, function* (reply) {
    if (count !== undefined) {
      const last = records.at(-1)
      reply.array(2)
      if (last && found.length > count) reply.bulk(cursorOf(last))
      else reply.null()
    }
    reply.array(records.length)
    for (const record of records) {
      writeRecord(reply, context.server.tokens.revocations, record, hits)
      yield
    }
  })
}

/** Writes the fields that every record has, then those that only some have. */
function writeRecord(
  reply: ReplyWriter,
  table: RevocationTable,
  listed: Revocation,
  hits: Hits | undefined,
): void {
  const pair = pairOf(listed, table)
  const [record, user] = pair
  // A record holds the count of the gateway that made it, which may be gone.
  const hit = pair.reduce((total, each) => total + Math.max(each.hit, hits?.get(each.id) ?? 0), 0)
  const endsAtMs = table.endOf(record)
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
  if (purposeOf(record)) fields.push(['purpose', purposeOf(record)])
  if (message !== '') fields.push(['message', toByteString(message)])
  if (user)
    fields.push([
      'user',
      userOf({ sub: subjectNameOf(user) ?? '', issuer: issuerLabel(user.issuer) }),
    ])
  if (record.hard && record.expiresAtMs !== endsAtMs)
    fields.push(['hard-until', record.expiresAtMs])
  if (table.isAhead(record)) fields.push(['future-cutoff', record.beforeMs])
  writeFields(reply, fields)
}
