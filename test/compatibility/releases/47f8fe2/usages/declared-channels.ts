import assert from 'node:assert/strict'
import { BackendError, createBackend, defineChannels, payload } from 'respcast/backend'
import type { AnyChannels, Backend, ChannelCheck, ChannelDefinition } from 'respcast/backend'
import type { ChannelRoute, ChannelRouteOptions, Channels, WithChannels } from 'respcast/backend'
import { connect } from 'respcast/client'
import type { ConnectOptions, TokenProvider } from 'respcast/client'
import { WebSocket } from 'ws'
import { z } from 'zod'

const rooms = new Set(['1', '2'])
const isSignedIn: ChannelCheck = (user) => user !== ''
const isMember: ChannelCheck<'room:{id}'> = async (user, { id }) => user === '42' && rooms.has(id)
const mayWrite: ChannelCheck<'room:{id}'> = (user, parameters) => parameters.id === '1' && isMember(user, parameters)
const news: ChannelDefinition = { subscribe: isSignedIn }
const ticker: ChannelDefinition<'ticker:{symbol}'> = {
  schema: payload<number>(),
  history: { count: 1, age: 86_400, bytes: 1024, sender: false, conflate: 100 },
  subscribe: (_user, { symbol }) => symbol === 'ACME',
}
interface TitledDefinition extends ChannelDefinition<'room:{id}'> {
  readonly title: string
}
const titled: TitledDefinition = { title: 'Room', publish: mayWrite }

// An application calls its own checks, in its routes and its tests.
const answers: (boolean | undefined)[] = [
  await isSignedIn('42', {}),
  await isMember('43', { id: '1' }),
  await ticker.subscribe?.('42', { symbol: 'ACME' }),
  await titled.publish?.('42', { id: '2' }),
]
assert.deepEqual(answers, [true, false, true, false])

const schema = z.object({ text: z.string().min(1) })
const channels = defineChannels({
  news,
  'ticker:{symbol}': ticker,
  'room:{id}': { schema, history: true, presence: true, subscribe: isMember, publish: mayWrite },
})
export const erased: AnyChannels = channels
export const annotated: Channels<{ news: typeof schema }> = defineChannels({ news: { schema } })
const respcast: WithChannels<Backend, typeof channels> = createBackend({ channels, timeoutMs: 60_000 })

const routeOptions: ChannelRouteOptions<Request> = {
  user: (request) => Number(request.headers.get('x-user')) || null,
  grants: async (user, request) => ({ info: { name: `${user.trim()} by ${request.method}` } }),
}
const requestOf = (user: string, wanted: readonly string[] = []) =>
  new Request('http://app.example/token', {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'x-user': user },
    body: JSON.stringify({ channels: wanted }),
  })
const id: string | number | bigint | null | undefined = await routeOptions.user(requestOf('42'))
assert.equal(id, 42)
assert.deepEqual((await routeOptions.grants?.('42', requestOf('42')))?.info, { name: '42 by POST' })
const route: ChannelRoute<Request> = respcast.tokenRoute(routeOptions)
assert.equal((await route(requestOf(''))).status, 401)

const authorize: TokenProvider = async ({ channels: wanted }) => (await route(requestOf('42', wanted))).text()
const token: string = await authorize({ reason: 'initial', channels: ['room:2'], signal: new AbortController().signal })
assert.equal((await respcast.explain({ token, channel: 'room:2' })).allowed, true)
assert.equal((await respcast.explain({ token, channel: 'room:2', action: 'publish' })).allowed, false)

const options = { authorize, WebSocket } satisfies ConnectOptions
const client = connect<typeof channels>(process.env.RESPCAST_URL ?? '', options)
const texts: string[] = []
await client.subscribe('room:1', ({ data }) => texts.push(data.text)).ready
await client.publish('room:1', { text: 'page' })
await respcast.publish('room:1', { text: 'typed' }, { id: 'a' })
await respcast.publishBatch([{ channel: 'room:1', payload: { text: 'batch' } }])
await respcast.raw.publish('room:1', '{"text":"raw"}')
await client.call('PING')
assert.deepEqual(texts, ['page', 'typed', 'batch', 'raw'])
await assert.rejects(
  respcast.publish('room:1', { text: '' }),
  (error) => error instanceof BackendError && error.causeCode === 'BADREQUEST' && !error.retry,
)

const denied = new Promise((resolve) => client.on('denied', ({ name }) => resolve(name)))
rooms.delete('1')
assert.equal((await respcast.recheck('42', { reason: 'left the room' })).subject, '42')
assert.equal(await denied, 'room:1')
client.close()

console.log('done')
