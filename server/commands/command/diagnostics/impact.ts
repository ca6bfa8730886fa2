import type { User } from '../../../access/acl/user.ts'
import type { Client } from '../../../access/client/client.ts'
import { describeClient } from '../../../access/client/describe.ts'
import type { Request } from '../../../core/resp/request.ts'
import * as arg from '../argument.ts'
import { textsFrom } from '../arguments.ts'
import { ADMIN, readOnly } from '../container.ts'
import type { ReadCompletion, ReadContext } from '../context.ts'
import { LISTING } from '../guards/description.ts'
import { writeField } from '../replies.ts'
import { visitThenAnswer } from '../slices.ts'
import type { CommandData } from '../spec.ts'
import { SAMPLE_SIZE } from '../token/dry-run.ts'

/** RESPCAST IMPACT <user> [<rule> ...]: a dry run of ACL SETUSER, or without rules of ACL DELUSER. */
function impact(context: ReadContext, request: Request): void | Promise<ReadCompletion> {
  const { clients, clock, tokens, users } = context.server
  const name = request.text(2)
  const before = users.get(name)
  let after: User | undefined
  if (request.count > 3) {
    const edit = users.edited(name, textsFrom(request, 3), before)
    if ('error' in edit) return context.reply.error(`ERR ${edit.error}`)
    after = edit.after
  }
  const fateOf = tokens.trial({ name, before, after })
  const counts = { kept: 0, closed: 0, unsubscribed: 0 }
  const sample: string[] = []
  const visit = (client: Client): void => {
    const fate = fateOf(client)
    if (fate === undefined) return
    counts[fate]++
    if (fate !== 'kept' && sample.length < SAMPLE_SIZE)
      sample.push(describeClient(client, clock.monotonicMs()))
  }
  return visitThenAnswer(context, clients.all(), visit, ({ reply }) => {
    reply.map(4)
    for (const [fate, count] of Object.entries(counts)) writeField(reply, fate, count)
    reply.bulk('sample')
    reply.array(sample.length)
    for (const line of sample) reply.utf8(line)
  })
}

export const IMPACT: CommandData = {
  ...ADMIN,
  since: '0.7.0',
  arity: -3,
  syntax: '<username> [<rule> ...]',
  arguments: [arg.string('username'), arg.string('rule', { optional: true, multiple: true })],
  summary: 'Counts the connections that editing a user would close, or without rules deleting it.',
  complexity: 'O(N) with N the number of clients and their subscriptions.',
  guards: { ...LISTING, secret: 3 },
  ...readOnly(impact),
}
