/** Senders that leave while their message waits for its hook. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { opener } from '../../support/wire/opened.ts'
import { encodeCommand } from '../../support/wire/resp-client.ts'

const open = opener()

/** A server whose hook stores each message, and answers after `release`. */
async function start() {
  const server = await open.server({ directives: { 'publish-hook-timeout': '60000' } })
  const stored: string[] = []
  let release!: () => void
  const released = new Promise<void>((resolve) => (release = resolve))
  server.core.hooks.add('room:*', 'onPublish', ({ payload }) => {
    stored.push(payload)
    return released
  })
  const subscriber = await open.tcp(server, 3)
  await subscriber.subscribe('room:1')
  let text = ''
  return {
    server,
    stored,
    release,
    headers: { authorization: `Bearer ${await server.mint('42', { channels: ['*'] })}` },
    delivered: () => (text += subscriber.takeAll()).match(/<\d>/g),
    senders: () => server.core.clients.ofUser('jwt:42').size,
  }
}

test('a WebSocket that publishes and closes at once has all its messages delivered', async () => {
  const { server, stored, release, headers, delivered, senders } = await start()
  const page = new WebSocket(server.wsUrl, { headers })
  const [[{ socket }]] = (await Promise.all([once(page, 'upgrade'), once(page, 'message')])) as [
    [{ socket: Socket }],
    unknown,
  ]
  const payloads = ['<1>', '<2>', '<3>']
  // One write, so that the server reads the close frame during the first call.
  socket.cork()
  for (const payload of payloads) page.send(encodeCommand('PUBLISH', 'room:1', payload))
  page.close(1000)
  socket.uncork()
  await once(page, 'close')
  await (await open.tcp(server, 3)).assertPong()
  release()
  await expect.poll(delivered).toEqual(payloads)
  expect([stored, senders()]).toEqual([payloads, 0])
  await server.core.clients.drained()
})

test.each(['runs', 'stops'])(
  'an aborted request delivers what the hook stored, while the server %s',
  async (state) => {
    const { server, stored, release, headers, delivered, senders } = await start()
    const abort = new AbortController()
    const response = fetch(`http://127.0.0.1:${server.httpPort}/publish`, {
      method: 'POST',
      headers,
      body: JSON.stringify(['<1>', '<2>'].map((payload) => ({ channel: 'room:1', payload }))),
      signal: abort.signal,
    })
    await expect.poll(() => stored).toHaveLength(1)
    abort.abort()
    await expect(response).rejects.toThrow('aborted')
    await expect.poll(senders).toBe(0)
    const stopped = state === 'stops' && server.stop()
    if (stopped) await expect.poll(() => server.core.clients.holdsPublishesOf).toBeDefined()
    release()
    await expect.poll(delivered).toEqual(['<1>'])
    await stopped
    expect(stored).toEqual(['<1>'])
  },
)
