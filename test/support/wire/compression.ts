/** Payloads of a known compressibility, and a reader of compressed frames. All strings are byte strings. */
import { createHash } from 'node:crypto'
import { constants, inflateRawSync } from 'node:zlib'
import { seededRandom } from '../model/random.ts'
import { serverFrames } from './raw-upgrade.ts'

/** Incompressible bytes. */
export function noise(length: number, seed = 0): string {
  return createHash('shake256', { outputLength: length })
    .update(`${seed}`)
    .digest()
    .toString('latin1')
}

/** A list of orders in JSON, cut to `length`. It compresses to between a third and a fifth. */
export function jsonText(length: number, seed = 0): string {
  const random = seededRandom(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  let text = '['
  while (text.length < length) {
    const order = {
      id: below(1e6),
      customer: `user-${below(1e4)}`,
      status: ['open', 'paid', 'shipped', 'returned'][below(4)],
      total: { amount: below(1e5) / 100, currency: 'EUR' },
      updatedAt: new Date(1.7e12 + below(1e8)),
    }
    text += `${JSON.stringify(order)},`
  }
  return text.slice(0, length)
}

interface WireMessage {
  readonly isCompressed: boolean
  /** Of the frame's payload. */
  readonly wireBytes: number
  readonly text: string
}

/** The binary messages that a server sent. Each is inflated with a fresh context. */
export function wireMessages(received: Buffer): WireMessage[] {
  return serverFrames(received)
    .filter(({ opcode }) => opcode === 2)
    .map(({ isCompressed, payload }) => ({
      isCompressed,
      wireBytes: payload.length,
      text: (isCompressed ? inflate(payload) : payload).toString('latin1'),
    }))
}

/** The RESP stream that a server sent. */
export function wireText(received: Buffer): string {
  return wireMessages(received)
    .map(({ text }) => text)
    .join('')
}

/** The trailer of RFC 7692, then an empty final block, so that zlib rejects a message that ends within a block. */
const ENDING = Buffer.from([0, 0, 0xff, 0xff, 3, 0])

function inflate(payload: Buffer): Buffer {
  // zlib enforces the window only for distances that reach beyond its current output chunk.
  const chunkSize = payload.length < 65_536 ? constants.Z_MIN_CHUNK : constants.Z_DEFAULT_CHUNK
  return inflateRawSync(Buffer.concat([payload, ENDING]), { windowBits: 10, chunkSize })
}
