import { digestOf } from '../../../server/history/upstream/codec.ts'
import { formatPosition, parsePosition, type Position } from '../../../shared/protocol/position.ts'
import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Dice } from '../../support/model/dice.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import type { Node } from '../../support/topologies/node.ts'
import { startActor, type Actor, type Play } from '../actors.ts'
import type { Stage } from '../stage.ts'
import { advance } from './checker.ts'
import { Connection, type Access } from './connection.ts'
import { BACKEND, dataNode, NAMES, ROOMS } from './stage.ts'
import { now, type Delivery, type Followed, type Publish, type Trace } from './trace.ts'

/** The parts that all actors of a run share. */
export interface Cast {
  readonly stage: Stage
  readonly trace: Trace
  readonly dice: Dice
}

/** A token session over WebSocket or TCP, or a password user. */
export type Login = 'websocket' | 'tcp' | 'password'

/** The mean pause of a publisher. */
const PUBLISH_MS = 120

/** The access of a user to a gateway. */
export async function accessTo(
  gateway: GatewayProcess,
  login: Login,
  sub: string,
): Promise<Access> {
  if (login === 'password') return { port: gateway.port, auth: BACKEND }
  const token = await gateway.mint(sub)
  if (login === 'websocket') return { wsUrl: gateway.wsUrl, token }
  return { port: gateway.port, auth: ['jwt', token] }
}

/** Reads the words of an `xmessage`. */
export function deliveryOf([
  ,
  channel = '',
  payload = '',
  id,
  sender,
]: readonly string[]): Delivery {
  return { kind: 'message', atMs: now(), channel, payload, position: positionOf(id), sender }
}

function positionOf(text = ''): Position {
  const position = parsePosition(text)
  if (position === undefined) throw new Error(`a gateway sent the malformed position '${text}'`)
  return position
}

/** Records the reply to a publish. */
export function settle(publish: Publish, reply: RespValue | undefined): void {
  if (reply === undefined) return
  publish.repliedMs = now()
  if (!isError(reply)) publish.outcome = 'accepted'
  else if (!reply.message.includes('unknown whether')) publish.outcome = 'rejected'
}

/** Publishes at an upstream node. @throws Error It was not accepted. */
export async function publishAt(
  node: Node,
  trace: Trace,
  channel: string,
  text = '',
): Promise<Publish> {
  const publish = trace.publish({ publisher: 'operator', sender: undefined }, channel, text)
  settle(publish, await node.ask('PUBLISH', channel, publish.payload))
  return publish
}

/** Starts all publishers, followers and plain subscribers. */
export function startActors(cast: Cast): Actor[] {
  const { stage } = cast
  const followers = stage.gateways.flatMap((_, at) => {
    const [staying, moving] =
      at % 2 ? (['tcp', 'websocket'] as const) : (['websocket', 'tcp'] as const)
    return [
      atGateway(cast, `stays${at}`, staying, at, follower(cast, `stays${at}`)),
      atGateway(cast, `moves${at}`, moving, 'moving', follower(cast, `moves${at}`)),
    ]
  })
  const token = (name: string) => ({ publisher: name, sender: `jwt:${name}` })
  const anonymous = (name: string) => ({ publisher: name, sender: undefined })
  return [
    ...followers,
    ...ROOMS.map((room) => nativePublisher(cast, room)),
    atGateway(cast, 'ann', 'websocket', 0, publisher(cast, token('ann'))),
    atGateway(cast, 'bob', 'tcp', 1, publisher(cast, token('bob'))),
    atGateway(cast, 'backend', 'password', 2, publisher(cast, anonymous('backend'))),
    atGateway(cast, 'eve', 'websocket', 'moving', forger(cast, token('eve'))),
    atGateway(cast, 'forger', 'password', 'moving', forger(cast, anonymous('forger'))),
    atGateway(cast, 'plain', 'password', 0, plain(cast, 'plain', 'SUBSCRIBE', ...ROOMS)),
    atGateway(cast, 'pattern', 'websocket', 1, plain(cast, 'pattern', 'PSUBSCRIBE', 'room:*')),
    startActor(
      'native',
      ({ port }) => Connection.open({ port }),
      () => dataNode(stage).then(({ port }) => ({ name: 'native', port })),
      plain(cast, 'native', 'PSUBSCRIBE', '*'),
    ),
  ]
}

/** @param home The index of its gateway, or `moving` for another one every few seconds. */
function atGateway(
  { stage: { gateways }, dice }: Cast,
  name: string,
  login: Login,
  home: number | 'moving',
  play: Play<Connection>,
): Actor {
  const stayMs = 1_000 + dice.below(2_000)
  const where = () => {
    const at = home === 'moving' ? Math.floor(now() / stayMs) % gateways.length : home
    return { name: `${at}`, port: gateways[at]?.port ?? 0 }
  }
  const connect = async (place: { readonly name: string }): Promise<Connection> =>
    Connection.open(await accessTo(gateways[Number(place.name)] as GatewayProcess, login, name))
  return startActor(name, connect, where, play)
}

/** Follows all rooms, and resumes each from its position. */
function follower({ trace }: Cast, name: string): Play<Connection> {
  const rooms = ROOMS.map((channel): Followed => ({ follower: name, channel, events: [] }))
  trace.followed.push(...rooms)
  const held = new Map<Followed, Position>()
  let isSubscribed = false
  const record = (channel: string | undefined, event: Followed['events'][number]): void => {
    for (const room of rooms) {
      if (channel !== undefined && channel !== room.channel) continue
      room.events.push(event)
      held.set(room, advance(held.get(room), event))
    }
  }
  return {
    begin: (connection) => {
      isSubscribed = false
      connection.onClose = () => trace.interruptedMs.set(name, now())
      connection.onPush = (words) => {
        const [kind, first, second] = words
        const atMs = now()
        if (kind === 'error' || kind === 'xgap') trace.interruptedMs.set(name, atMs)
        if (kind === 'error') isSubscribed = false
        if (kind === 'xmessage') record(first, deliveryOf(words))
        if (kind === 'xgap') record(first, { kind: 'gap', atMs, position: positionOf(second) })
        if (kind === 'xposition')
          record(undefined, { kind: 'position', atMs, position: positionOf(first) })
      }
    },
    act: (connection) => {
      if (isSubscribed) return 100
      isSubscribed = true
      const ids = rooms.map((room) => held.get(room)).map((at) => (at ? formatPosition(at) : '$'))
      connection.send('XSUBSCRIBE', 'STREAMS', ...ROOMS, ...ids)
      return 100
    },
  }
}

function plain({ trace }: Cast, name: string, ...command: string[]): Play<Connection> {
  return {
    begin: (connection) => {
      const record: Trace['plain'][number] = {
        ...{
          name,
          isNative: name === 'native',
          pushes: [],
          subscribedMs: Infinity,
          closedMs: Infinity,
        },
      }
      trace.plain.push(record)
      connection.onClose = () => (record.closedMs = now())
      connection.onPush = (words) => {
        if (words[0] === 'error') connection.close()
        else if (words[0] === command[0]?.toLowerCase()) record.subscribedMs = now()
        else record.pushes.push({ atMs: now(), words })
      }
      connection.send(...command)
    },
  }
}

type Author = Pick<Publish, 'publisher' | 'sender'>

/** Repeats a step, one at a time. */
function paced(
  dice: Dice,
  meanMs: number,
  step: (to: Connection) => Promise<void>,
): Play<Connection> {
  let isBusy = false
  return {
    act: (connection) => {
      if (!isBusy) {
        isBusy = true
        void step(connection).finally(() => (isBusy = false))
      }
      return dice.below(2 * meanMs)
    },
  }
}

function publisher({ trace, dice }: Cast, author: Author): Play<Connection> {
  return paced(dice, PUBLISH_MS, async (connection) => {
    const publish = trace.publish(author, dice.pick(ROOMS), dice.bytes(40))
    settle(publish, await connection.ask('PUBLISH', publish.channel, publish.payload))
  })
}

/** Publishes at the master of its channel, which it looks up each time, so that it does not use one that was replaced. */
function nativePublisher({ stage, trace, dice }: Cast, room: string): Actor {
  const { servers } = stage.upstream
  const author = { publisher: `native ${room}`, sender: undefined }
  let connectedPort = 0
  return startActor(
    author.publisher,
    ({ port }) => Connection.open({ port: (connectedPort = port) }),
    async () => ({ name: 'native', port: await servers.portFor(room) }),
    paced(dice, 2 * PUBLISH_MS, async (connection) => {
      if ((await servers.portFor(room).catch(() => 0)) !== connectedPort) return
      const publish = trace.publish(author, room, dice.bytes(40))
      settle(publish, await connection.ask('PUBLISH', room, publish.payload))
    }),
  )
}

/** Tries to publish as Ann: with a sender's note of its own, and with payloads that imitate a note or a stored entry. */
function forger({ trace, dice }: Cast, author: Author): Play<Connection> {
  return paced(dice, 3 * PUBLISH_MS, async (connection) => {
    const text = dice.pick(['7 jwt:ann', '1 1 1 7 jwt:ann', 'sender - jwt:ann', ''])
    const publish = trace.publish(author, dice.pick(ROOMS), text)
    const { channel, payload } = publish
    const isAtomic = dice.oneIn(3)
    if (isAtomic) void connection.ask('MULTI')
    const note = `sender ${digestOf(channel, payload)} jwt:ann`
    void connection.ask(dice.oneIn(4) ? 'PUBLISH' : 'SPUBLISH', NAMES.marks, note)
    const reply = connection.ask('PUBLISH', channel, payload)
    const result = await (isAtomic ? connection.ask('EXEC') : reply)
    settle(publish, Array.isArray(result) ? (result as readonly RespValue[]).at(-1) : result)
  })
}
