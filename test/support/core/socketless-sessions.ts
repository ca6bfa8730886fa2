/** Token sessions without sockets, in the process of their server: more than a machine may have descriptors for. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Sink } from '../../../server/core/delivery/sink.ts'
import type { Connection } from '../../../server/net/transport/connection.ts'
import { connectWebSocket } from '../../../server/net/transport/reception.ts'
import { encodeCommand } from '../wire/resp-client.ts'
import type { TestGateway } from '../server.ts'

/** Sessions that log in at the same time. */
const BATCH = 200

/** A socket that takes everything and keeps nothing. */
const nowhere: Sink = {
  writer: undefined,
  framed: true,
  pendingBytes: 0,
  write: () => true,
  end: () => {},
  terminate: () => {},
  pause: () => {},
  resume: () => {},
}

const nextTurn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve))

/** The token of a session, and the channels that it subscribes to. */
export interface Visitor {
  readonly token: string
  readonly channels: readonly string[]
}

/** Logs sessions in, and appends them to `connections`. @param visitorOf Is given the place of a session there. */
export async function connectSessions(
  server: TestGateway,
  connections: Connection[],
  count: number,
  visitorOf: (at: number) => Promise<Visitor>,
): Promise<void> {
  let next = connections.length
  const connect = async (): Promise<void> => {
    const at = next++
    const { token, channels } = await visitorOf(at)
    const peer = {
      listener: 'public',
      address: `10.0.0.1:${at}`,
      localAddress: '',
      origin: undefined,
    } as const
    const connection = connectWebSocket(server.core, peer, nowhere, token)
    connections.push(connection)
    while (!connection.client.authenticated) await nextTurn()
    connection.receive(encodeCommand('SUBSCRIBE', ...channels))
  }
  for (let from = 0; from < count; from += BATCH) {
    const size = Math.min(BATCH, count - from)
    await Promise.all(Array.from({ length: size }, connect))
  }
  // Nobody waited for the confirmations, so most are still queued.
  while (connections.at(-1)?.client.output.itemCount !== 0) await nextTurn()
  await sleep(1_000)
}
