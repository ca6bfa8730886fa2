import { tooManyNames } from '../../../../shared/protocol/texts.ts'
import { namesOf } from '../../../access/acl/authorize.ts'
import type { ClientLimits } from '../../../access/client/limits.ts'
import type { HeldSpace } from '../../../core/pubsub/subscriber.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import type { Command } from '../table.ts'
import type { ChannelArguments } from './description.ts'
import { hookErrorInMulti, type Session } from './hook.ts'
import { unvalidatedError } from './schemas.ts'

/** The error line if a command's channels exceed a limit of the transport, or one of them is reserved or lacks its hook. The whole command fails. */
export function namesError(
  session: Session,
  command: Command,
  request: Request,
): ErrorLine | undefined {
  const { channels } = command
  if (channels === undefined || channels.isUnlimited) return undefined
  // For EXEC: the hook may have been added since the command was queued.
  const hooked =
    command.publishes && session.client.transaction && hookErrorInMulti(session, request)
  if (hooked) return hooked
  // PUBLISH builds no list.
  if (channels.first === channels.last && channels.holds === undefined && !channels.split) {
    return nameError(session, command, channels, request.name(channels.first))
  }
  const { limits } = session.client
  const names = namesOf(command.acl, request)
  if (channels.holds && names.length > limits.maxNamesPerCommand) {
    return tooManyNames(limits.maxNamesPerCommand, 'names in one command')
  }
  for (const name of names) {
    const error = nameError(session, command, channels, name)
    if (error !== undefined) return error
  }
  return channels.holds && !limits.unlimited
    ? countError(session, channels.holds, names)
    : undefined
}

function nameError(
  session: Session,
  { publishes }: Command,
  { kind }: ChannelArguments,
  name: string,
): ErrorLine | undefined {
  const { client, server } = session
  const maxBytes = maxBytesOf(client.limits, kind)
  if (name.length > maxBytes) {
    const what = kind === 'pattern' ? 'pattern' : 'channel name'
    return `ERR a ${what} longer than ${maxBytes} bytes is not allowed on this connection`
  }
  if (kind === 'none') return undefined
  const reserved = server.broker.reservedError(kind === 'pattern' ? kind : 'channel', name)
  return reserved ?? (publishes ? publishError(session, name) : undefined)
}

function publishError(session: Session, channel: string): ErrorLine | undefined {
  return session.server.presence.events.publishError(channel) ?? unvalidatedError(session, channel)
}

function maxBytesOf(limits: ClientLimits, kind: ChannelArguments['kind']): number {
  if (kind === 'pattern') return limits.maxPatternBytes
  // A name that is only asked about may be either.
  if (kind === 'none') return Math.max(limits.maxChannelBytes, limits.maxPatternBytes)
  return limits.maxChannelBytes
}

/** The error line if the client, or the server, would hold too many subscriptions with these. */
function countError(
  { client, server }: Session,
  space: HeldSpace,
  names: readonly string[],
): ErrorLine | undefined {
  const { limits, subscriptions } = client
  const held = subscriptions.names(space)
  const added = new Set(names.filter((name) => !held.has(name)))
  if (space === 'pattern') {
    if (held.size + added.size > limits.maxPatterns) {
      return tooManyNames(limits.maxPatterns, 'patterns')
    }
    let distinct = server.registry.meteredPatternCount
    for (const name of added) if (server.registry.countOf('pattern', name) === 0) distinct++
    const most = limits.maxMeteredPatterns
    if (distinct <= most || distinct <= server.clients.guests.limitFor(client, most, 'pattern'))
      return undefined
    return `ERR at most ${limits.maxMeteredPatterns} distinct WebSocket patterns are allowed on this server`
  }
  const subscribed = subscriptions.total - subscriptions.names('pattern').size
  if (subscribed + added.size <= limits.maxSubscriptions) return undefined
  return tooManyNames(limits.maxSubscriptions, 'subscriptions')
}
