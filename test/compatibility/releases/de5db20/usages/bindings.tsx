import assert from 'node:assert/strict'
import { createRoot } from 'react-dom/client'
import { connect } from 'respcast/client'
import { RespcastProvider, useChannel, usePresence, type PresenceState } from 'respcast/react'
import { channel, presence, type PresenceStoreOptions } from 'respcast/svelte'
import { TestServer, type TestHistoryRule, type TestServerOptions } from 'respcast/testing'
import * as binding from 'respcast/vue'
import { createRenderer, ref } from 'vue'

interface Info {
  name: string
}

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5))
}

const rule: TestHistoryRule = { count: 10, sender: true }
const options: TestServerOptions = {
  login: (token) => `jwt:${token}`,
  history: { 'room:*': rule },
  presence: ['room:*'],
  info: (user): Info => ({ name: user.toUpperCase() }),
}
const server = new TestServer(options)
const client = connect('ws://test/ws', { token: 'ann', WebSocket: server.WebSocket })
await client.connect()

const start: string = server.position
for (const name of ['react', 'vue', 'svelte']) {
  for (const text of ['a', 'b']) server.publish(`room:${name}`, text, { sender: 'jwt:bob' })
}
assert.notEqual(server.position, start)

const namesOf = ({ members }: PresenceState<Info>): string =>
  [...(members?.values() ?? [])].map(({ info, state }) => `${info?.name}/${state}`).join()

let rendered = ''
let setState: PresenceState['setState'] | undefined
function Room() {
  const { value } = useChannel('room:react', {
    codec: 'text',
    from: 'start',
    initial: '',
    reduce: (text, { data, sender }) => `${text}${sender}=${data} `,
  })
  const room = usePresence<Info>('room:react', { enabled: true })
  setState = room.setState
  rendered = value + namesOf(room)
  return null
}
// The components create no DOM nodes, so React and Vue render into stubs.
Object.assign(globalThis, { window: { HTMLIFrameElement: class {}, document: {} } })
const container = { nodeType: 1, nodeName: 'DIV', tagName: 'DIV', ownerDocument: null, addEventListener() {} }
const root = createRoot(Object.create(container))
root.render(
  <RespcastProvider client={client}>
    <Room />
  </RespcastProvider>,
)
await until(() => rendered === 'jwt:bob=a jwt:bob=b JWT:ANN/undefined')
await setState?.('typing')
await until(() => rendered.endsWith('JWT:ANN/typing'))
assert.deepEqual(server.members('room:react'), ['jwt:ann'])
root.unmount()

const [nothing, node] = [() => null, () => ({})]
const vueApp = createRenderer<object, object>({
  ...{ createElement: node, createText: node, createComment: node, parentNode: nothing, nextSibling: nothing },
  ...{ insert: nothing, remove: nothing, patchProp: nothing, setText: nothing, setElementText: nothing },
}).createApp({
  setup() {
    const presenceOptions: binding.VuePresenceOptions = { enabled: ref(true) }
    const last = binding.useChannel<string>('room:vue', { codec: 'text', from: { last: 1 }, latest: true })
    const room = binding.usePresence<Info>(() => 'room:vue', presenceOptions)
    return () => (rendered = `${last.value.value?.data} ${namesOf(room.value)}`)
  },
})
vueApp.use(binding.respcast(client)).mount({})
await until(() => rendered === 'b JWT:ANN/undefined')
vueApp.unmount()

const counting: PresenceStoreOptions = { countOnly: true }
const seen = { text: '', count: 0 }
const stops = [
  channel<string, string>(client, 'room:svelte', {
    codec: 'text',
    from: start,
    initial: '',
    reduce: (text, { data }) => text + data,
  }).subscribe(({ value }) => (seen.text = value)),
  presence<Info>(client, 'room:svelte', counting).subscribe(({ count }) => (seen.count = count)),
]
await until(() => seen.text === 'ab' && seen.count === 1)
for (const stop of stops) stop()

server.trim('room:svelte')
assert.deepEqual(await client.history('room:svelte'), [])
client.close()
// The stores would keep their subscriptions for another second.
process.stdout.write('done\n', () => process.exit())
