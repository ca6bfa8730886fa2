import type { HeldSpace, Space } from '../../../core/pubsub/subscriber.ts'
import type { Request } from '../../../core/resp/request.ts'
import { whenConfirmed } from '../confirmed.ts'
import type { CommandContext, Completion, Handler } from '../context.ts'
import type { Later } from '../deferred.ts'
import { inNextTurn, inSlices, NAMES_PER_SLICE } from '../slices.ts'

/** Words of the confirmations, by space. */
const WORDS = {
  channel: { subscribe: 'subscribe', unsubscribe: 'unsubscribe' },
  pattern: { subscribe: 'psubscribe', unsubscribe: 'punsubscribe' },
  shard: { subscribe: 'ssubscribe', unsubscribe: 'sunsubscribe' },
  follow: { subscribe: 'xsubscribe', unsubscribe: 'xunsubscribe' },
} as const

function confirmedCount({ client, prepared }: CommandContext, space: HeldSpace): number {
  const early = space === 'channel' || space === 'pattern' ? (prepared?.earlyCount ?? 0) : 0
  return client.subscriptions.confirmedCount(space) - early
}

/** Writes the push that confirms one name. */
export function confirm(
  context: CommandContext,
  word: string,
  name: string | null,
  space: HeldSpace,
): void {
  const { reply } = context
  context.repliedByPush = true
  reply.push(3)
  reply.bulk(word)
  if (name === null) reply.null()
  else reply.bulk(name)
  reply.integer(confirmedCount(context, space))
}

/** SUBSCRIBE, PSUBSCRIBE and SSUBSCRIBE: all names or, if one is refused, none. Each is confirmed. */
export function subscribe(space: Space): Handler {
  return (context, request) => {
    const { reply } = context
    if (space === 'shard' && context.inTransaction) {
      reply.error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client")
      return
    }
    if (!context.inTransaction) return wantSlice(context, space, request, 0)
    // If the broker has to wait for names, it was asked for them before EXEC ran.
    const failure = context.prepared?.failureOf(request)
    if (failure === undefined) subscribeNames(context, space, request, 0, request.count - 1)
    else reply.error(failure)
  }
}

/** Subscribes to the names `[from, to)`, and confirms them. */
function subscribeNames(
  context: CommandContext,
  space: Space,
  request: Request,
  from: number,
  to: number,
): void {
  const { client, server, prepared } = context
  const owner = client.identity.user.name
  const word = WORDS[space].subscribe
  for (let i = from + 1; i <= to; i++) {
    const name = request.text(i)
    server.broker.subscribe(space, client, name, owner)
    prepared?.confirmed(space, name)
    confirm(context, word, name, space)
  }
}

/** Subscribes to the names from `from` on, in slices, each as soon as the broker has confirmed its names. */
function wantSlice(
  context: CommandContext,
  space: Space,
  request: Request,
  from: number,
): void | Later<Completion> {
  const to = sliceEnd(request, from)
  const names: string[] = []
  for (let i = from + 1; i <= to; i++) names.push(request.text(i))
  context.nextSlice = { first: from + 1, last: to }
  const { client, server } = context
  const raised = (limit: number): number => server.clients.guests.limitFor(client, limit, space)
  return whenConfirmed(
    context,
    (done) => server.broker.want(space, names, done, raised),
    (current) => {
      subscribeNames(current, space, request, from, to)
      if (to === request.count - 1) return
      current.nextSlice = { first: to + 1, last: sliceEnd(request, to) }
      return inNextTurn(current, (later) => wantSlice(later, space, request, to))
    },
  )
}

function sliceEnd(request: Request, from: number): number {
  return Math.min(from + NAMES_PER_SLICE, request.count - 1)
}

/** UNSUBSCRIBE and its P, S and X forms: the names given, or all. Each is confirmed; none at all, by null. */
export function unsubscribe(space: Space | 'follow'): Handler {
  const word = WORDS[space].unsubscribe
  return (context, request) => {
    const { client, prepared, server } = context
    const isAll = request.count === 1
    // EXEC subscribes before it runs; a name whose command is still to come does not count.
    const isHeld = (name: string): boolean => space === 'follow' || !prepared?.isEarly(space, name)
    const held = isAll ? [...client.subscriptions.names(space).keys()].filter(isHeld) : []
    const count = isAll ? held.length : request.count - 1
    if (count === 0) confirm(context, word, null, space)
    return inSlices(context, count, (current, from, to) => {
      for (let i = from; i < to; i++) {
        const name = isAll ? (held[i] as string) : request.text(i + 1)
        if (isHeld(name)) server.broker.unsubscribe(space, client, name)
        confirm(current, word, name, space)
      }
      return true
    })
  }
}
