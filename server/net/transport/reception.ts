import type { Scheduler } from '../../foundation/base/scheduler.ts'
import { Client, type ClientOrigin } from '../../access/client/client.ts'
import type { ClientTable } from '../../access/client/clients.ts'
import type { ClientLimits } from '../../access/client/limits.ts'
import type { OutputGuard } from '../../access/client/output-limits.ts'
import type { Flusher } from '../../core/delivery/flusher.ts'
import type { Sink } from '../../core/delivery/sink.ts'
import type { Protocol } from '../../core/resp/reply-writer.ts'
import { tell, tokenPushes } from '../../access/token/session/pushes.ts'
import { Caller, ValueSink } from './caller.ts'
import { Connection, type ConnectionHost } from './connection.ts'
import type { EventSink } from './event-sink.ts'

/** A client writes the commands of its upgrade before it knows the limits, and assumes this `ws-max-arguments`. */
const ASSUMED_ARGUMENTS = 128

/** The parts of the core that new connections concern. */
export interface ReceptionHost extends ConnectionHost {
  readonly clients: ClientTable
  readonly flusher: Flusher<Client>
  readonly guard: OutputGuard
  readonly scheduler: Scheduler
}

/** A peer as a RESP listener sees it. */
type RespPeer = Omit<ClientOrigin, 'id' | 'connectedMs' | 'listener' | 'origin'>

/** A peer as an HTTP listener sees it. */
type HttpPeer = Omit<ClientOrigin, 'id' | 'connectedMs' | 'transport'>

/** Makes a client of an accepted RESP connection, in RESP2. */
export function connectTcp(host: ReceptionHost, peer: RespPeer, sink: Sink): Connection {
  const { limits, login } = host
  const { transport, address, localAddress } = peer
  const place = { listener: 'resp', address, localAddress, origin: undefined } as const
  const client = newClient(host, transport, place, sink, 2, limits.tcpClients)
  return new Connection(client, limits.tcpParsers, host, login.start(client))
}

/**
 * Makes a client of an accepted WebSocket, in RESP3.
 *
 * @param token One that came with the upgrade: nothing is executed before it is verified.
 * @param commands Those of the subprotocol `try.`, if it was offered.
 */
export function connectWebSocket(
  host: ReceptionHost,
  peer: HttpPeer,
  sink: Sink,
  token: string | undefined,
  commands?: Uint8Array,
): Connection {
  const { config, limits, login } = host
  const client = newClient(host, 'websocket', peer, sink, 3, limits.webSocketClients)
  const runs =
    token !== undefined &&
    commands !== undefined &&
    commands.length > 0 &&
    commands.length <= config.memory('ws-max-payload') &&
    config.integer('ws-max-arguments') >= ASSUMED_ARGUMENTS
  if (commands) tell(client, tokenPushes.try(runs, login.hasDefaultRoles))
  const connection = new Connection(
    client,
    limits.webSocketParsers,
    host,
    login.start(client, token),
  )
  if (runs) connection.receive(Buffer.from(commands))
  return connection
}

/**
 * Makes a client of an HTTP request. It has not logged in.
 *
 * @param events The sink of a request for an event stream.
 */
export function connectCaller(host: ReceptionHost, peer: HttpPeer, events?: EventSink): Caller {
  const { limits, login } = host
  const sink = events ?? new ValueSink(host.scheduler)
  // Only RESP3 has the pushes of a token session, which a request has no use for.
  const client = events
    ? newClient(host, 'sse', peer, sink, 3, limits.eventStreamClients)
    : newClient(host, 'http', peer, sink, 2, limits.webSocketClients)
  void login.start(client)
  return new Caller(host, client, sink)
}

/** Makes a client for the backend API. It has the limits of a RESP connection, and no permission until it logs in. */
export function connectBackend(host: ReceptionHost, peer: HttpPeer): Caller {
  const sink = new ValueSink(host.scheduler)
  const client = newClient(host, 'api', peer, sink, 2, host.limits.tcpClients)
  client.requireLogin()
  return new Caller(host, client, sink)
}

function newClient(
  host: ReceptionHost,
  transport: ClientOrigin['transport'],
  peer: HttpPeer,
  sink: Sink,
  protocol: Protocol,
  limits: ClientLimits,
): Client {
  const { clients, clock, flusher, login } = host
  // Written out: spread together, each would keep whatever else the peer has, 110 bytes.
  const origin: ClientOrigin = {
    id: clients.takeId(),
    transport,
    address: peer.address,
    localAddress: peer.localAddress,
    listener: peer.listener,
    isExposed: peer.isExposed,
    origin: peer.origin,
    connectedMs: clock.monotonicMs(),
  }
  const identity = login.initialIdentity(origin.transport)
  const client = new Client(origin, identity, protocol, limits, sink, flusher, clients)
  clients.add(client)
  return client
}
