import assert from 'node:assert/strict'
import { renderToString } from 'react-dom/server'
import { connect, type Binary, type Bytes, type ConnectOptions } from 'respcast/client'
import type { CommonOptions, LoginOptions, TokenOptions } from 'respcast/client'
import { RespcastProvider, useChannel, useRespcast } from 'respcast/react'
import { channel, connection } from 'respcast/svelte'
import { RespcastError, tokenMinter } from 'respcast/token'
import { respcast, useChannel as useVueChannel } from 'respcast/vue'
import { createSSRApp } from 'vue'
import { renderToString as renderVue } from 'vue/server-renderer'
import { WebSocket } from 'ws'

interface Channels {
  'room:*': { text: string }
}

const minter = tokenMinter<{ org: string }>({
  issuer: 'https://accounts.example.com',
  audience: 'chat',
  secret: process.env.RESPCAST_JWT_SECRET ?? '',
})
const token = await minter.mint({ sub: '42', channels: ['room:*'], claims: { org: 'acme' } })
await assert.rejects(minter.mint({ sub: 'has a space', claims: { org: 'acme' } }), RespcastError)

const byToken: TokenOptions = { token }
const common: CommonOptions = { WebSocket, lazy: true, reconnect: { maxAttempts: 3 } }
const byLogin: LoginOptions = { login: { user: 'ops', password: 'secret' } }
const either: ConnectOptions[] = [byToken, byLogin]
const binary: Binary = new ArrayBuffer(1)
const names: Bytes[] = ['room:1', binary, new DataView(new ArrayBuffer(1))]
assert.deepEqual([either.length, names.length], [2, 3])

const client = connect<Channels>(process.env.WS_URL ?? '', { ...common, ...byToken, codec: 'json' })

declare module 'respcast/react' {
  interface Register {
    client: typeof client
  }
}

function Room({ name }: { name: `room:${string}` | undefined }) {
  const text: string | undefined = useChannel(name).value?.data.text
  const raw: string | undefined = useChannel<'text'>(name, { codec: 'text' }).value?.data
  const { value: count } = useChannel('room:1', { enabled: false, initial: 0, reduce: (n) => n + 1 })
  return [text ?? raw ?? 'none', count, useRespcast().state.status].join()
}

const html = renderToString(
  <RespcastProvider client={client}>
    <Room name="room:1" />
  </RespcastProvider>,
)
assert.equal(html, 'none,0,idle')

const vueApp = createSSRApp({
  setup() {
    const room = useVueChannel<string, string[]>(() => 'room:1', { initial: ['first'] })
    return () => JSON.stringify(room.value)
  },
})
assert.match(await renderVue(vueApp.use(respcast(client))), /first/)

const seen: string[] = []
connection(client).subscribe(({ status }) => void seen.push(status))()
channel<string, string>(client, 'room:1', { initial: 'first' }).subscribe(({ value }) => {
  seen.push(value)
})()
assert.deepEqual(seen, ['idle', 'first'])

await client.connect()
const subscription = client.subscribe('room:1')
await subscription.ready
await client.publish('room:1', { text: 'hello' })
for await (const { data } of subscription) {
  assert.equal(data.text, 'hello')
  break
}
client.close()
console.log('done')
