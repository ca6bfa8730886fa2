/** First byte of a frame that is a whole binary message: FIN, no extension, opcode 2 (RFC 6455 section 5.2). */
const WHOLE_BINARY = 0x82
const FIN = 0x80
const CONTROL = 0x08
const MASKED = 0x80

/** Values of the 7-bit length that announce a length of 16 and of 64 bits. */
const LENGTH_16 = 126
const LENGTH_64 = 127

const KEY_BYTES = 4
const LONGEST_HEADER_BYTES = 14

/** Takes what a {@link FrameReader} has sorted, in the order of the wire. */
export interface FrameReceiver {
  /** Largest payload that may bypass ws now, in bytes; -1: none may. */
  readonly directBytes: number
  /** Takes the joined payloads of binary messages. They are overwritten as soon as it returns. */
  receivePayloads(payloads: Buffer): void
  /** Takes all other bytes as they were on the wire, to keep. */
  receiveFrames(frames: Buffer): void
}

/**
 * Takes the common frames out of the input of a WebSocket: binary messages of one frame that lie whole in one read. They are unmasked
 * in place and joined, so that a pipeline is parsed and answered as one over TCP is. Everything else is left to ws, which alone
 * judges the protocol: control frames, text, fragments, frames that are cut, and all that is invalid.
 */
export class FrameReader {
  readonly #receiver: FrameReceiver
  /** The beginning of a header that was cut. */
  #header: Buffer | undefined
  /** Bytes that are missing of the frame that ws is reading. */
  #missing = 0
  /** A fragmented message is under way, within which no other may begin. */
  #isFragmented = false

  constructor(receiver: FrameReceiver) {
    this.#receiver = receiver
  }

  /** Takes bytes of the peer, cut anywhere. It changes them, and keeps none. */
  read(chunk: Buffer): void {
    let at = 0
    while (at < chunk.length) {
      const most = this.#receiver.directBytes
      at = this.#isDirect(chunk, at, most)
        ? this.#join(chunk, at, most)
        : this.#pass(chunk, at, most)
    }
  }

  #isDirect(chunk: Buffer, at: number, most: number): boolean {
    if (this.#missing > 0 || this.#header !== undefined || this.#isFragmented) return false
    const start = at + headerBytes(chunk, at)
    if (start > chunk.length || chunk[at] !== WHOLE_BINARY) return false
    const length = payloadBytes(chunk, at)
    return (chunk[at + 1] as number) >= MASKED && length <= most && start + length <= chunk.length
  }

  /** Hands over the payloads of a run of direct frames. @returns The end of the run. */
  #join(chunk: Buffer, from: number, most: number): number {
    const view = viewOf(chunk)
    const { byteOffset } = chunk
    let at = from
    let to = from
    do {
      const start = at + headerBytes(chunk, at)
      const length = payloadBytes(chunk, at)
      unmask(view, byteOffset + start, byteOffset + to, length)
      at = start + length
      to += length
    } while (this.#isDirect(chunk, at, most))
    this.#receiver.receivePayloads(chunk.subarray(from, to))
    return at
  }

  /** Hands over everything up to the next direct frame. @returns Its end. */
  #pass(chunk: Buffer, from: number, most: number): number {
    let at = from
    do {
      if (this.#missing === 0 && !this.#readHeader(chunk, at)) {
        at = chunk.length
        break
      }
      const taken = Math.min(this.#missing, chunk.length - at)
      this.#missing -= taken
      at += taken
    } while (at < chunk.length && !this.#isDirect(chunk, at, most))
    this.#receiver.receiveFrames(Buffer.from(chunk.subarray(from, at)))
    return at
  }

  /** Notes how much of a frame is missing from `at` on. @returns False if the chunk ends within its header. */
  #readHeader(chunk: Buffer, at: number): boolean {
    const before = this.#header
    const bytes = before
      ? Buffer.concat([before, chunk.subarray(at, at + LONGEST_HEADER_BYTES)])
      : chunk
    const start = before ? 0 : at
    const length = headerBytes(bytes, start)
    if (start + length > bytes.length) {
      this.#header = Buffer.from(bytes.subarray(start))
      return false
    }
    const first = bytes[start] as number
    if ((first & CONTROL) === 0) this.#isFragmented = (first & FIN) === 0
    this.#header = undefined
    this.#missing = length + payloadBytes(bytes, start) - (before?.length ?? 0)
    return true
  }
}

/** Length of the header at `at`; 2 while its second byte is missing. */
function headerBytes(bytes: Buffer, at: number): number {
  if (at + 2 > bytes.length) return 2
  const second = bytes[at + 1] as number
  const length = second & ~MASKED
  return (
    (length < LENGTH_16 ? 2 : length === LENGTH_16 ? 4 : 10) + (second >= MASKED ? KEY_BYTES : 0)
  )
}

/** Length of the payload that the whole header at `at` announces. */
function payloadBytes(bytes: Buffer, at: number): number {
  const length = (bytes[at + 1] as number) & ~MASKED
  if (length === LENGTH_64) return Number(bytes.readBigUInt64BE(at + 2))
  return length === LENGTH_16 ? bytes.readUInt16BE(at + 2) : length
}

/** Of the memory that was read last: all sockets of a listener read into the same. */
let lastMemory: ArrayBufferLike = new ArrayBuffer(0)
let lastView: DataView = new DataView(lastMemory)

function viewOf({ buffer }: Buffer): DataView {
  if (lastMemory !== buffer) lastView = new DataView((lastMemory = buffer))
  return lastView
}

/** Unmasks the payload at `from`, whose key precedes it, and moves it forward to `to` (RFC 6455 section 5.3). */
function unmask(view: DataView, from: number, to: number, length: number): void {
  let key = view.getInt32(from - KEY_BYTES, true)
  let done = 0
  for (; done + KEY_BYTES <= length; done += KEY_BYTES) {
    view.setInt32(to + done, view.getInt32(from + done, true) ^ key, true)
  }
  for (; done < length; done++, key >>= 8)
    view.setUint8(to + done, view.getUint8(from + done) ^ key)
}
