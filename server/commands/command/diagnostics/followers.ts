import { Client } from '../../../access/client/client.ts'
import { lagOf, type Lag } from '../../../history/lag.ts'
import type { Subscriber } from '../../../core/pubsub/subscriber.ts'
import type { Request } from '../../../core/resp/request.ts'
import * as arg from '../argument.ts'
import { ADMIN, readOnly } from '../container.ts'
import type { ReadCompletion, ReadContext } from '../context.ts'
import { LISTING } from '../guards/description.ts'
import { writeField, writeFields } from '../replies.ts'
import { visitThenAnswer } from '../slices.ts'
import type { CommandData } from '../spec.ts'

const LISTED = 100

const SEVERITY = { live: 0, behind: 1, gap: 2 } as const

interface Row extends Lag {
  readonly id: number
  readonly user: string
  readonly queuedBytes: number
}

/** RESPCAST FOLLOWERS <channel>: counts, and the followers with the most lag. */
function followers(context: ReadContext, request: Request): void | Promise<ReadCompletion> {
  const { server } = context
  const channel = request.text(2)
  const nowMs = server.clock.monotonicMs()
  let rows: Row[] = []
  let total = 0
  let behind = 0
  const visit = (client: Subscriber): void => {
    if (!(client instanceof Client) || client.closed) return
    const lag = lagOf(server.history, server.followers.cursorBehind(client, channel), nowMs)
    total++
    if (lag.state !== 'live') behind++
    const { id, identity, output } = client
    rows.push({ ...lag, id, user: identity.user.name, queuedBytes: output.heldBytes })
    // Sorting all followers at the end would not be time-sliced.
    if (rows.length === 2 * LISTED) rows = worstOf(rows)
  }
  const all = [...server.registry.subscribersOf('follow', channel)]
  return visitThenAnswer(context, all, visit, ({ reply }) => {
    rows = worstOf(rows)
    reply.map(3)
    writeField(reply, 'total', total)
    writeField(reply, 'behind', behind)
    reply.bulk('followers')
    reply.array(rows.length)
    for (const row of rows) {
      writeFields(reply, [
        ['id', row.id],
        ['user', row.user],
        ['state', row.state],
        ['lag', row.messages],
        ['lag-ms', row.ms],
        ['omem', row.queuedBytes],
      ])
    }
  })
}

function worstOf(rows: Row[]): Row[] {
  rows.sort(
    (one, other) =>
      SEVERITY[other.state] - SEVERITY[one.state] ||
      other.messages - one.messages ||
      other.queuedBytes - one.queuedBytes,
  )
  return rows.slice(0, LISTED)
}

export const FOLLOWERS: CommandData = {
  ...ADMIN,
  since: '0.1.0',
  arity: 3,
  syntax: '<channel>',
  arguments: [arg.string('channel')],
  summary: 'Counts the followers of a channel, and lists those with the most lag.',
  complexity: 'O(N log M) with N followers and M messages kept.',
  guards: LISTING,
  ...readOnly(followers),
}
