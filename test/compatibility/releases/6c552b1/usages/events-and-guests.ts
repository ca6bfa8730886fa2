import assert from 'node:assert/strict'
import { BackendError, createBackend, defineChannels, payload } from 'respcast/backend'
import type { ChannelDeclaration, Schema } from 'respcast/backend'
import type { AsJson, ChannelRouteOptions, CheckContext, EmitOptions, NamedEvent } from 'respcast/backend'
import { connect } from 'respcast/client'
import type { ConnectOptions, SubscriptionList, TokenProvider } from 'respcast/client'
import { WebSocket } from 'ws'
import { z } from 'zod'

interface Card {
  id: number
  movedAt: Date
}

const text: Schema = z.string()
const file: ChannelDeclaration<'file:{path}'> = { encoded: true, schema: text, subscribe: (_user, { path }) => path === 'a:b' }

const open = new Set(['1', '2'])
const channels = defineChannels({
  'room:{id}': {
    events: { moved: payload<Card>(), wave: z.void() },
    history: true,
    subscribe: (_user, { id }) => open.has(id),
    publish: (user) => user === '42',
  },
  'file:{path}': file,
  'blob:{id}': { bytes: true, subscribe: () => true },
  'doc:{id}': {
    guests: true,
    subscribe: (user, _parameters, { request, signal }: CheckContext<Request>) =>
      user === null && !signal.aborted && request.headers.get('x-share-key') === 'key',
  },
})
const respcast = createBackend({ channels, timeoutMs: 60_000 })

const routeOptions: ChannelRouteOptions<Request> = { user: (request) => request.headers.get('x-user'), concurrency: 8 }
const route = respcast.tokenRoute(routeOptions)
function pageWith(headers: Record<string, string>) {
  const authorize: TokenProvider = async ({ reason: _reason, signal, ...fields }) => {
    const init = { method: 'POST', headers: { 'content-type': 'application/json', ...headers }, signal }
    return (await route(new Request('http://app.example/token', { ...init, body: JSON.stringify(fields) }))).text()
  }
  return connect<typeof channels>(process.env.RESPCAST_URL ?? '', { authorize, WebSocket })
}
async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 10))
}

// A list of channels gets an event once, and not the one that it has caused.
const [page, other] = [pageWith({ 'x-user': '42' }), pageWith({ 'x-user': '42' })]
const cards: AsJson<Card>[] = []
const waves: (string | undefined)[] = []
const list = page.subscribe(['room:1', 'room:2'], {
  on: { moved: (card) => cards.push(card), wave: (_, { subject }) => waves.push(subject) },
})
await list.ready
const movedAt = new Date(0)
const except: EmitOptions = { except: page.socketId, id: 'first', timeoutMs: 60_000 }
const receivers: number = await respcast.emit('room:1', 'moved', { id: 1, movedAt }, except)
assert.equal(receivers, 1)
await respcast.emit(['room:1', 'room:2'], 'moved', { id: 2, movedAt })
await other.emit('room:1', 'wave', undefined, { latest: true })
await until(() => waves.length > 0)
assert.deepEqual(cards, [{ id: 2, movedAt: movedAt.toJSON() }])
assert.deepEqual(waves, ['42'])
const [kept] = (await respcast.history('room:2')).messages
assert.equal((JSON.parse(kept?.payload ?? '') as NamedEvent).event, 'moved')
await assert.rejects(
  respcast.emit('room:1', 'moved', { id: NaN, movedAt }),
  (error) => error instanceof BackendError && error.causeCode === 'BADREQUEST',
)
export const anyList: Pick<SubscriptionList, 'status' | 'ready' | 'unsubscribe'> = list

const blobs: Uint8Array[] = []
await page.subscribe('blob:1', ({ data }) => blobs.push(data)).ready
await respcast.publish('blob:1', Uint8Array.of(0, 255))
await until(() => blobs.length > 0)
assert.deepEqual([...(blobs[0] ?? [])], [0, 255])

await page.subscribe(`file:${encodeURIComponent('a:b')}`, () => {}).ready

const guest = pageWith({ 'x-share-key': 'key' })
await guest.subscribe('doc:1', () => {}).ready
await assert.rejects(guest.subscribe('room:1', {}).ready, { name: 'DeniedError' })

const denied = new Promise((resolve) => page.on('denied', ({ name }) => resolve(name)))
open.delete('2')
await respcast.recheckChannel('room:2', { reason: 'made private' })
assert.equal(await denied, 'room:2')
list.set(['room:1'])

const options = { token: process.env.TOKEN ?? '', appDefaults: true, WebSocket } satisfies ConnectOptions
const withToken = connect<{ news: { text: string } }>(process.env.RESPCAST_URL ?? '', options)
const texts: string[] = []
await withToken.subscribe('news', ({ data }) => texts.push(data.text)).ready
await withToken.publish('news', { text: 'json' })
await until(() => texts.length > 0)
assert.deepEqual(texts, ['json'])

const status: number | undefined = await createBackend({ fetch: async () => new Response(null, { status: 302 }) })
  .position('room:1')
  .then(() => undefined, (error: BackendError) => error.httpStatus)
assert.equal(status, 302)

for (const client of [page, other, guest, withToken]) client.close()
console.log('done')
