import { expect, test } from 'vitest'
import { eventually, opener, TRANSPORTS } from '../../support/wire/opened.ts'

const open = opener()

test.each(TRANSPORTS)('a blocked reader that disconnects is forgotten (%s)', async (transport) => {
  const server = await open.server({ directives: { history: 'room:*' } })
  const { blocked } = server.core.clients
  const client = await open.client(server, transport)
  client.command('XREAD', 'BLOCK', '0', 'STREAMS', 'room:1', '$')
  await eventually('it blocks', () => blocked.size === 1)
  client.destroy()
  await eventually('it is gone', () => server.core.clients.size === 0)
  expect(blocked.size).toBe(0)
})

test.each(TRANSPORTS)(
  'commands that arrive during a blocked read follow its reply (%s)',
  async (transport) => {
    const server = await open.server({ directives: { history: 'room:*' } })
    const [client, publisher] = [await open.client(server, transport), await open.tcp(server)]
    client.command('XREAD', 'BLOCK', '0', 'STREAMS', 'room:1', '$')
    await eventually('it blocks', () => server.core.clients.blocked.size === 1)
    const [reader] = server.core.clients.blocked
    for (const word of ['one', 'two']) {
      const { bytesIn } = reader!
      client.command('ECHO', word)
      await eventually('it is read', () => reader!.bytesIn > bytesIn)
    }
    await publisher.assertReply(['PUBLISH', 'room:1', 'woken'], ':0\r\n')
    expect(await client.takeUntil('two\r\n')).toMatch(/room:1.*woken.*one.*two/s)
  },
)
