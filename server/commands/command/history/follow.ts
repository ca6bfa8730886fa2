import { NOT_A_POSITION } from '../../../../shared/protocol/position-errors.ts'
import {
  comparePositions,
  isUnixTime,
  type Position,
} from '../../../../shared/protocol/position.ts'
import type { HistoryRule } from '../../../foundation/config/history-rules.ts'
import type { FollowRequest } from '../../../history/followers.ts'
import { noRuleError } from '../../../history/rules.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import type { CommandContext, Handler, Services } from '../context.ts'
import { confirm } from '../pubsub/subscribe.ts'
import { whenLoaded } from './when-loaded.ts'
import { INVALID_ID, readFollowArguments, readStart } from './follow-arguments.ts'

export const NEEDS_RESP3 = 'ERR XSUBSCRIBE needs RESP3'

/** The rule of a channel (byte string), or the error line if it has none. */
export function ruleOf({ history }: Services, channel: string): HistoryRule | ErrorLine {
  return history.rules.match(channel) ?? noRuleError(channel)
}

/** XSUBSCRIBE: all channels, or none. The confirmations come first, then the replay. */
export const follow: Handler = (context, request) => {
  const requests = readRequests(context, request)
  if (typeof requests === 'string') return context.reply.error(requests)
  let upTo: Position = { epoch: 0, number: 0 }
  for (const { start } of requests) {
    if ('epoch' in start && comparePositions(start, upTo) > 0) upTo = start
  }
  const need = { channels: requests.map(({ channel }) => channel), extents: requests, upTo }
  return whenLoaded(context, need, (current) => subscribe(current, request))
}

/** Reads the request again, because the rules may have changed during a wait. */
function subscribe(context: CommandContext, request: Request): void {
  const { client, reply, server } = context
  const requests = readRequests(context, request)
  if (typeof requests === 'string') return reply.error(requests)
  for (const one of requests) {
    server.followers.add(client, one, client.identity.user.name)
    confirm(context, 'xsubscribe', one.channel, 'follow')
    if (!client.identity.token || !one.rule.hasSender) continue
    // Tells a page that a message without a sender is not another page's.
    reply.push(3)
    reply.bulk('xsenders')
    reply.bulk(one.channel)
    reply.integer(1)
  }
  server.followers.catchUp(client)
}

function readRequests(context: CommandContext, request: Request): FollowRequest[] | ErrorLine {
  if (context.client.protocol !== 3) return NEEDS_RESP3
  const read = readFollowArguments(request)
  if (typeof read === 'string') return read
  const { channels, ids, count, isLatest, hasTime, replaces } = read
  const requests: FollowRequest[] = []
  for (const [index, channel] of channels.entries()) {
    const id = ids[index] ?? ''
    const start = readStart(id, count)
    if (start === undefined) return INVALID_ID
    if (isUnixTime(id) && Number(id) !== context.server.history.head.epoch) return NOT_A_POSITION
    const rule = ruleOf(context.server, channel)
    if (typeof rule === 'string') return rule
    requests.push({ channel, rule, start, isLatest, hasTime, replaces })
  }
  return requests
}
