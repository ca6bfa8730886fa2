import { isDeepStrictEqual } from 'node:util'
import { createClient } from '@redis/client'
import { Redis } from 'ioredis'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { publishStream, readStream } from '../../web/ai/stream/index.ts'
import { backendAt, backendDirectives } from '../support/application/backend-library.ts'
import { CLIENTS } from '../support/client/fallback-client.ts'
import { freePort } from '../support/network/free-port.ts'
import { embedIn, hostApplication, serve, TOKEN } from '../support/application/host-application.ts'
import { manualSource, watch } from '../support/client/streams.ts'
import { variants } from '../support/variants.ts'

function nodeRedis({ respUrl }) {
  const redis = createClient({ url: respUrl }).on('error', () => {})
  onTestFinished(() => redis.destroy())
  return redis.connect()
}

function ioredis({ respUrl }) {
  const redis = new Redis(respUrl).on('error', () => {})
  onTestFinished(() => redis.disconnect())
  return redis
}

const TARGETS = {
  nodeRedis,
  ioredis,
  'app.respcast': ({ app }) => app.respcast,
  'respcast/backend': ({ port }) => backendAt(`http://127.0.0.1:${port}`),
}
const text = (length: number) => 'x'.repeat(length)
const [EXPIRED, REJECTED] = ['ERR_STREAM_EXPIRED', 'ERR_STREAM_PUBLISH']

/** Large chunks arrive, or the producer is told. @param startUpstream Returns its URL. Omit it for a standalone server. */
export function streamSizes(startUpstream?: () => Promise<string>): void {
  const targets = {
    ...TARGETS,
    ...(startUpstream && { upstream: ({ upstream }) => nodeRedis({ respUrl: upstream }) }),
  }
  describe.each(variants(Object.entries(targets), ([name]) => name === 'respcast/backend'))(
    'through %s',
    (name, targetOf) => {
      test.each([
        ['3.2 MB', '4mb', [text(3.2e6)], 'end', 'end', 'done'],
        [
          'multi-byte text',
          '4mb',
          ['語😀"\n'.repeat(30_000), 'b', { a: 'é'.repeat(40_000) }],
          'end',
          'end',
          'done',
        ],
        ['3.2 MB in base64', '4mb', [text(4.27e6)], 'end', EXPIRED, REJECTED],
        [
          'three chunks in a row',
          '1mb',
          [text(4e5), text(4e5), text(4e5)],
          'end',
          EXPIRED,
          REJECTED,
        ],
        [
          'chunks of one frame each',
          '100kb',
          [text(4e4), text(4e4), text(4e4)],
          'end',
          EXPIRED,
          'warned',
        ],
        ['one frame', '16kb', [text(2e4)], 'ERR_STREAM_GAP', EXPIRED, 'warned'],
        ['3.2 MB, by default', '4mb', [text(3.2e6)], 'end', 'end', 'done'],
        [
          '3.2 MB in base64, by default',
          '4mb',
          [text(4.27e6)],
          name === 'respcast/backend' ? 'end' : 'ERR_STREAM_GAP',
          EXPIRED,
          REJECTED,
        ],
      ])('%s under bytes %s', async (title, bytes, chunks, live, late, producer) => {
        const split = title.endsWith('by default') ? undefined : true
        const warn = vi.spyOn(console, 'warn').mockReturnValue()
        onTestFinished(() => warn.mockRestore())
        const upstream = await startUpstream?.()
        const [app, respPort, source] = [hostApplication(), await freePort(), manualSource()]
        await embedIn(app, {
          directives: {
            ...backendDirectives(),
            ...(upstream && { upstream }),
            port: respPort,
            history: `answer:* count 20000 bytes ${bytes}`,
            ...(split && { 'ws-max-message-out': '64kb' }),
          },
        })
        const { port } = await serve(app)
        const target = await targetOf({
          app,
          port,
          upstream,
          respUrl: `redis://127.0.0.1:${respPort}`,
        })
        const gateway = name === 'upstream' ? app.respcast : undefined
        const handle = await publishStream(target, 'answer:9', source.chunks, { gateway, split })
        const read = () =>
          CLIENTS.map(([, connect]) => {
            const client = connect(`ws://127.0.0.1:${port}/ws`, { token: TOKEN })
            onTestFinished(() => client.close())
            return watch(readStream(client, handle))
          })
        async function expectOutcome(readers: ReturnType<typeof read>, outcome: string) {
          for (const seen of await Promise.all(readers.map(({ settled }) => settled))) {
            const isWhole = isDeepStrictEqual(seen.chunks, ['a', ...chunks])
            expect([seen.outcome, isWhole]).toEqual([outcome, outcome === 'end'])
          }
        }

        const readers = read()
        source.write('a')
        for (const seen of readers) await expect.poll(() => seen.chunks).toEqual(['a'])
        source.write(...chunks)
        source.end()
        const code = await handle.done.catch((error) => error.code)
        expect(code ?? (warn.mock.calls.length > 0 ? 'warned' : 'done')).toBe(producer)
        await expectOutcome(readers, live)
        await expectOutcome(read(), late)
      })
    },
  )
}
