import { describe, expect, test } from 'vitest'
import { record, settle } from '../support/fake-server.ts'
import { online } from '../support/scenes.ts'

const NOPERM = '-NOPERM No permissions to access a channel\r\n'

describe('retry() of a subscription', () => {
  test('asks for that name alone, and tells the answer', async () => {
    const { server, client } = await online()
    const gaps = record(client, 'gap')
    const news = client.subscribe('news')
    client.subscribe('sport')
    server.socket.confirm('subscribe', 'news', 'sport')
    server.socket.commands()
    await news.retry()
    server.socket.confirm('unsubscribe', 'news', 'sport')
    server.socket.push('token', 'revoked', '', 'Removed')
    const refused = news.retry()
    expect(news.retry()).toBe(refused)
    expect(server.socket.commands()).toEqual([['SUBSCRIBE', 'news']])
    server.socket.receive(NOPERM)
    await expect(refused).rejects.toMatchObject({ code: 'ERR_DENIED', prefix: 'NOPERM' })
    await server.pass(70)
    const granted = news.retry()
    server.socket.confirm('subscribe', 'news')
    await granted
    await settle()
    expect([news.status, gaps]).toEqual(['live', [{ spanMs: 70 }]])
  })

  test.each(['denied', 'ended'])(
    'revives one that was refused from the start, called as it becomes %s',
    async (when) => {
      const { server, client } = await online()
      const news = client.subscribe('news', {
        codec: 'text',
        on: {
          status: (status) => {
            if (status === when) void news.retry()
          },
        },
      })
      server.socket.receive(NOPERM)
      await expect(news.ready).rejects.toMatchObject({ code: 'ERR_DENIED' })
      expect(server.socket.commands()).toHaveLength(2)
      server.socket.confirm('subscribe', 'news')
      await news.ready
      const next = news[Symbol.asyncIterator]().next()
      server.socket.push('message', 'news', 'hello')
      expect(await next).toMatchObject({ value: { data: 'hello' } })
    },
  )

  test.each(['unsubscribe', 'abort', 'close'] as const)('revives nothing after %s', async (end) => {
    const { server, client } = await online()
    const controller = new AbortController()
    const news = client.subscribe('news', { signal: controller.signal })
    server.socket.receive(NOPERM)
    await settle()
    server.socket.commands()
    if (end === 'unsubscribe') await news.unsubscribe()
    else if (end === 'abort') controller.abort()
    else client.close()
    await expect(news.retry()).rejects.toBeInstanceOf(Error)
    expect([news.status, server.socket.commands()]).toEqual(['ended', []])
  })
})
