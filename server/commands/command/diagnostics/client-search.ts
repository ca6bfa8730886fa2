import { showId } from '../../../../shared/base/id.ts'
import type { Client } from '../../../access/client/client.ts'
import { clientSummary, SUMMARY_FIELDS } from '../../../access/client/describe.ts'
import { ReplyWriter, type ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { parseInteger } from '../arguments.ts'
import type { ReadCompletion, ReadContext } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { writeBulks, writeField, writeValue } from '../replies.ts'
import { visitThenAnswer } from '../slices.ts'

const MAX_MATCH_BYTES = 1_024

const SEARCHED = ['user', 'addr', 'name', 'origin', 'transport', 'jwt-roles', 'cmd'] as const

type Summary = ReturnType<typeof clientSummary>

interface Search {
  user?: string
  /** In lower case. A client matches if it contains all of them. */
  words?: readonly string[]
  count?: number
}

/** RESPCAST CLIENTS [USER name] [MATCH words] [COUNT n]: a table of clients. */
export function listClients(
  context: ReadContext,
  request: Request,
): void | Promise<ReadCompletion> {
  const search = readSearch(request)
  if (typeof search === 'string') return context.reply.error(search)
  const { clients, clock } = context.server
  const { user, words = [], count = Infinity } = search
  const all = [...(user === undefined ? clients.all() : clients.ofUser(user))]
  // Other commands use the shared writer between two slices.
  const rows = new ReplyWriter()
  rows.begin(context.reply.protocol)
  let total = 0
  const visit = (client: Client): void => {
    if (total >= count && words.length === 0) {
      total++
      return
    }
    const summary = clientSummary(client, clock.monotonicMs())
    if (!matches(summary, words) || ++total > count) return
    rows.array(SUMMARY_FIELDS.length)
    for (const name of SUMMARY_FIELDS) writeValue(rows, summary[name])
  }
  return visitThenAnswer(context, all.length > count ? slowFirst(all) : all, visit, ({ reply }) => {
    reply.map(search.count === undefined ? 2 : 3)
    reply.bulk('fields')
    writeBulks(reply, SUMMARY_FIELDS)
    reply.bulk('rows')
    reply.array(Math.min(total, count))
    reply.raw(rows.buffer.subarray(rows.start, rows.end))
    if (search.count !== undefined) writeField(reply, 'total', total)
  })
}

/** A truncated list must still show the slow consumers. */
function slowFirst(clients: readonly Client[]): readonly Client[] {
  const isSlow = ({ output }: Client): boolean => output.isBlocked
  return [...clients.filter(isSlow), ...clients.filter((client) => !isSlow(client))]
}

function matches(summary: Summary, words: readonly string[]): boolean {
  if (words.length === 0) return true
  const text = folded(
    `id=${summary.id}\n#${showId(Number(summary.id))}\n${SEARCHED.map((name) => summary[name]).join('\n')}`,
  )
  return words.every((word) => text.includes(word))
}

/** A byte string as lower-case text. */
function folded(bytes: string): string {
  const isAscii = !/[\x80-\xff]/.test(bytes)
  return (isAscii ? bytes : Buffer.from(bytes, 'latin1').toString('utf8')).toLowerCase()
}

function readSearch(request: Request): Search | ErrorLine {
  const search: Search = {}
  for (let at = 2; at < request.count; at += 2) {
    if (at + 1 === request.count) return SYNTAX_ERROR
    const value = request.text(at + 1)
    switch (request.text(at).toLowerCase()) {
      case 'user':
        search.user = value
        break
      case 'match':
        if (value.length > MAX_MATCH_BYTES) return `ERR MATCH exceeds ${MAX_MATCH_BYTES} bytes`
        search.words = folded(value).match(/\S+/g) ?? []
        break
      case 'count': {
        const count = parseInteger(value)
        if (count === undefined || count < 0) return NOT_AN_INTEGER
        search.count = count
        break
      }
      default:
        return SYNTAX_ERROR
    }
  }
  return search
}
