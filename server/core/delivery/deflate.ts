/** The wire format of permessage-deflate (RFC 7692): one WebSocket message, spliced from parts that were compressed independently. */
import { constants, deflateRawSync } from 'node:zlib'
import { frameHeader, JOINED_BYTES } from './frame.ts'

/** The same for all clients, so that they can share compressed bytes. */
export const WINDOW_BITS = 10

/** A sync flush ends on a byte boundary without a final block, so any other block may follow. */
const OPTIONS = { windowBits: WINDOW_BITS, memLevel: 5, finishFlush: constants.Z_SYNC_FLUSH }

const RSV1 = 0x40

/** RFC 1951 section 3.2.4. */
const STORED_HEADER_BYTES = 5
const MAX_STORED_BYTES = 65_535

/** A message ends with an empty stored block, whose last four bytes the receiver adds (RFC 7692 section 7.2.1). */
const TRAILER_BYTES = 4
const EMPTY_BLOCK = storedHeader(0)

/** Compression must at least pay for the stored blocks around it. */
const MIN_SAVED_BYTES = 16

/** The compressed form of the bytes `[start, end)` of a message. */
export interface DeflatedPart {
  readonly start: number
  readonly end: number
  readonly deflated: Buffer
}

/** Compresses with a fresh context. @returns Undefined if the bytes are incompressible. */
export function deflate(buffers: readonly Buffer[]): Buffer | undefined {
  const input = buffers.length === 1 ? (buffers[0] as Buffer) : Buffer.concat(buffers)
  // The result retains its whole chunk, which is 16 kB by default.
  const chunkSize = Math.max(input.length >> 1, constants.Z_MIN_CHUNK)
  const deflated = deflateRawSync(input, { ...OPTIONS, chunkSize })
  return deflated.length + MIN_SAVED_BYTES <= input.length ? deflated : undefined
}

/**
 * Builds the compressed frame of a message. The bytes outside `parts` go into stored blocks, uncompressed.
 *
 * @param parts In order, and not overlapping.
 */
export function deflatedFrame(
  message: readonly Buffer[],
  parts: readonly DeflatedPart[],
): Buffer[] {
  const body: Buffer[] = []
  let index = 0
  let offset = 0
  function store(start: number, end: number): void {
    for (let at = start; at < end;) {
      let buffer = message[index] as Buffer
      while (offset + buffer.length <= at) {
        offset += buffer.length
        buffer = message[++index] as Buffer
      }
      const piece = buffer.subarray(at - offset, Math.min(end, at + MAX_STORED_BYTES) - offset)
      body.push(storedHeader(piece.length), piece)
      at += piece.length
    }
  }

  let done = 0
  for (const { start, end, deflated } of parts) {
    store(done, start)
    body.push(deflated)
    done = end
  }
  const length = lengthOf(message)
  store(done, length)
  const last = done < length ? EMPTY_BLOCK : (body.pop() ?? EMPTY_BLOCK)
  body.push(last.subarray(0, -TRAILER_BYTES))

  const bodyBytes = lengthOf(body)
  const header = frameHeader(bodyBytes)
  header[0] = (header[0] as number) | RSV1
  body.unshift(header)
  return bodyBytes <= JOINED_BYTES ? [Buffer.concat(body)] : body
}

function storedHeader(length: number): Buffer {
  const header = Buffer.allocUnsafe(STORED_HEADER_BYTES)
  header[0] = 0
  header.writeUInt16LE(length, 1)
  header.writeUInt16LE(length ^ 0xffff, 3)
  return header
}

function lengthOf(buffers: readonly Buffer[]): number {
  return buffers.reduce((sum, { length }) => sum + length, 0)
}
