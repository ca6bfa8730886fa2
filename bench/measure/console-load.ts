import {
  connectRaw,
  connectWebSocket,
  encodeCommand,
  type RawClient,
} from '../../test/support/wire/resp-client.ts'
import type { GatewayProcess } from '../../test/support/topologies/gateway.ts'
import { nowMs } from './figures.ts'

const ROLES = 200
const CONNECTIONS = 500

/** With `news:ticker` these make 2,000 channels. Each has one subscriber. */
const ROOMS = 1_999

/** A tick is 8 messages to everybody and 200 to rooms: 42,000 deliveries a second. */
const TICK_MS = 100
const TO_EVERYBODY = 8
const TO_ROOMS = 200

/** The subject of a connection: as long as the ids of identity providers are. */
export function subjectOf(index: number): string {
  return `7c9e6679-7425-40de-944b-${String(index).padStart(12, '0')}`
}

/** Puts roles, subscribers and traffic on a gateway, and a little trouble for the overview. @returns A function that ends it. */
export async function startLoad(gateway: GatewayProcess): Promise<() => void> {
  const publisher = await connectRaw(gateway.port)
  for (let role = 0; role < ROLES; role++) {
    const rules = ['(+subscribe +psubscribe &news:* &room:*)', '(+publish &typing:{sub})']
    await publisher.assertReply(['ACL', 'SETUSER', `role:team-${role}`, ...rules], '+OK\r\n')
  }
  const subscribers: RawClient[] = []
  const drains: (() => unknown)[] = [() => publisher.takeAll()]
  for (let index = 0; index < CONNECTIONS; index++) {
    const token = await gateway.mint(subjectOf(index), { roles: [`team-${index % ROLES}`] })
    const client = await connectWebSocket(gateway.wsUrl, {
      token,
      origin: `http://${new URL(gateway.wsUrl).host}`,
    })
    const channels = ['news:ticker']
    for (let room = index; room < ROOMS; room += CONNECTIONS) channels.push(`room:${room}`)
    client.command('SUBSCRIBE', ...channels)
    await client.takeUntil(`:${channels.length}\r\n`)
    subscribers.push(client)
    drains.push(() => [client.takeAll(), client.takeMessages()])
  }
  publisher.command('TOKEN', 'REVOKE', 'SUB', 'user-1042', 'REASON', 'lost device')

  const startMs = nowMs()
  let ticks = 0
  const timer = setInterval(() => {
    // Late ticks are made up for, so that the rate holds.
    for (; ticks < (nowMs() - startMs) / TICK_MS; ticks++) {
      publisher.send(messagesOf(ticks))
      if (ticks % 70 === 0) subscribers[0]?.command('SUBSCRIBE', 'billing:invoices')
      if (ticks % 300 === 0) publisher.command('AUTH', 'admin', 'guess')
    }
    for (const drain of drains) drain()
  }, TICK_MS)
  return () => {
    clearInterval(timer)
    for (const client of [publisher, ...subscribers]) client.destroy()
  }
}

function messagesOf(tick: number): Buffer {
  const messages = Array.from({ length: TO_EVERYBODY + TO_ROOMS }, (_message, at) => {
    const channel = at < TO_EVERYBODY ? 'news:ticker' : `room:${(tick * TO_ROOMS + at) % ROOMS}`
    return encodeCommand(
      'PUBLISH',
      channel,
      JSON.stringify({ type: 'price', tick, value: 100 + at }),
    )
  })
  return Buffer.concat(messages)
}
