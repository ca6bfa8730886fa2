import assert from 'node:assert/strict'
import { renderToString } from 'react-dom/server'
import { connect, DeniedError } from 'respcast/client'
import type { Bytes, Codec, ConnectOptions, Message, RespcastClient } from 'respcast/client'
import { RespcastProvider, useChannel, useConnection, type ChannelOptions } from 'respcast/react'
import { WebSocket } from 'ws'

interface Chat {
  text: string
}

interface RoomOptions extends ConnectOptions {
  room: string
}

const url = process.env.WS_URL ?? ''
const options: RoomOptions = { room: 'room:1', token: process.env.TOKEN, WebSocket }

const sizeOf = (bytes: Bytes): number => bytes.length
assert.deepEqual([sizeOf('abc'), sizeOf(new Uint8Array(2))], [3, 2])

const codec: Codec<Chat> = {
  encode: (chat) => new TextEncoder().encode(chat.text),
  decode: (bytes) => ({ text: new TextDecoder().decode(bytes) }),
}
assert.equal(codec.encode({ text: 'abc' }).length, 3)

async function echo(client: RespcastClient<{ 'room:*': Chat }>): Promise<void> {
  const subscription = client.subscribe('room:1')
  await subscription.ready
  const receivers: number = await client.publish('room:1', { text: 'hello' })
  assert.ok(receivers > 0)
  for await (const { data } of subscription) {
    assert.equal(data.text, 'hello')
    break
  }
  client.close()
}

// The second is what a JavaScript program passes when it reads the value from the environment.
for (const heartbeatMs of [0, '25000' as unknown as number]) {
  await echo(connect<{ 'room:*': Chat }>(url, { ...options, codec, heartbeatMs }))
}

const client = connect(url, { token: async () => process.env.TOKEN ?? '', WebSocket })
await assert.rejects(client.subscribe('secret').ready, DeniedError)

const history: ChannelOptions<Chat, string[]> = {
  codec: 'json',
  initial: ['first'],
  reduce: (lines, { data }) => [...lines, data.text],
}

function Room() {
  const last: Message<Chat> | undefined = useChannel<Chat>('room:1', { codec: 'json' }).value
  const bare: string | undefined = useChannel<Chat>('room:1').value?.data.text
  const lines: string[] = useChannel<Chat, string[]>('room:1', history).value
  return [last?.data.text ?? bare ?? 'none', ...lines, useConnection().status].join()
}

const html = renderToString(
  <RespcastProvider client={client}>
    <Room />
  </RespcastProvider>,
)
assert.match(html, /^none,first,\w+$/)
client.close()
console.log('done')
