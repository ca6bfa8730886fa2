/** What a returning client sends to each kind of server, and what it waits for. */
import { randomUUID } from 'node:crypto'
import { offerSubprotocols } from '../../shared/protocol/subprotocol.ts'
import { clientFrame } from '../../test/support/wire/raw-upgrade.ts'
import { encodeCommand } from '../../test/support/wire/resp-client.ts'
import { benchToken } from '../tokens.ts'

const ROOM_SIZE = 10

/** The payload that each client has missed. */
export const MISSED = 'missed'.padEnd(200, '.')

export type Step = readonly [send: Buffer | string, expect: string]

interface User {
  readonly token: string
  readonly inbox: string
  readonly room: string
}

/** @param position Where the user's inbox resumes. */
type Script = (user: User, position: string) => Step[]

/** Its token allows its own inbox and room only, so no two users have the same permissions. */
export function newUser(index: number): User {
  const room = Math.floor(index / ROOM_SIZE)
  const claims = { sub: `u${index}`, jti: randomUUID(), room, respcast: { roles: ['user'] } }
  return { token: benchToken('HS256', claims), inbox: `inbox.u${index}`, room: `room.${room}` }
}

export const ROLE =
  'user role:user off resetchannels +subscribe +xsubscribe +presence &inbox.{sub} &room.{claim.room}'

function upgrade(path: string, ...headers: string[]): Step {
  const lines = [
    `GET ${path} HTTP/1.1`,
    'Host: localhost',
    'Upgrade: websocket',
    'Connection: Upgrade',
    'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==',
    'Sec-WebSocket-Version: 13',
    ...headers,
  ]
  return [`${lines.join('\r\n')}\r\n\r\n`, ' 101 ']
}

/** As the client library logs in. */
const upgradeWithToken = (token: string): Step =>
  upgrade('/ws', `Sec-WebSocket-Protocol: ${offerSubprotocols(token).join(', ')}`)

const commands = (...all: string[][]): Buffer =>
  clientFrame(Buffer.concat(all.map((args) => encodeCommand(...args))))

const text = (packet: string): Buffer => clientFrame(packet, { opcode: 1 })

const socketIoLogin = (token: string): Step[] => [
  upgrade('/socket.io/?EIO=4&transport=websocket'),
  [text(`40/rooms,{"token":"${token}"}`), '40/rooms,{"sid"'],
]

/** An upgrade, a login and one subscription, by protocol. The plain server has no login. */
export const LOGIN: Readonly<Record<string, Script>> = {
  ws: ({ token, inbox }) => [
    upgradeWithToken(token),
    [commands(['SUBSCRIBE', inbox]), '\nsubscribe'],
  ],
  plain: ({ inbox }) => [upgrade('/ws'), [clientFrame(`S ${inbox} `), `subscribed ${inbox}`]],
  socketio: ({ token, inbox }) => [
    ...socketIoLogin(token),
    [text(`42/rooms,1["subscribe","${inbox}"]`), '43/rooms,1'],
  ],
}

/** A return to an inbox and a room. Only Respcast replays a message, and the plain server has no member list either. */
export const RETURN: Readonly<Record<string, Script>> = {
  ws: ({ token, inbox, room }, position) => [
    upgradeWithToken(token),
    ['', 'accepted'],
    [
      commands(
        ['XSUBSCRIBE', 'STREAMS', inbox, position],
        ['SUBSCRIBE', room],
        ['PRESENCE', 'WATCH', room],
      ),
      MISSED,
    ],
    ['', '\nsubscribe'],
    ['', 'snapshot'],
  ],
  plain: ({ inbox, room }) => [
    upgrade('/ws'),
    [Buffer.concat([clientFrame(`S ${inbox} `), clientFrame(`S ${room} `)]), `subscribed ${room}`],
  ],
  socketio: ({ token, inbox, room }) => [
    ...socketIoLogin(token),
    [
      Buffer.concat([
        text(`42/rooms,1["subscribe","${inbox}"]`),
        text(`42/rooms,2["enter","${room}"]`),
      ]),
      '43/rooms,2',
    ],
  ],
}

/** The file that `storm.c` reads. */
export function encodeScripts(scripts: readonly Step[][]): Buffer {
  const fields = scripts.flat(2).flatMap((field) => {
    const length = Buffer.alloc(4)
    length.writeUInt32LE(field.length)
    return [length, Buffer.from(field)]
  })
  return Buffer.concat(fields)
}
