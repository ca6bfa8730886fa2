import type { NodeRecord } from '../../../fleet/control/membership/node.ts'
import { ReplyWriter, type ErrorLine, type Protocol } from '../../../core/resp/reply-writer.ts'
import { ArgumentList, type Request } from '../../../core/resp/request.ts'
import * as arg from '../argument.ts'
import { InnerRequest, parseInteger, textsFrom } from '../arguments.ts'
import { ADMIN } from '../container.ts'
import type { CommandContext, Completion, Services } from '../context.ts'
import { SYNTAX_ERROR, wrongArity } from '../error-texts.ts'
import { LISTING } from '../guards/description.ts'
import { writeField } from '../replies.ts'
import type { CommandData } from '../spec.ts'
import type { Command } from '../table.ts'

const PROCEDURE = 'command'

const ONLY_READS =
  'RESPCAST FLEET runs only INFO, CLIENT LIST, ACL LOG [<count>], TOKEN EXPLAIN CLIENT, TOKEN REVOKE ... DRYRUN ' +
  'and the RESPCAST subcommands that report on one gateway'

/** A gateway's encoded reply as a byte string, or why there is none. */
type NodeReply = { readonly node: NodeRecord } & (
  | { readonly body: string }
  | { readonly failure: string }
)

/** RESPCAST FLEET [NODE number] <command> [arg ...]. */
function fleet(context: CommandContext, request: Request): void | Promise<Completion> {
  const { client, reply, server } = context
  const read = readRequest(server, request)
  if (typeof read === 'string') return reply.error(read)
  const { to, command, inner } = read
  const { calls, self } = server.control
  const args = [String(client.protocol), command.name, ...textsFrom(inner, 0)]
  const here = to === 0 || to === self.number
  return Promise.all([
    here ? readHere(server, args).then((body) => [{ node: self, body }]) : [],
    calls?.call(PROCEDURE, args, to) ?? [],
  ]).then(
    ([own, others]): Completion =>
      (later) =>
        writeReplies(later.reply, [...own, ...others]),
    // The dispatcher logs and answers an error that a completion throws.
    (error: unknown) => () => {
      throw error
    },
  )
}

function innerPosition(request: Request): number {
  return request.count > 2 && request.text(2).toLowerCase() === 'node' ? 4 : 2
}

function readRequest(
  server: Services,
  request: Request,
): { readonly to: number; readonly command: Command; readonly inner: Request } | ErrorLine {
  const { control, table } = server
  const at = innerPosition(request)
  const hasNode = at > 2
  if (hasNode && request.count < 5) return SYNTAX_ERROR
  const to = hasNode ? parseInteger(request.text(3)) : 0
  const isKnown = [control.self, ...control.nodes].some(({ number }) => number === to)
  if (to === undefined || (hasNode && !isKnown)) {
    return 'ERR No such gateway. RESPCAST NODES lists their numbers'
  }
  const inner = new InnerRequest(request, at)
  const command = table.find(inner)
  if (command?.spec.read === undefined || command.spec.isRead?.(server, inner) === false) {
    return `ERR ${ONLY_READS}`
  }
  return command.accepts(inner.count) ? { to, command, inner } : `ERR ${wrongArity(command.name)}`
}

/** @param args The protocol version, the command's name in ACL rules, then the request. */
async function readHere(server: Services, args: readonly string[]): Promise<string> {
  const [version, name, ...words] = args
  const protocol: Protocol = version === '3' ? 3 : 2
  const reply = new ReplyWriter()
  reply.begin(protocol)
  const command = [...server.table.all()].find((each) => each.name === name)
  if (command?.spec.read === undefined || !command.accepts(words.length)) {
    reply.error('ERR This gateway does not support the command')
  } else {
    const context = { reply, server, inTransaction: false }
    const finish = await command.spec.read(context, ArgumentList.of(...words))
    if (finish) finish(context)
  }
  return reply.buffer.toString('latin1', reply.start, reply.end)
}

function writeReplies(reply: ReplyWriter, replies: readonly NodeReply[]): void {
  reply.array(replies.length)
  for (const each of replies) {
    reply.map(4)
    writeField(reply, 'id', each.node.id)
    writeField(reply, 'number', each.node.number)
    reply.bulk('name')
    reply.utf8(each.node.name)
    if ('failure' in each) writeField(reply, 'failure', each.failure)
    // Many clients throw on a nested error, which would hide the other gateways' replies.
    else if (each.body.startsWith('-')) writeField(reply, 'error', each.body.slice(1, -2))
    else {
      reply.bulk('reply')
      reply.raw(Buffer.from(each.body, 'latin1'))
    }
  }
}

/** Runs the `read` function of a command at the other gateways. @param name As in ACL rules. */
export async function readAtOthers(
  { control }: Services,
  name: string,
  words: readonly string[],
): Promise<readonly NodeReply[]> {
  return control.calls?.call(PROCEDURE, ['3', name, ...words]) ?? []
}

/** Answers RESPCAST FLEET for the other gateways. */
export function serveFleet(server: Services): void {
  server.control.calls?.serve(PROCEDURE, (args) => readHere(server, args))
}

export const FLEET: CommandData = {
  ...ADMIN,
  flags: [...ADMIN.flags, 'no_multi'],
  since: '0.1.0',
  arity: -3,
  syntax: '[NODE <number>] <command> [<arg> ...]',
  arguments: [
    arg.integer('number', { token: 'NODE', optional: true }),
    arg.string('command'),
    arg.string('arg', { optional: true, multiple: true }),
  ],
  summary: 'Runs a read-only diagnostic command on every gateway, or on one.',
  complexity: 'That of the command, on each gateway.',
  // Only this gateway authorizes: the others trust the call, as they trust a revocation or a kill.
  guards: { ...LISTING, wraps: { at: innerPosition, runs: true } },
  handler: fleet,
}
