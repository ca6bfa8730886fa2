import { expect, test } from 'vitest'
import { online } from './support/scenes.ts'

test.each([
  [['BLOCK', '0', 'STREAMS', 'a', '$']],
  [['count', '1', Buffer.from('block'), '10', 'streams', 'a', '$']],
])('call() rejects a blocking XREAD: %j', async (args) => {
  const { server, client } = await online()
  await expect(client.call('xread', ...args)).rejects.toMatchObject({
    code: 'ERR_COMMAND',
    message: expect.stringContaining('subscribe(channel, { from })'),
  })
  expect(server.socket.commands()).toEqual([])
})

test('call() sends an XREAD that does not block', async () => {
  const { server, client } = await online()
  const reply = client.call('XREAD', 'STREAMS', 'block', '0')
  server.socket.receive('_\r\n')
  expect(await reply).toBeNull()
})
