import { expect, onTestFinished, test, vi } from 'vitest'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'

function start(codec) {
  const server = new TestServer()
  const client = memoryClient(server.WebSocket, { token: 'any', codec })
  onTestFinished(() => client.close())
  return { server, client }
}

test.each(['json', 'text', 'bytes'])(
  'with the codec %s, a message reaches only its own handler',
  async (codec) => {
    const { server, client } = start(codec)
    const on = { message: vi.fn<() => void>(), gap: vi.fn<() => void>() }
    client.on('error', on.gap)
    client.subscribe('a', { on })
    await client.emit('a', 'message', 'own')
    for (const event of ['new', 'gap', '__defineGetter__', '__proto__', ['message'], undefined])
      server.publish('a', JSON.stringify({ event }))
    server.publish('a', 'null')
    server.emit('a', 'message', 'caused', { except: client.socketId })
    server.emit('a', 'message', client.socketId)
    await expect
      .poll(() => on.message.mock.calls)
      .toMatchObject([[client.socketId, { channel: 'a' }]])
    expect(on.gap).not.toHaveBeenCalled()
    expect(server.emitted).toEqual([{ channel: 'a', event: 'message', data: 'own' }])
  },
)

test("without senders, a tab skips its own event but not another tab's with its id", async () => {
  const { server, client } = start('json')
  const other = memoryClient(server.WebSocket, { token: 'any', codec: 'json' })
  onTestFinished(() => other.close())
  const seen = []
  await client.subscribe('a', { on: { said: (data) => seen.push(data) } }).ready
  await other.subscribe('a').ready
  await client.emit('a', 'said', 1)
  await other.publish('a', { event: 'said', data: 2, socket: client.socketId })
  const escaped = `{"event":"said","data":3,"s\\u006fcket":"${client.socketId}"}`
  await other.publish('a', new TextEncoder().encode(escaped))
  await expect.poll(() => seen).toEqual([2, 3])
  expect(server.published[0].text()).toBe(`{"event":"said","data":1,"socket":"${client.socketId}"}`)
})

const USERS = ['jwt:ann', 'jwt:bob', 'jwt@partner:ann', 'jwt:guest~1', 'jwt:zoë', 'jwt:zoÃ«']
const LOGINS = [
  ...USERS.map((user) => [user, 'an opaque token', { token: 'any' }]),
  ['jwt:ann', 'a cookie', {}],
  ['jwt:ann', 'a token as its password', { login: { user: 'jwt', password: 'any' } }],
  ['ann', 'a password', { login: { user: 'ann', password: 'any' } }],
]

test.each(LOGINS)("%s with %s skips no other user's event", async (user, _how, login) => {
  const server = new TestServer({ login: () => user, history: { a: { sender: true } } })
  const client = memoryClient(server.WebSocket, { ...login, resume: true })
  onTestFinished(() => client.close())
  const [live, replayed] = [[], []]
  const into = (seen) => ({ on: { said: (_data, { sender }) => seen.push(sender) } })
  await client.subscribe('a', into(live)).ready
  await client.emit('a', 'said')
  for (const sender of [undefined, ...USERS])
    server.emit('a', 'said', 1, { except: client.socketId, sender })
  await client.subscribe('a', { ...into(replayed), from: 'start' }).caughtUp
  const others = USERS.filter((each) => each !== user)
  expect([live, replayed]).toEqual([others, others])
})

test('the fields of a listener instance are no handlers', async () => {
  const { server, client } = start('json')
  const on = Object.assign(Object.create({ gap() {} }), { reload: vi.fn<() => void>() })
  const subscription = client.subscribe('a', { on })
  await subscription.ready
  await client.publish('a', { event: 'reload' })
  server.publish('a', '1')
  expect((await subscription[Symbol.asyncIterator]().next()).value.data).toEqual({
    event: 'reload',
  })
  expect(on.reload).not.toHaveBeenCalled()
})
