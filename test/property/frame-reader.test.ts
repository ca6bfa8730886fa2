import { createRequire } from 'node:module'
import type { Writable } from 'node:stream'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { FrameReader } from '../../server/net/transport/frame-reader.ts'

/** The parser of ws, which its declarations leave out. */
const { Receiver } = createRequire(import.meta.url)('ws') as {
  Receiver: new (options: { isServer: true; maxPayload: number }) => Writable
}

const MOST = 300
const KEY = [0x81, 0x02, 0xf3, 0x44]

/** @param isLong Its length has 64 bits. */
function frame(first: number, text: string, isMasked = true, isLong = false): Buffer {
  const { length } = text
  const wide = [length >> 8, length & 0xff]
  const [short = 0, ...more] = isLong
    ? [127, 0, 0, 0, 0, 0, 0, ...wide]
    : length < 126
      ? [length]
      : [126, ...wide]
  const payload = Buffer.from(text, 'latin1')
  const body = isMasked
    ? [...KEY, ...payload.map((byte, at) => byte ^ (KEY[at % 4] ?? 0))]
    : payload
  return Buffer.from([first, short | (isMasked ? 0x80 : 0), ...more, ...body])
}

/** The parser of ws behind a reader. `story` has binary payloads as they are, and all else in brackets. */
function reading() {
  const ws = new Receiver({ isServer: true, maxPayload: MOST })
  const seen = { story: '', direct: [] as string[] }
  ws.on('message', (data: Buffer, isBinary: boolean) => {
    seen.story += isBinary ? data.toString('latin1') : `[text ${data.toString()}]`
  })
  ws.on('ping', (data: Buffer) => (seen.story += `[ping ${data.toString()}]`))
  ws.on('error', () => {})
  const reader = new FrameReader({
    get directBytes() {
      return ws.errored ? -1 : MOST
    },
    receivePayloads: (payloads) => {
      seen.direct.push(payloads.toString('latin1'))
      seen.story += payloads.toString('latin1')
    },
    receiveFrames: (frames) => void ws.write(frames),
  })
  return { ws, reader, seen }
}

describe('A reader of frames', () => {
  test('joins whole binary messages, and keeps their place among other frames', () => {
    const { reader, seen } = reading()
    const long = 'x'.repeat(MOST)
    reader.read(
      Buffer.concat([
        frame(0x82, 'a\xff'),
        frame(0x82, long),
        frame(0x89, 'p'),
        frame(0x82, 'bcdef'),
      ]),
    )
    expect(seen).toEqual({ story: `a\xff${long}[ping p]bcdef`, direct: [`a\xff${long}`, 'bcdef'] })
  })

  test('yields the messages and errors of ws alone, for any frames and any cuts', async () => {
    const seldom = fc.nat(15).map((number) => number === 7)
    const frames = fc.array(
      fc
        .tuple(
          fc.constantFrom(0x82, 0x82, 0x82, 0x82, 0x82, 0x81, 0x02, 0x00, 0x80, 0x89, 0xc2),
          fc.oneof(
            fc.string(),
            fc.constantFrom(125, 126, MOST, MOST + 1).map((length) => 'y'.repeat(length)),
          ),
          seldom,
          seldom,
        )
        .map(([first, text, isBare, isLong]) => frame(first, text, !isBare, isLong)),
    )
    const cuts = fc.array(fc.oneof(fc.nat(6), fc.nat(400)), { maxLength: 30 })
    await fc.assert(
      fc.property(frames, cuts, (sent, lengths) => {
        const [ours, alone] = [reading(), reading()]
        alone.ws.write(Buffer.concat(sent))
        let rest = Buffer.concat(sent)
        for (const length of [...lengths, rest.length]) {
          const lent = rest.subarray(0, length)
          ours.reader.read(lent)
          lent.fill(0)
          rest = rest.subarray(length)
        }
        expect([ours.seen.story, ours.ws.errored?.message]).toEqual([
          alone.seen.story,
          alone.ws.errored?.message,
        ])
      }),
      { numRuns: 3_000 },
    )
  })
})
