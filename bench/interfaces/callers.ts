/** Each interface as its users reach it. An interface lacks the methods of the features that it does not offer. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createClient } from '@redis/client'
import type { Backend } from '../../server/backend/index.ts'
import { listOf } from '../../shared/protocol/resp/shape.ts'
import { connect } from '../../web/client/index.ts'
import { request, type Bed } from '../volume/bed.ts'

export interface Caller {
  /** It starts a process for each call, so it gets few. */
  readonly isProcess?: boolean
  readonly publish?: (channel: string, payload: string) => Promise<unknown>
  /** Resolves with the number of messages in the newest page. */
  readonly history?: (channel: string, count: number) => Promise<number>
  /** Resolves when it has followed a channel from its start for so many messages. */
  readonly follow?: (channel: string, count: number) => Promise<unknown>
  /** Resolves with the number of members that it has listed. */
  readonly members?: (room: string) => Promise<number>
  readonly recheck?: (user: string) => Promise<unknown>
  close?(): unknown
}

const GRANTS = { channels: ['room:*', 'lobby:*'], presence: ['lobby:*'] }

/** The library and an embedded server have the same methods. */
export function library(
  backend: Pick<Backend, 'publish' | 'history' | 'consume' | 'members' | 'recheck'>,
): Caller {
  return {
    publish: (channel, payload) => backend.publish(channel, payload),
    history: async (channel, count) => (await backend.history(channel, { count })).messages.length,
    async follow(channel, count) {
      for await (const _ of backend.consume([channel], { from: '0' })) if (--count === 0) return
    },
    members: async (room) => (await backend.members(room)).members.length,
    recheck: (user) => backend.recheck(user),
  }
}

export async function resp({ measured }: Bed): Promise<Caller> {
  const socket = { host: '127.0.0.1', port: measured.port, reconnectStrategy: false } as const
  // The calls in flight reject with the same error.
  const redis = await createClient({ socket, RESP: 2 })
    .on('error', () => {})
    .connect()
  const list = async (...words: string[]) => listOf(await redis.sendCommand(words))
  return {
    publish: (channel, payload) => redis.publish(channel, payload),
    history: async (channel, count) =>
      (await list('XREVRANGE', channel, '+', '-', 'COUNT', `${count}`)).length,
    follow: (channel) => list('XREAD', 'STREAMS', channel, '0'),
    members: async (room) =>
      listOf((await list('PRESENCE', 'SCAN', room, '0', 'COUNT', '1000'))[1]).length / 2,
    recheck: (user) => redis.sendCommand(['TOKEN', 'REVOKE', 'SUB', user]),
    close: () => redis.destroy(),
  }
}

export async function page({ url, backend }: Bed, transport: 'websocket' | 'sse'): Promise<Caller> {
  const token = await backend.token('ann', GRANTS)
  const client = connect(url, { token, appDefaults: true, codec: 'text', transports: [transport] })
  await client.connect()
  return {
    publish: (channel, payload) => client.publish(channel, payload),
    history: async (channel, count) => (await client.history(channel, { count })).length,
    async follow(channel, count) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const onMessage = (): void => {
        if (--count === 0) resolve()
      }
      const subscription = client.subscribe(channel, onMessage, { from: 'start' })
      await promise
      await subscription.unsubscribe()
    },
    async members(name) {
      const room = client.presence(name)
      await room.ready
      const { size } = room.members
      await room.close()
      return size
    },
    close: () => client.close(),
  }
}

export async function http({ url, backend }: Bed): Promise<Caller> {
  const headers = { authorization: `Bearer ${await backend.token('bob', GRANTS)}` }
  return {
    publish: (channel, body) =>
      request(`${url}/publish/${channel}`, { method: 'POST', headers, body }),
    history: async (channel, count) =>
      JSON.parse(await request(`${url}/history/${channel}?count=${count}`, { headers })).messages
        .length,
  }
}

export function commandLine({ setup, measured }: Bed): Caller {
  const main = join(setup.root, 'dist/server/main.js')
  const run = async (...words: string[]) => {
    const args = [main, ...words, '--json', '--port', `${measured.port}`]
    const { stdout } = await promisify(execFile)(process.execPath, args, { maxBuffer: Infinity })
    return JSON.parse(stdout)
  }
  return {
    isProcess: true,
    publish: (channel, payload) => run('publish', channel, payload),
    history: async (channel, count) =>
      (await run('history', channel, '--count', `${count}`)).messages.length,
    members: async (room) => (await run('members', room)).members.length,
    recheck: (user) => run('recheck', user),
  }
}
