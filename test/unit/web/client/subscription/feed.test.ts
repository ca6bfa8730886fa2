import { describe, expect, test } from 'vitest'
import type { SubscribeOptions } from '../../../../../web/client/index.ts'
import { bulk, settle } from '../support/fake-server.ts'
import { JITTER, online } from '../support/scenes.ts'

/** A follower without a handler that has been pushed the messages 1 to 5. */
async function flooded(options: SubscribeOptions) {
  const { server, client } = await online()
  const gaps: unknown[] = []
  const on = { gap: ({ position }) => gaps.push(position) }
  const room = client.subscribe('a', { from: '7-0', on, ...options })
  server.socket.confirm('xsubscribe', 'a')
  server.socket.push('xposition', '7-0')
  for (const number of [1, 2, 3, 4, 5])
    server.socket.push('xmessage', 'a', `${number}`, `7-${number}`, '')
  server.socket.commands()
  const loop = room[Symbol.asyncIterator]()
  const next = async (): Promise<string> => (await loop.next()).value.text()
  return { server, client, room, gaps, next }
}

function page(...numbers: number[]): string {
  const entries = numbers.map(
    (at) => `*2\r\n${bulk(`7-${at}`)}*2\r\n${bulk('payload')}${bulk(`${at}`)}`,
  )
  return `*${numbers.length}\r\n${entries.join('')}`
}

describe('a follower whose buffer is full', () => {
  const READ = ['XRANGE', 'a', '(7-2', '+', 'COUNT', '100', 'WITHTIME', 'STRICT']

  test.each([
    [{ buffer: { messages: 2, overflow: 'drop-oldest' } }, ['7-3'], '4'],
    [{ buffer: { messages: 2, overflow: 'drop-newest' } }, ['7-3', '7-4', '7-5'], '1'],
    [{ buffer: { messages: 1 } }, ['7-2', '7-4'], '5'],
    [{ buffer: { messages: 2 }, latest: true }, [], '4'],
  ] as const)('drops with %j, and reports the gaps %j', async (options, expected, first) => {
    const { gaps, next } = await flooded(options)
    expect([gaps, await next()]).toEqual([expected, first])
  })

  test('keeps its position before the messages that its loop never took', async () => {
    const { room, next } = await flooded({ buffer: { messages: 3 } })
    expect([room.position, await next(), room.position]).toEqual(['7-0', '1', '7-1'])
    void room.unsubscribe()
    expect(room.position).toBe('7-1')
  })

  test('keeps its position before the message that ended it', async () => {
    const { room, next } = await flooded({ buffer: { messages: 2, overflow: 'end' } })
    expect([await next(), await next(), room.position]).toEqual(['1', '2', '7-2'])
    await expect(next()).rejects.toMatchObject({ code: 'ERR_OVERFLOW' })
  })

  test('reads the rest once it has room, and retries a temporary error', async () => {
    const { server, gaps, next } = await flooded({ buffer: { messages: 2 } })
    server.randomValue = JITTER
    expect([await next(), server.socket.commands()]).toEqual(['1', []])
    expect([await next(), server.socket.commands()]).toEqual(['2', [READ]])
    server.socket.receive('-TRYAGAIN later\r\n')
    await settle()
    await server.pass(250)
    expect(server.socket.commands()).toEqual([READ])
    server.socket.receive(page(3, 4, 5))
    expect([await next(), await next(), gaps]).toEqual(['3', '4', []])
    // The rest of the page needs no command.
    expect([server.socket.commands(), await next()]).toEqual([[], '5'])
  })

  test('reports a gap if it may not read the history', async () => {
    const { server, gaps, next } = await flooded({ buffer: { messages: 2 } })
    await Promise.all([next(), next()])
    for (const reply of ['-NOPERM no\r\n', '-NOPERM no\r\n']) {
      server.socket.receive(reply)
      await settle()
    }
    expect(gaps).toEqual(['7-5'])
  })

  test('hands its buffer to a listener that replaces it', async () => {
    const { server, room } = await flooded({ buffer: { messages: 2 } })
    const seen: string[] = []
    room.addEventListener('message', ({ detail }) => seen.push(detail.text()))
    server.socket.receive(page(3, 4, 5))
    await settle()
    expect(seen).toEqual(['1', '2', '3', '4', '5'])
  })
})
