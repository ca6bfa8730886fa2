import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { publishStream, readStream } from '../../web/ai/stream/index.ts'
import { manualSource, streamBed, watch } from '../support/client/streams.ts'

const chunk = fc.oneof(
  fc.json({ maxDepth: 2 }).map((text) => JSON.parse(text)),
  fc.constantFrom('\ud83d', '\ude00', '\ufeff', '', 'x'.repeat(17_000), '"😀'.repeat(17_000), {
    end: true,
  }),
)
const step = fc.record({
  chunks: fc.array(chunk, { maxLength: 4 }),
  ms: fc.constantFrom(0, 10, 50, 6000),
  event: fc.constantFrom(
    'none',
    'join',
    'disconnect',
    'lose request',
    'lose reply',
    'other stream',
    'lose frame',
    'trim',
  ),
})

test('every reader gets all chunks and the end, or after a loss a prefix and an error', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), fc.boolean(), async (steps, isLossy) => {
      const { server, client } = streamBed()
      let nextFault = ''
      const target = {
        position: server.position,
        publish(channel, frame) {
          const fault = nextFault
          nextFault = ''
          if (fault === 'lose frame' && isLossy) return
          if (fault !== 'lose request') server.publish(channel, frame)
          if (fault.startsWith('lose re')) throw new Error('read ECONNRESET')
        },
      }
      const source = manualSource()
      const handle = await publishStream(target, 'answer:9', source.chunks, { split: true })
      const join = () => watch(readStream(client, handle, { offlineMs: 200_000 }))
      const readers = [join()]
      for (const { chunks, ms, event } of steps) {
        if (event === 'join') readers.push(join())
        if (event === 'disconnect') server.closeAll()
        if (event === 'other stream') await publishStream(server, 'answer:9', ['other'])
        if (event === 'trim' && isLossy) server.trim('answer:9')
        nextFault = event
        source.write(...chunks)
        await vi.advanceTimersByTimeAsync(ms)
      }
      source.end()
      readers.push(join())
      await vi.advanceTimersByTimeAsync(60_000)
      await handle.done

      const all = steps.flatMap(({ chunks }) => chunks)
      for (const { chunks, outcome } of readers) {
        expect(outcome).toMatch(isLossy ? /^end$|GAP|EXPIRED|TIMEOUT/ : /^end$/)
        expect(chunks).toEqual(outcome === 'end' ? all : all.slice(0, chunks.length))
      }
      client.close()
      expect(vi.getTimerCount()).toBe(0)
    }),
  )
})
