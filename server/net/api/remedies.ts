import { sendAll, type Link } from '../../../shared/operations/operation.ts'
import type { CommandArgument } from '../../../shared/protocol/resp/command.ts'
import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { CHANNEL_DENIED, deniedUserIn } from '../../../shared/protocol/texts.ts'
import { remedyFor, ruleForChannel } from '../../access/acl/remedy.ts'
import { toByteString } from '../../foundation/base/byte-string.ts'

type Command = readonly CommandArgument[]

/**
 * Extends a link's NOPERM replies with what was denied, and the change that allows it. It needs only Redis' error texts, so it works
 * over RESP too.
 *
 * @param commands All that the task runs, as ACL rules name them, so that one change is enough.
 */
export function withRemedies(link: Link, commands: readonly string[]): Link {
  async function advised(command: Command, reply: RespValue): Promise<RespValue> {
    if (!isError(reply)) return reply
    const advice = isChannelDenied(reply)
      ? await channelAdvice(link, command)
      : commandAdvice(reply.message, commands)
    return { ...reply, message: reply.message + advice }
  }
  return {
    defaultId: link.defaultId,
    hasUpstream: link.hasUpstream,
    maxTokenBytes: link.maxTokenBytes,
    forEach: link.forEach,
    spill: link.spill,
    send: async (command) => advised(command, await link.send(command)),
    async sendAll(batch) {
      const replies = await sendAll(link, batch)
      if (!replies.some(isError)) return replies
      return Promise.all(replies.map((reply, at) => advised(batch[at] as Command, reply)))
    },
  }
}

function commandAdvice(error: string, commands: readonly string[]): string {
  const user = deniedUserIn(error)
  if (user === undefined) return ''
  const rules = commands.map((name) => `+${name}`)
  return `. This needs an administrator's login, or more ACL rules. ${remedyFor(toByteString(user), rules)}`
}

async function channelAdvice(link: Link, command: Command): Promise<string> {
  const denied = await deniedChannel(link, command)
  if (denied === undefined) return ''
  const channel = Buffer.from(denied)
  const name = String(command[0]).toLowerCase()
  const rules = [
    // A backend may have these commands only in its selector for event channels.
    ...(name.endsWith('subscribe') ? [`+${name}`] : []),
    ruleForChannel(channel.toString('latin1'), name === 'psubscribe'),
  ]
  return `: ${JSON.stringify(channel.toString())}. ${remedyFor(toByteString(link.user ?? '<user>'), rules, link.channelVariable)}`
}

async function deniedChannel(link: Link, command: Command): Promise<CommandArgument | undefined> {
  const [name] = command
  if (name !== 'XREAD') return command[name === 'XPUBLISH' || name === 'PRESENCE' ? 2 : 1]
  const streams = command.slice(command.indexOf('STREAMS') + 1)
  if (streams.length === 2) return streams[0]
  // The reply does not say which of them. A read from the end returns no messages.
  for (const channel of streams.slice(0, streams.length / 2)) {
    if (isChannelDenied(await link.send(['XREAD', 'STREAMS', channel, '$']))) return channel
  }
  return undefined
}

function isChannelDenied(reply: RespValue): boolean {
  return isError(reply) && reply.message === CHANNEL_DENIED
}
