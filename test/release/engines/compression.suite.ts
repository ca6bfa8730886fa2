import { createHash } from 'node:crypto'
import { describe, expect, onTestFinished, test } from 'vitest'
import { deflate } from '../../../server/core/delivery/deflate.ts'
import { jsonText, noise, wireMessages } from '../../support/wire/compression.ts'
import { callerAt } from '../../support/upstream/gateway-on.ts'
import { push } from '../../support/wire/resp-client.ts'
import { startServer } from '../../support/server.ts'
import type { OpenTab } from './browser.ts'
import { Front } from './front.ts'

/** `next()` resolves to the SHA-256 of the next WebSocket message. */
const PAGE = `<!doctype html>
<link rel="icon" href="data:,">
<script>
  const socket = new WebSocket('ws://' + location.host + '/ws', ['resp3', 'bearer.' + location.hash.slice(1)])
  socket.binaryType = 'arraybuffer'
  socket.onopen = () => socket.send('SUBSCRIBE a b')
  let isSubscribed = false
  const messages = new ReadableStream({
    start(controller) {
      socket.onclose = ({ code }) => controller.error(new Error('closed with ' + code))
      socket.onmessage = ({ data }) => {
        if (isSubscribed) controller.enqueue(data)
        else isSubscribed = new TextDecoder().decode(data).includes('subscribe')
      }
    },
  }).getReader()
  async function next() {
    const digest = await crypto.subtle.digest('SHA-256', (await messages.read()).value)
    return btoa(String.fromCharCode(...new Uint8Array(digest)))
  }
</script>`

/** The default of `ws-max-message-out`. */
const MAX_BYTES = 16 * 2 ** 20

const pushOf = (payload: string, channel = 'a'): Buffer => push(3, 'message', channel, payload)

const around = (...sizes: number[]): number[] => sizes.flatMap((size) => [size - 1, size, size + 1])

/** Searches for a payload that `measure` gives this size. @param make Returns a larger payload for a larger number. */
function payloadWith(
  size: number,
  make: (n: number, seed: number) => string,
  measure: (payload: string) => number,
): string {
  for (let seed = 0, n = size; seed < 1_000; seed++) {
    const payload = make(n, seed)
    const missing = size - measure(payload)
    if (missing === 0) return payload
    n = Math.max(0, n + missing)
  }
  throw new Error(`no payload has a size of ${size}`)
}

/** Predicts the frame length for a push that is compressed in parts of 64 kB. */
function compressedLength(payload: string): number {
  const bytes = pushOf(payload)
  let length = -4
  for (let at = 0; at < bytes.length; at += 65_536) {
    length += deflate([bytes.subarray(at, at + 65_536)])?.length ?? Number.NaN
  }
  return length
}

/** Tests that the browser inflates what the server compresses. A proxy records the frames. */
export function describeCompression(openTab: OpenTab): void {
  async function setUp() {
    const server = await startServer({
      directives: { 'ws-permessage-deflate': 'yes', 'ws-allowed-origins': '*' },
    })
    onTestFinished(() => server.stop())
    const call = await callerAt(server)
    const front = await Front.start(server.httpPort, () => Promise.resolve(PAGE))
    const chunks: Buffer[] = []
    front.tap = (chunk) => chunks.push(chunk)
    const tab = await openTab(`${front.url}/#${await server.mint('ann', { channels: ['*'] })}`)
    await tab.expect('isSubscribed').toBe(true)
    chunks.length = 0

    /** Publishes a burst to alternating channels, and checks what the page reads. @returns The frame that carried it. */
    async function deliver(...payloads: string[]) {
      const expected = createHash('sha256')
      await call('MULTI')
      for (const [at, payload] of payloads.entries()) {
        const channel = at % 2 === 0 ? 'a' : 'b'
        await call('PUBLISH', channel, payload)
        expected.update(pushOf(payload, channel))
      }
      await call('EXEC')
      const sizes = payloads.map(({ length }) => length).join()
      expect(await tab.run('next()'), `${sizes} bytes`).toBe(expected.digest('base64'))
      const [frame] = wireMessages(Buffer.concat(chunks.splice(0)))
      return {
        isCompressed: frame?.isCompressed,
        wireBytes: frame?.wireBytes,
        bytes: frame?.text.length,
      }
    }
    return { tab, deliver }
  }

  describe('with permessage-deflate, the browser', () => {
    test('reads messages around the frame lengths, the threshold, and the sizes of windows, parts and writes', async () => {
      const { deliver } = await setUp()
      for (const bytes of around(
        126,
        1_024,
        2_048,
        4_096,
        8_192,
        16_384,
        32_768,
        65_536,
        66_560,
        131_072,
        262_144,
        524_288,
      )) {
        const frame = await deliver(payloadWith(bytes, jsonText, (text) => pushOf(text).length))
        expect(frame).toMatchObject({ bytes, isCompressed: bytes >= 1_024 })
        if (frame.isCompressed) expect(frame.wireBytes).toBeLessThan(bytes / 2)
      }
    })

    test('reads messages around the frame lengths after compression', async () => {
      const { deliver } = await setUp()
      const pad = 'x'.repeat(4_000)
      for (const wireBytes of around(126, 4_096, 65_536)) {
        const payload = payloadWith(
          wireBytes,
          (n, seed) => pad + noise(n, seed) + pad,
          compressedLength,
        )
        expect(await deliver(payload)).toMatchObject({ wireBytes, isCompressed: true })
      }
    })

    test.each<[string, boolean, () => string[]]>([
      ['an empty message', false, () => ['']],
      ['empty and tiny messages in a compressed frame', true, () => ['', jsonText(2_048), 'x', '']],
      [
        'a burst of every size up to 300 bytes',
        true,
        () => [jsonText(2_048), ...Array.from({ length: 301 }, (_, n) => jsonText(n))],
      ],
      [
        'stored blocks between compressed ones',
        true,
        () => [jsonText(5_000), noise(140_000), jsonText(5_000)],
      ],
      ['an incompressible message', false, () => [noise(1_000_000)]],
      ['the largest message', true, () => [jsonText(MAX_BYTES)]],
      ['the largest message of one repeated byte', true, () => ['x'.repeat(MAX_BYTES)]],
    ])('reads %s', async (_name, isCompressed, payloads) => {
      const { deliver } = await setUp()
      expect(await deliver(...payloads())).toMatchObject({ isCompressed })
      // The browser's inflater is intact afterwards.
      expect(await deliver(jsonText(2_048))).toMatchObject({ isCompressed: true })
    })

    test('publishes a message', async () => {
      const { tab } = await setUp()
      const payload = 'x'.repeat(10_000)
      await tab.run(`socket.send('PUBLISH a ${payload}')`)
      const expected = createHash('sha256').update(':1\r\n').update(pushOf(payload))
      expect(await tab.run('next()')).toBe(expected.digest('base64'))
    })
  })
}
