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
