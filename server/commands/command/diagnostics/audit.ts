import { MAX_NAME_BYTES } from '../../../../shared/operations/fields.ts'
import type { CommandEntry } from '../../../foundation/audit/command-log.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import type { ErrorLine, ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import type { AuditEntry, AuditQuery } from '../../../access/token/revoke/audit.ts'
import * as arg from '../argument.ts'
import { parseInteger } from '../arguments.ts'
import { ADMIN, readOnly } from '../container.ts'
import type { ReadCompletion, ReadContext } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING } from '../guards/description.ts'
import { writeBulks } from '../replies.ts'
import type { CommandData } from '../spec.ts'
import { MAX_FOUND, searchAudit } from '../token/audit-search.ts'

/** Number of entries that AUDIT answers without COUNT, as ACL LOG does. */
const AUDIT_ENTRIES = 10

type Fields = Readonly<Record<string, string | number | readonly string[]>>

interface Arguments extends AuditQuery {
  readonly feed: string | undefined
  readonly count: number
}

function audit(context: ReadContext, request: Request): void | Promise<ReadCompletion> {
  const { reply, server } = context
  const read = readArguments(request)
  if (typeof read === 'string') return reply.error(read)
  const { feed, count, sinceMs, user } = read
  if (feed === 'commands') {
    return writeEntries(reply, server.commandLog.recent(count, sinceMs).map(commandFields))
  }
  if (feed === undefined && user === undefined) {
    return writeEntries(reply, server.audit.recent(count, sinceMs).map(revocationFields))
  }
  if (context.inTransaction)
    return reply.error('ERR USER and MODERATION are not allowed inside MULTI')
  if (count > MAX_FOUND)
    return reply.error(`ERR COUNT must be at most ${MAX_FOUND} with USER or MODERATION`)
  return searchAudit(server, read, count, feed === 'moderation').then(
    (entries) => (later) => writeEntries(later.reply, entries.map(revocationFields)),
    (error: NodeJS.ErrnoException) => (later) =>
      later.reply.error(`ERR token-audit-file cannot be read (${error.code ?? error.message})`),
  )
}

function readArguments(request: Request): Arguments | ErrorLine {
  let count = AUDIT_ENTRIES
  let sinceMs = 0
  let user: string | undefined
  const first = request.count > 2 ? request.text(2).toLowerCase() : ''
  const feed = ['commands', 'moderation'].find((name) => name === first)
  for (let at = feed ? 3 : 2; at < request.count; at += 2) {
    const option = request.text(at).toLowerCase()
    if (at + 1 >= request.count) return SYNTAX_ERROR
    if (option === 'user' && feed !== 'commands') {
      user = request.text(at + 1)
      if (user === '' || user.length > MAX_NAME_BYTES)
        return `ERR USER must be 1 to ${MAX_NAME_BYTES} bytes`
      continue
    }
    if (option !== 'count' && option !== 'since') return SYNTAX_ERROR
    const value = parseInteger(request.text(at + 1))
    if (value === undefined || value < (option === 'count' ? 1 : 0)) return NOT_AN_INTEGER
    if (option === 'count') count = value
    else sinceMs = value
  }
  return { feed, count, sinceMs, user }
}

function writeEntries(reply: ReplyWriter, entries: readonly Fields[]): void {
  reply.array(entries.length)
  for (const entry of entries) writeEntry(reply, entry)
}

function commandFields(entry: CommandEntry): Fields {
  const { atMs, by, address, node, command, result, warnings } = entry
  return { at: atMs, by, address, node, command, arguments: entry.arguments, result, warnings }
}

function revocationFields(entry: AuditEntry): Fields {
  return {
    at: entry.atMs,
    action: entry.action,
    by: entry.by,
    address: entry.address,
    node: entry.node ?? '',
    id: entry.id,
    kind: entry.kind,
    target: entry.target,
    options: entry.options,
    reason: entry.reason,
    message: entry.message,
    hit: entry.hit,
    durable: entry.durable ? 1 : 0,
  }
}

function writeEntry(reply: ReplyWriter, entry: Fields): void {
  const fields = Object.entries(entry)
  reply.map(fields.length)
  for (const [name, value] of fields) {
    reply.bulk(name)
    if (typeof value === 'number') reply.integer(value)
    else if (typeof value === 'string') reply.utf8(value)
    else writeBulks(reply, value.map(toByteString))
  }
}

/** RESPCAST AUDIT: revocations or administrative commands with their authors, newest first. */
export const AUDIT: CommandData = {
  ...ADMIN,
  since: '0.1.0',
  arity: -2,
  syntax: '[COMMANDS | MODERATION] [COUNT <count>] [SINCE <unix-time-milliseconds>] [USER <user>]',
  arguments: [
    arg.oneOf('feed', arg.words('COMMANDS MODERATION'), { optional: true }),
    arg.integer('count', { token: 'COUNT', optional: true }),
    arg.integer('unix-time-milliseconds', { token: 'SINCE', optional: true }),
    arg.string('user', { token: 'USER', optional: true }),
  ],
  summary:
    'Lists who revoked what, when and why. COMMANDS lists the other administrative commands.',
  help: [
    'Lists who revoked what, when and why, newest first.',
    'COMMANDS lists the other administrative commands instead.',
    'USER searches the files for a token user. MODERATION leaves out routine entries.',
  ],
  complexity:
    'O(N) with N the number of entries kept in memory; with USER or MODERATION, in the files.',
  guards: LISTING,
  ...readOnly(audit),
}
