import { NO_SUCH_CLIENT_ID } from '../../../../shared/protocol/texts.ts'
import { authorize } from '../../../access/acl/authorize.ts'
import {
  EXPLANATION_FIELDS,
  verdictOf,
  type Explanation,
  FIX_FIELDS,
} from '../../../access/token/explain/explain.ts'
import {
  FIX_FOR_EVENTS,
  isHiddenEvent,
  missingRuleRemedy,
  type Question,
} from '../../../access/token/explain/fix.ts'
import { questionAbout } from '../../../access/token/explain/question.ts'
import type { Request } from '../../../core/resp/request.ts'
import type { ReplyWriter } from '../../../core/resp/reply-writer.ts'
import { ArgumentList } from '../../../core/resp/request.ts'
import { InnerRequest, parseIdArgument } from '../arguments.ts'
import type { CommandContext, Completion, ReadContext } from '../context.ts'
import { wrongArity, subcommandArity } from '../error-texts.ts'
import { writeField } from '../replies.ts'

/** TOKEN EXPLAIN <jwt> | CLIENT <id> [<command> <arg>...]. */
export function explain(context: CommandContext, request: Request): void | Promise<Completion> {
  if (isAboutClient(request)) return explainClient(context, request)
  const question = questionAt(context, request, 3)
  if (question === 'refused') return undefined
  return context.server.explainer
    .explainToken(request.text(2), question)
    .then((explanation) => (later) => writeExplanation(later.reply, explanation))
}

/** TOKEN EXPLAIN CLIENT <id> [<command> <arg>...]. */
export function explainClient(context: ReadContext, request: Request): void {
  const { reply, server } = context
  if (request.count < 4) {
    reply.error(subcommandArity(request))
    return undefined
  }
  const id = parseIdArgument(request.text(3))
  const client = id === undefined ? undefined : server.clients.get(id)
  if (client === undefined) {
    reply.error(id === undefined ? 'ERR Invalid client ID' : NO_SUCH_CLIENT_ID)
    return undefined
  }
  const question = questionAt(context, request, 4)
  if (question === 'refused') return undefined
  const explanation = server.explainer.explainClient(client, question)
  if (explanation === undefined) reply.error('ERR The client is not logged in with a token')
  else writeExplanation(reply, explanation)
  return undefined
}

/** TOKEN WHY <command> <channel>: a verdict, or a map of `verdict` and `fix` for an event channel, or if only the rule for history or presence is missing. */
export function why(context: CommandContext, request: Request): void {
  const { client, reply, server } = context
  const command = server.table.named(request.text(2))
  if (command === undefined) {
    reply.error(`ERR Command '${request.text(2).slice(0, 128)}' not found`)
    return
  }
  if (command.acl.name === 'presence') {
    reply.error('ERR TOKEN WHY needs a subcommand of PRESENCE, as in presence|watch')
    return
  }
  const asked = ArgumentList.of(...command.acl.name.split('|'), request.text(3))
  const denial = authorize(client.identity, client.overlay, command.acl, asked)
  const question = { entry: command.acl, request: asked }
  const fix =
    denial &&
    (isHiddenEvent(denial)
      ? FIX_FOR_EVENTS
      : missingRuleRemedy(server.table.catalog, client, question, denial))
  if (fix === undefined) {
    reply.bulk(verdictOf(denial))
    return
  }
  reply.map(2)
  writeField(reply, 'verdict', verdictOf(denial))
  writeField(reply, 'fix', fix)
}

/** Reports whether TOKEN EXPLAIN asks about a client, and so carries no token. */
export function isAboutClient(request: Request): boolean {
  return request.count > 2 && request.text(2).toLowerCase() === 'client'
}

/** The command that a request contains from a position on; undefined if there is none. Writes the error of a wrong one. */
function questionAt(
  { reply, server }: ReadContext,
  request: Request,
  at: number,
): Question | 'refused' | undefined {
  if (request.count <= at) return undefined
  // The bytes of the request are gone when the answer is computed.
  const inner = new InnerRequest(request, at).detach()
  const command = server.table.find(inner)
  if (command === undefined) {
    reply.error(`ERR Command '${inner.text(0).slice(0, 128)}' not found`)
    return 'refused'
  }
  const { name } = command.spec
  const question = questionAbout(command, inner, server)
  if (question === undefined || name === 'presence') {
    reply.error(`ERR ${wrongArity(name)}`)
    return 'refused'
  }
  return question
}

function writeExplanation(reply: ReplyWriter, explanation: Explanation): void {
  const optional = ([...FIX_FIELDS, 'sender', 'declared'] as const).filter(
    (field) => explanation[field],
  )
  const fields = [...EXPLANATION_FIELDS, ...optional]
  reply.map(fields.length + 1)
  writeField(reply, 'allowed', explanation.allowed ? 1 : 0)
  for (const field of fields) {
    writeField(reply, field, explanation[field])
  }
}
