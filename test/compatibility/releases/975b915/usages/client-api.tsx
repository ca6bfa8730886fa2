import assert from 'node:assert/strict'
import { createRoot } from 'react-dom/client'
import { comparePositions, connect, DecodeError, RespcastError } from 'respcast/client'
import type { FollowedSubscription, PublishOptions, StateOptions } from 'respcast/client'
import type { Schema, SchemaIssue, SchemaResult } from 'respcast/client'
import { RespcastProvider, useChannel, usePresence } from 'respcast/react'
import type { ChannelSnapshot, FollowOptions, PresenceSnapshot } from 'respcast/react'
import { channel } from 'respcast/svelte'
import { TestServer, type TestHook, type TestHookAnswer, type TestHookMessage } from 'respcast/testing'
import * as binding from 'respcast/vue'
import { ref } from 'vue'

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5))
}

const server = new TestServer({ history: { 'room:*': { count: 10 } }, presence: ['room:*'] })
const hook: TestHook = ({ payload }: TestHookMessage): TestHookAnswer => (payload === '0' ? { reject: 'zero' } : {})
server.onPublish('room:*', hook)
const client = connect('ws://test/ws', {
  token: 'ann',
  WebSocket: server.WebSocket,
  codec: 'json',
  retry: true,
  reconnect: { baseMs: 1 },
})
const issues: SchemaIssue[] = []
client.on('error', (error) => error instanceof DecodeError && issues.push(...(error.issues ?? [])))

const start = server.position
server.loseReply()
await client.publish('room:1', 1)
const once: PublishOptions = { retry: false, timeoutMs: 10_000 }
for (const data of ['text', 2]) await client.publish('room:1', data, once)
await assert.rejects(
  client.publish('room:1', 0),
  (error) => error instanceof RespcastError && error.prefix === 'REJECTED' && error.mayBePublished === false,
)

const validate = (value: unknown): SchemaResult<number> =>
  typeof value === 'number' ? { value } : { issues: [{ message: 'not a number' }] }
const schema: Schema<number> = { '~standard': { version: 1, validate } }
assert.deepEqual((await client.history('room:1', { schema })).map(({ data }) => data.toFixed()), ['2', '1'])
assert.deepEqual(issues, [{ message: 'not a number' }])

const followed: FollowedSubscription<number> = client.subscribe('room:1', { from: start, schema })
for await (const { data, position, replayed, time } of followed) {
  assert.deepEqual([data, replayed, typeof time], [1, true, 'number'])
  assert.ok(comparePositions(start, position) < 0)
  break
}

const sum: FollowOptions<number, number> = { from: 'start', schema, initial: 0, reduce: (all, { data }) => all + data }
const shown: { react?: ChannelSnapshot<number>; svelte?: ChannelSnapshot<number>; room?: PresenceSnapshot } = {}
function Room() {
  shown.react = useChannel('room:1', sum)
  shown.room = usePresence('room:1')
  return null
}
Object.assign(globalThis, { window: { HTMLIFrameElement: class {}, document: {} } })
const container = { nodeType: 1, nodeName: 'DIV', tagName: 'DIV', ownerDocument: null, addEventListener() {} }
createRoot(Object.create(container)).render(
  <RespcastProvider client={client}>
    <Room />
  </RespcastProvider>,
)
channel(client, 'room:1', sum).subscribe((snapshot) => (shown.svelte = snapshot))
await until(() => [shown.react, shown.svelte, shown.room].every((each) => each?.loading === false))
for (const each of [shown.react, shown.svelte]) assert.deepEqual([each?.value, each?.position], [3, server.position])

const typing: StateOptions = { ttlMs: 60_000 }
await shown.room?.setState('typing', typing)
await until(() => shown.room?.members?.get('jwt:test')?.state === 'typing')

// Only compiled: Vue's options may be refs and getters.
export const setup = () => binding.useChannel('room:1', { from: () => start, latest: ref(false), schema })

client.close()
console.log('done')
