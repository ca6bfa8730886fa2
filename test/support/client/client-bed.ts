import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { expect } from 'vitest'
import {
  connect as connectClient,
  type ConnectOptions,
  type RespcastClient,
} from '../../../web/client/index.ts'
import type { SubscribeOptions } from '../../../web/client/subscription/subscriber.ts'
import { ENVIRONMENT } from './browser-client.ts'
import type { Opener } from '../wire/opened.ts'
import { openerOf } from '../../unit/web/client/support/fake-tabs.ts'

/** A server with history behind a proxy that can drop its connections. */
export async function historyBed(open: Opener, rule = 'room:* count 500 sender yes') {
  const server = await open.server({ directives: { history: rule, presence: 'room:*' } })
  const sockets: Socket[] = []
  const proxy = createServer((client) => {
    const target = connect(server.httpPort, '127.0.0.1')
    client.pipe(target).pipe(client)
    for (const socket of [client, target]) sockets.push(socket.on('error', () => undefined))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const drop = (): void => {
    for (const socket of sockets.splice(0)) socket.destroy()
  }
  open.onEnd(() => {
    drop()
    proxy.close()
  })
  const url = `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}/ws`
  const token = await server.mint('42', { channels: ['*'] })
  const shared = openerOf(ENVIRONMENT.clock, ENVIRONMENT.openSocket)
  const environment = { ...ENVIRONMENT, shareTabs: () => Promise.resolve(shared) }
  const client = (options: ConnectOptions = {}): RespcastClient => {
    const settings = { token, reconnect: { baseMs: 10, maxMs: 30 }, ...options }
    const made = connectClient(url, settings, environment)
    open.onEnd(() => made.close())
    return made
  }
  const publish = async (channel: string, ...texts: string[]): Promise<void> => {
    for (const text of texts)
      await server.core.publish('channel', Buffer.from(channel), Buffer.from(text))
  }
  return { server, client, publish, drop }
}

/** Subscribes, and collects texts and gaps in order. */
export function watch(client: RespcastClient, channel: string, options: SubscribeOptions = {}) {
  const seen: string[] = []
  const subscription = client.subscribe(channel, (message) => void seen.push(message.text()), {
    ...options,
    on: { gap: () => void seen.push('GAP') },
  })
  return { seen, subscription, has: (...texts: string[]) => expect.poll(() => seen).toEqual(texts) }
}

export const numbers = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${at}`)
