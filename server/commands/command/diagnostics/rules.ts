import type { Request } from '../../../core/resp/request.ts'
import * as arg from '../argument.ts'
import { ADMIN, readOnly } from '../container.ts'
import type { ReadContext } from '../context.ts'
import { LISTING } from '../guards/description.ts'
import { writeField, writeFields } from '../replies.ts'
import type { CommandData } from '../spec.ts'

/** RESPCAST RULES <channel>. The history and presence commands report a missing rule only as an error. */
function rules({ reply, server }: ReadContext, request: Request): void {
  const channel = request.text(2)
  const rule = server.history.rules.match(channel)
  reply.map(3)
  reply.bulk('history')
  if (rule === undefined) reply.null()
  else {
    writeFields(reply, [
      ['pattern', rule.pattern],
      ['count', rule.count],
      ['age', rule.ageMs / 1000],
      ['bytes', rule.bytes],
      ['sender', Number(rule.hasSender)],
      ['conflate', rule.conflateMs],
    ])
  }
  writeField(reply, 'presence', Number(server.presence.hasRule(channel)))
  writeField(reply, 'hook', server.hooks.match(channel)?.pattern)
}

export const RULES: CommandData = {
  ...ADMIN,
  since: '0.1.0',
  arity: 3,
  syntax: '<channel>',
  arguments: [arg.string('channel')],
  summary:
    'Returns the history rule and the publish hook of a channel, and whether it has presence.',
  complexity: 'O(N) with N the number of rules.',
  guards: LISTING,
  ...readOnly(rules),
}
