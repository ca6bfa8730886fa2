import type { CommandEntry } from '../../audit/command-log.ts'
import { toByteString } from '../../base/byte-string.ts'
import type { ReplyWriter } from '../../resp/reply-writer.ts'
import type { Request } from '../../resp/request.ts'
import type { AuditEntry } from '../../token/revoke/audit.ts'
import * as arg from '../argument.ts'
import { parseInteger } from '../arguments.ts'
import { ADMIN, readOnly } from '../container.ts'
import type { ReadContext } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING } from '../guards/description.ts'
import { writeBulks } from '../replies.ts'
import type { CommandData } from '../spec.ts'

/** Number of entries that AUDIT answers without COUNT, as ACL LOG does. */
const AUDIT_ENTRIES = 10

type Fields = Readonly<Record<string, string | number | readonly string[]>>

function audit({ reply, server }: ReadContext, request: Request): void {
  let count = AUDIT_ENTRIES
  let sinceMs = 0
  const ofCommands = request.count > 2 && request.text(2).toLowerCase() === 'commands'
  for (let at = ofCommands ? 3 : 2; at < request.count; at += 2) {
    const option = request.text(at).toLowerCase()
    if ((option !== 'count' && option !== 'since') || at + 1 >= request.count) {
      reply.error(SYNTAX_ERROR)
      return
    }
    const value = parseInteger(request.text(at + 1))
    if (value === undefined || value < (option === 'count' ? 1 : 0)) {
      reply.error(NOT_AN_INTEGER)
      return
    }
    if (option === 'count') count = value
    else sinceMs = value
  }
  const entries = ofCommands
    ? server.commandLog.recent(count, sinceMs).map(commandFields)
    : server.audit.recent(count, sinceMs).map(revocationFields)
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
  syntax: '[COMMANDS] [COUNT <count>] [SINCE <unix-time-milliseconds>]',
  arguments: [
    arg.word('COMMANDS', { optional: true }),
    arg.integer('count', { token: 'COUNT', optional: true }),
    arg.integer('unix-time-milliseconds', { token: 'SINCE', optional: true }),
  ],
  summary:
    'Lists who revoked what, when and why. COMMANDS lists the other administrative commands.',
  help: [
    'Lists who revoked what, when and why, newest first.',
    'COMMANDS lists the other administrative commands instead.',
  ],
  complexity: 'O(N) with N the number of entries kept in memory.',
  guards: LISTING,
  ...readOnly(audit),
}
