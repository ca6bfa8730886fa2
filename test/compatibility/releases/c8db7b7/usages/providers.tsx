import assert from 'node:assert/strict'
import { createRoot } from 'react-dom/client'
import { RespcastProvider, useChannel, usePresence, usePublish, useRespcastUser } from 'respcast/react'
import type { SessionOptions, Snapshot } from 'respcast/react'
import * as svelte from 'respcast/svelte'
import { TestServer } from 'respcast/testing'
import * as vue from 'respcast/vue'

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5))
}

const server = new TestServer({ history: { 'room:*': { count: 10 } }, presence: ['room:*'] })
server.onPublish('room:*', ({ payload }) => (payload.includes('spam') ? { reject: 'No spam' } : {}))
const session: SessionOptions = { url: 'http://test', token: async () => 'token', user: 'test', codec: 'json', WebSocket: server.WebSocket }

type Post = { id: string; text: string }
const snapshot: Snapshot<Post[]> = { from: server.position, initial: [{ id: '1', text: 'stored' }] }
const useRoom = () => ({
  posts: useChannel('room:1', { ...snapshot, itemKey: (post) => post.id, onGap: () => assert.fail('gap') }),
  sender: usePublish<Post>('room:1'),
  online: usePresence('room:1').subjects,
  user: useRespcastUser(),
})
const shown: Partial<ReturnType<typeof useRoom>> = {}
function Room() {
  Object.assign(shown, useRoom())
  return null
}
Object.assign(globalThis, { window: { HTMLIFrameElement: class {}, document: {} } })
const container = { nodeType: 1, nodeName: 'DIV', tagName: 'DIV', ownerDocument: null, addEventListener() {} }
const root = createRoot(Object.create(container))
root.render(
  <RespcastProvider {...session}>
    <Room />
  </RespcastProvider>,
)
await until(() => shown.posts?.status === 'live' && shown.online?.join() === 'test')
assert.equal(shown.user, 'test')
for (const post of [{ id: '1', text: 'edited' }, { id: '2', text: 'new' }]) assert.ok(await shown.sender?.publish(post))
await until(() => shown.posts?.value.map(({ text }) => text).join() === 'edited,new')
assert.ok(!(await shown.sender?.publish({ id: '3', text: 'spam' })))
await until(() => shown.sender?.error === 'No spam')
root.unmount()

// Only compiled: they need a component.
export function setup(user: svelte.ReadableStore<number | null>) {
  const client = svelte.respcast({ url: 'https://push.example.com', token: '/api/token', user })
  svelte.publisher(client, 'news').subscribe(({ publish, pending }) => pending || publish('hello'))
  const { error, pending } = vue.usePublish(() => 'news')
  return [vue.RespcastProvider, vue.useChannel('news').value.loading, error.value, pending.value]
}

console.log('done')
