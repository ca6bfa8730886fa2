import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { PresenceView } from '../../support/client/presence-view.ts'
import { askNode, textOf } from '../../support/topologies/ask-node.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startActor, type Actor } from '../actors.ts'
import { accessTo } from '../follow/actors.ts'
import { Connection } from '../follow/connection.ts'
import { dataNode } from '../follow/stage.ts'
import { now } from '../follow/trace.ts'
import type { Stage } from '../stage.ts'
import type { Listener, Listing, PresenceTrace, Watch } from './trace.ts'

/** A client that watches one room at one gateway. */
export interface Watcher extends Actor {
  readonly room: string
  /** Undefined without a connection or a snapshot. */
  listing(): Listing | undefined
}

export function startWatcher(
  { gateways }: Stage,
  trace: PresenceTrace,
  gateway: number,
  room: string,
): Watcher {
  const target = gateways[gateway] as GatewayProcess
  let view = new PresenceView()
  const begin = (connection: Connection): void => {
    const watch: Watch = { gateway, room, views: [], errors: [], closedMs: Infinity }
    trace.watches.push(watch)
    connection.onClose = () => {
      watch.closedMs = now()
      view = new PresenceView()
    }
    connection.onItems = (items) => {
      if (textOf(items[0]) !== 'presence') return
      try {
        view.apply(items)
      } catch (error) {
        watch.errors.push({ atMs: now(), text: String(error) })
      }
      watch.views.push({ atMs: now(), users: Object.keys(view.members ?? {}) })
    }
    void connection.ask('PRESENCE', 'WATCH', room).then((reply) => {
      if (reply === undefined || isError(reply)) connection.close()
    })
  }
  const actor = startActor(
    'watcher',
    async () => Connection.open(await accessTo(target, 'password', 'watcher')),
    () => ({ name: `${gateway}`, port: target.port }),
    { begin },
  )
  return { ...actor, room, listing: () => view.members && { ...view.members } }
}

/** Starts a backend that receives member events at the master that publishes them. */
export function startListener(stage: Stage, trace: PresenceTrace): Actor {
  const begin = (connection: Connection): void => {
    const listener: Listener = { events: [], closedMs: Infinity }
    trace.listeners.push(listener)
    connection.onClose = () => (listener.closedMs = now())
    connection.onPush = ([push, , channel = '', user = '']) => {
      const [, kind] = channel.split(':')
      if (push === 'error') connection.close()
      if (kind === 'join' || kind === 'leave') listener.events.push({ atMs: now(), kind, user })
    }
    connection.send('PSUBSCRIBE', '__respcast__:*')
  }
  return startActor(
    'listener',
    ({ port }) => Connection.open({ port }),
    () => dataNode(stage).then(({ port }) => ({ name: 'native', port })),
    { begin },
  )
}

/** Lists a room with `PRESENCE SCAN`. */
export async function scan(gateway: GatewayProcess, room: string): Promise<Listing> {
  const listing: Record<string, (string | null)[]> = {}
  let cursor = '0'
  do {
    const page = await askNode(gateway, 'PRESENCE', 'SCAN', room, cursor)
    const [next, items] = page as [RespValue, RespValue[]]
    for (let at = 0; at < items.length; at += 2) {
      const profile = items[at + 1] as readonly RespValue[]
      listing[textOf(items[at])] = profile.map((value) => (value === null ? null : textOf(value)))
    }
    cursor = textOf(next)
  } while (cursor !== '0')
  return listing
}
