import { compileGlob } from '../../../../shared/base/glob.ts'
import { authorize } from '../../../access/acl/authorize.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { ArgumentList, type Request } from '../../../core/resp/request.ts'
import { parseInteger } from '../arguments.ts'
import type { CommandContext, Handler } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { answerWhenKnown } from '../when-known.ts'
import { optionAt } from './follow-arguments.ts'

/** The channels that one call examines. */
const DEFAULT_COUNT = 100
const MAX_COUNT = 1_000

interface ScanOptions {
  /** Byte string. */
  pattern: string
  count: number
}

/** XSCAN cursor [MATCH pattern] [COUNT count]. The reply ends with the number of matches that the client may not read. */
export const scan: Handler = (context, request) => {
  const cursor = request.text(1)
  if (!/^\d{1,20}$/.test(cursor)) return context.reply.error('ERR invalid cursor')
  const options = readOptions(request)
  if (typeof options === 'string') return context.reply.error(options)
  // An empty result would pass for a complete erasure, although other gateways may keep history.
  if (context.server.history.rules.all.length === 0) {
    return context.reply.error('NOHISTORY this server has no history rule')
  }
  const glob = compileGlob(options.pattern)
  const mayRead = readTest(context)
  const found = context.server.history.scan(cursor, options.count)
  return answerWhenKnown(context, found, (reply, page) => {
    const matches = page.channels.filter((channel) => glob.matches(channel))
    const readable = matches.filter(mayRead)
    reply.array(3)
    reply.bulk(page.cursor)
    reply.array(readable.length)
    for (const channel of readable) reply.bulk(channel)
    reply.integer(matches.length - readable.length)
  })
}

function readTest({ client, server }: CommandContext): (channel: string) => boolean {
  const entry = server.table.catalog.get('xrange')
  return (channel) =>
    !authorize(client.identity, client.overlay, entry, ArgumentList.of('xrange', channel))
}

function readOptions(request: Request): ScanOptions | ErrorLine {
  const options = { pattern: '*', count: DEFAULT_COUNT }
  for (let at = 2; at < request.count; at += 2) {
    const word = at + 1 < request.count ? optionAt(request, at) : ''
    if (word === 'match') options.pattern = request.text(at + 1)
    else if (word === 'count') {
      const count = parseInteger(request.text(at + 1))
      if (count === undefined) return NOT_AN_INTEGER
      if (count < 1) return SYNTAX_ERROR
      options.count = Math.min(count, MAX_COUNT)
    } else return SYNTAX_ERROR
  }
  return options
}
