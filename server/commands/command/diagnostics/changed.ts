import { mayEverRun } from '../../../access/acl/authorize.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import { ConfigError } from '../../../foundation/config/parse.ts'
import { OVERRIDING } from '../../../foundation/config/store.ts'
import type { Request } from '../../../core/resp/request.ts'
import * as arg from '../argument.ts'
import { ADMIN } from '../container.ts'
import type { CommandContext, Completion } from '../context.ts'
import { SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING } from '../guards/description.ts'
import { writeField, writeFields } from '../replies.ts'
import { whyNoRewrite } from '../server/config.ts'
import type { CommandData } from '../spec.ts'

/** RESPCAST CHANGED [RESTART | REWRITE]. Values in effect are left to CONFIG GET. */
function changed(context: CommandContext, request: Request): void | Promise<Completion> {
  if (request.count === 2) return sinceDefault(context)
  const form = request.count === 3 ? request.text(2).toLowerCase() : ''
  if (form === 'restart') return byRestart(context)
  if (form === 'rewrite') return byRewrite(context)
  context.reply.error(SYNTAX_ERROR)
}

function sinceDefault({ reply, server }: CommandContext): void {
  const changes = server.config.changed()
  reply.map(changes.length)
  for (const { name, initial, where } of changes) {
    reply.bulk(name)
    writeFields(reply, [
      ['default', initial],
      ['source', toByteString(where)],
    ])
  }
}

function byRestart({ client, reply, server }: CommandContext): void {
  if (!mayEverRun(client.identity.user, server.table.catalog.get('config|get'), undefined))
    return reply.error("NOPERM RESTART shows values, so it needs the permission 'config|get'")
  let entries
  try {
    entries = server.config.afterRestart()
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // The message quotes the line, which may be a misplaced secret.
    const where = toByteString(error.where)
    return reply.error(`ERR A restart would fail at ${where}. Run respcast --check for the cause`)
  }
  reply.map(2)
  writeField(reply, 'no-rewrite', whyNoRewrite(server))
  reply.bulk('directives')
  reply.map(entries.length)
  for (const { name, text, where, lasts, overridesFile } of entries) {
    reply.bulk(name)
    writeFields(reply, [
      ['value', text],
      ['source', toByteString(where)],
      ['lasts', Number(lasts)],
      ['overrides-file', Number(overridesFile)],
    ])
  }
}

function byRewrite(context: CommandContext): void | Promise<Completion> {
  const { config, configFile } = context.server
  const refusal = whyNoRewrite(context.server)
  if (refusal !== undefined) return context.reply.error(`ERR ${refusal}`)
  return configFile.preview().then((names) => ({ reply }) => {
    if (typeof names === 'string') return reply.error(`ERR ${names}`)
    reply.map(names.length)
    for (const name of names) {
      const { kind, where } = config.source(name)
      reply.bulk(name)
      writeFields(reply, [
        ['source', toByteString(where)],
        ['overrides-file', Number(OVERRIDING.includes(kind))],
      ])
    }
  })
}

export const CHANGED: CommandData = {
  ...ADMIN,
  since: '0.1.0',
  arity: -2,
  syntax: '[RESTART|REWRITE]',
  arguments: [arg.oneOf('by', arg.words('RESTART REWRITE'), { optional: true })],
  summary:
    'Lists the directives that differ from their default, or that a restart or CONFIG REWRITE would change.',
  complexity: 'O(N) with N the number of directives.',
  guards: LISTING,
  refuseInMulti: (_context, request) =>
    request.count === 2 ? undefined : 'ERR CHANGED with an option is not allowed inside MULTI',
  handler: changed,
}
