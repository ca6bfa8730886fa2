import { createClient } from '@redis/client'
import { Redis } from 'ioredis'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { publishStream, readStream } from '../../web/ai/stream/index.ts'
import { connectBrowser } from '../support/client/browser-client.ts'
import { CLIENTS } from '../support/client/fallback-client.ts'
import { freePort } from '../support/network/free-port.ts'
import { embedIn, hostApplication, serve, TOKEN } from '../support/application/host-application.ts'
import { DEFAULT_USER } from '../support/wire/opened.ts'
import { manualSource, watch } from '../support/client/streams.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { untilEnd } from '../support/until-end.ts'

async function start(directives = {}, options = {}) {
  const [app, respPort] = [hostApplication(), await freePort()]
  await embedIn(app, {
    directives: { port: respPort, history: 'answer:*', ...directives },
    ...options,
  })
  return { app, respPort, port: (await serve(app)).port }
}

function pageOf(port, connect = connectBrowser) {
  const client = connect(`ws://127.0.0.1:${port}/ws`, { token: TOKEN, codec: 'json' })
  onTestFinished(() => client.close())
  return client
}

function nodeRedis({ respPort }, options = {}) {
  const redis = createClient({ url: `redis://127.0.0.1:${respPort}`, ...options })
  onTestFinished(() => redis.destroy())
  return redis.on('error', () => {}).connect()
}

function ioredis({ respPort }, options = {}) {
  const redis = new Redis(respPort, '127.0.0.1', options)
  onTestFinished(() => redis.disconnect())
  return redis.on('error', () => {})
}

const REDIS_CLIENTS = [
  ['node-redis', nodeRedis],
  ['ioredis', ioredis],
]
const CHUNKS = [...'a😀\r\n\0é\u2028'.split(''), '', null, 0, false, [[]], { end: true }]

describe.each([...REDIS_CLIENTS, ['app.respcast', ({ app }) => app.respcast]])(
  '%s',
  (_name, targetOf) => {
    test.each(CLIENTS)(
      'streams unchanged chunks to a live and a late reader over %s',
      async (_, connect) => {
        const server = await start()
        const [client, source] = [pageOf(server.port, connect), manualSource()]
        const target = await targetOf(server, { keyPrefix: 'app:' })
        const handle = await publishStream(target, 'answer:é', source.chunks)
        const live = watch(readStream(client, handle))
        // The halves of the emoji travel in different frames.
        source.write(...CHUNKS.slice(0, 2))
        await expect.poll(() => live.chunks).toHaveLength(2)
        const late = watch(readStream(client, handle))
        source.write(...CHUNKS.slice(2))
        source.end()
        for (const { settled } of [live, late])
          expect(await settled).toMatchObject({ chunks: CHUNKS, outcome: 'end' })
      },
    )

    test.each([
      ['reply:7:1', 'answer:*'],
      ['my reply[1]', []],
    ])('names a rule that makes %s work', async (channel, history) => {
      const source = manualSource()
      const target = await targetOf(await start({ history }))
      const error = await publishStream(target, channel, source.chunks).catch((thrown) => thrown)
      expect([error.code, source.isCancelled]).toEqual(['ERR_STREAM_NO_HISTORY', true])
      const { app } = await start({ history: error.message.split(': history ')[1] })
      await (
        await publishStream(app.respcast, channel, [])
      ).done
    })
  },
)

describe.each(REDIS_CLIENTS)('%s', (_, targetOf) => {
  test('delivers a frame once when its reply is lost', async () => {
    const { port, respPort } = await start()
    const [proxy, source] = [await untilEnd(TcpProxy.start(respPort)), manualSource()]
    const handle = await publishStream(
      await targetOf({ respPort: proxy.port }),
      'answer:9',
      source.chunks,
    )
    const seen = watch(readStream(pageOf(port), handle))
    proxy.hold('down')
    source.write('a')
    await expect.poll(() => seen.chunks).toEqual(['a'])
    proxy.cutAll()
    proxy.release()
    source.write('b')
    source.end()
    expect(await seen.settled).toMatchObject({ chunks: ['a', 'b'], outcome: 'end' })
  })

  test('continues a stream across a restart that erases the history', async () => {
    const [{ app, port, respPort }, source] = [await start(), manualSource()]
    const target = await targetOf({ respPort })
    const handle = await publishStream(target, 'answer:9', source.chunks)
    const seen = watch(readStream(pageOf(port), handle))
    source.write('a')
    await expect.poll(() => seen.chunks).toEqual(['a'])
    await app.close()
    source.write('b')
    source.end()
    await new Promise((resolve) => target.once('error', resolve))
    const next = hostApplication()
    await embedIn(next, { directives: { port: respPort, history: 'answer:*' } })
    await handle.done
    await next.listen({ port, host: '127.0.0.1' })
    expect(await seen.settled).toMatchObject({ chunks: ['a', 'b'], outcome: 'end' })
  })

  test.each(['xposition', 'xrevrange', 'publish'])(
    'names a missing permission for %s',
    async (command) => {
      const target = await targetOf(await start({ user: [[...DEFAULT_USER, `-${command}`]] }))
      await expect(publishStream(target, 'answer:9', [])).rejects.toThrow(
        new RegExp(`NOPERM.*${command}`),
      )
    },
  )
})

test('does not retry with a client that was never connected', async () => {
  const redis = createClient()
  const sendCommand = vi.spyOn(redis, 'sendCommand')
  await expect(publishStream(redis, 'answer:9', [])).rejects.toThrow('The client is closed')
  expect(sendCommand).toHaveBeenCalledTimes(2)
})

describe.each(CLIENTS)('a reader over %s', (_name, connect) => {
  const LONG = Array.from({ length: 10_000 }, (_, at) => `word ${at}`)

  test.each([
    ['count 100', { chunks: LONG, outcome: 'end' }],
    ...['count 3', 'count 0', 'bytes 50kb', 'bytes 1kb'].map((limit) => [
      limit,
      { chunks: [], outcome: 'ERR_STREAM_EXPIRED' },
    ]),
  ])('gets all of a long stream or an error, under %s', async (limit: string, expected) => {
    const { app, port } = await start({ history: `answer:* ${limit}` })
    const handle = await publishStream(app.respcast, 'answer:9', LONG)
    await handle.done
    expect(await watch(readStream(pageOf(port, connect), handle)).settled).toMatchObject(expected)
  })

  test('gives up on a kept frame that is too large for it', async () => {
    const { app, port } = await start({ 'ws-max-message-out': '64kb' })
    const handle = await publishStream(app.respcast, 'answer:9', ['x'.repeat(100_000)])
    await handle.done
    const stream = readStream(pageOf(port, connect), handle, { timeoutMs: Infinity })
    expect(await watch(stream).settled).toMatchObject({ chunks: [], outcome: 'ERR_STREAM_GAP' })
  })

  test.each([['answer:*'], [[]]])('names a missing rule, beside the rules %j', async (history) => {
    const client = pageOf((await start({ history })).port, connect)
    const { error } = await watch(readStream(client, { channel: 'reply:1', position: '1-0' }))
      .settled
    expect(error.message).toContain('history reply:* count')
  })

  test.each([
    ['a silent producer', 'ERR_STREAM_TIMEOUT', {}],
    [
      'a silent producer without the history route',
      'ERR_STREAM_TIMEOUT',
      { routes: ['websocket', 'events'] },
    ],
    ['a dead link', 'ERR_STREAM_OFFLINE', {}],
  ])('reports %s as %s', async (_, outcome, options) => {
    const { app, port } = await start({}, options)
    const proxy = await untilEnd(TcpProxy.start(port))
    const [channel, position] = ['answer:9', await app.respcast.position('answer:9')]
    await app.respcast.publish(
      channel,
      JSON.stringify({ id: 'x', seq: 0, start: position, chunks: ['a'] }),
    )
    const client = pageOf(proxy.port, connect)
    const isDead = outcome === 'ERR_STREAM_OFFLINE'
    const limits = { timeoutMs: 500, offlineMs: isDead ? 100 : Infinity }
    const read = async () => {
      for await (const _chunk of readStream(client, { channel, position }, limits))
        if (isDead) proxy.hold('down')
    }
    await expect(read()).rejects.toMatchObject({ code: outcome })
  })
})
