import { FRESH_ARENAS, type Arenas } from './arenas.ts'
import { DeflateCache, MIN_DEFLATE_BYTES } from './deflate-cache.ts'
import {
  frameHeader,
  frameHeaderLength,
  JOINED_BYTES,
  MAX_FRAME_HEADER_BYTES,
  writeFrameHeader,
} from './frame.ts'
import type { MessageKind } from '../resp/push.ts'

/** An output, as the segments that it has shares of know it. */
export interface ShareHolder {
  readonly client: object
  attach(segment: Segment, start: number): void
}

/** The payload of a message, before it has a buffer of its own. */
export interface Payload {
  /** Bytes. */
  readonly length: number
  /** Copies it to `target`, from `at` on. */
  copy(target: Buffer, at: number): void
  /** Its bytes, which are never changed afterwards. */
  kept(): Buffer
}

/** A payload that is a buffer, which is never changed any more. */
export function payloadOf(bytes: Buffer): Payload {
  return {
    length: bytes.length,
    copy: (target, at) => {
      bytes.copy(target, at)
    },
    kept: () => bytes,
  }
}

/** Small payloads pass through here, which saves allocating a buffer for each. */
const SCRATCH = Buffer.allocUnsafeSlow(16_384)

/** A copy of a payload as a byte string. */
export function byteStringOf(payload: Payload): string {
  if (payload.length > SCRATCH.length) return payload.kept().toString('latin1')
  payload.copy(SCRATCH, 0)
  return SCRATCH.toString('latin1', 0, payload.length)
}

/** Reports whether a queued message is dropped; names are byte strings. */
export type DropTest = (kind: MessageKind, name: string, channel: string) => boolean

/** Whole frames `[start, end)` of a segment. */
interface Run {
  readonly start: number
  readonly end: number
}

const CR = 0x0d
const LF = 0x0a
const DOLLAR = 0x24

/** Small messages are compressed in batches of about this size. A write that holds only some of a batch sends them uncompressed. */
const BATCH_BYTES = 8_192

const NOTHING = Buffer.alloc(0)

/** Shared by all segments that hold one piece; never added to. */
const NO_PIECES: Buffer[] = []
const NO_ENDS: number[] = []

/** `$`, 16 digits, CRLF, and the CRLF after the payload. */
const BULK_OVERHEAD_BYTES = 24

/** Buffers to be written at once. The bytes are shared, so they are never to be changed. */
export interface Write {
  readonly buffers: readonly Buffer[]
  /** Bytes of RESP, WebSocket headers not counted. */
  readonly length: number
  /** Segments that own the buffers, which must learn if the bytes are not taken at once. */
  readonly from: readonly Pinnable[]
}

/** Memory that a write under way still needs. */
export interface Pinnable {
  pin(): void
}

/**
 * A run of whole frames that can be written as it stands.
 *
 * A class, since a literal with a getter would get a hidden class of its own each time, which the garbage collector keeps
 * for long, and with it the segment.
 */
export class Slice {
  /** End of the run in its segment. */
  readonly end: number
  /** Bytes of RESP. */
  readonly length: number
  /** The run as one WebSocket message for clients with permessage-deflate, once the first has been sent it. */
  compressed: Write | undefined
  /** The run's buffers, or the arena that starts with room for a header and then holds the whole run. */
  readonly #bytes: readonly Buffer[] | Buffer
  readonly #from: readonly Pinnable[]
  #plain: Write | undefined
  #framed: Write | undefined

  constructor(end: number, length: number, bytes: readonly Buffer[] | Buffer, owner: Pinnable) {
    this.end = end
    this.length = length
    this.#bytes = bytes
    this.#from = [owner]
  }

  /** The run as it is. */
  get plain(): Write {
    const bytes = this.#bytes
    const start = MAX_FRAME_HEADER_BYTES
    return (this.#plain ??= this.#write(
      bytes instanceof Uint8Array ? [bytes.subarray(start, start + this.length)] : bytes,
    ))
  }

  /** The run as one WebSocket message. */
  get framed(): Write {
    const bytes = this.#bytes
    return (this.#framed ??= this.#write(
      bytes instanceof Uint8Array
        ? frameInPlace(bytes, this.length)
        : frameApart(bytes, this.length),
    ))
  }

  #write(buffers: readonly Buffer[]): Write {
    return { buffers, length: this.length, from: this.#from }
  }
}

/**
 * Pushes of one channel (or pattern) in one encoding, in the order in which they come, until all subscribers have been
 * written.
 *
 * All subscribers that receive the same run of messages share it: each holds a position and no bytes. Small payloads
 * are copied in, so that a run is one buffer; large ones stay references to the publisher's bytes.
 */
export class Segment {
  readonly kind: MessageKind
  /** The channel, or for `pmessage` the pattern, as a byte string. */
  readonly name: string
  /** Outputs whose share was closed, or was sent whole: to be attached again at the next message. */
  detached: ShareHolder[] | undefined
  /** Nothing will be appended any more, so no output has to be attached again. */
  sealed = false
  /** Places in output queues that lie in it. */
  #users = 0
  #pinned = false
  readonly #arenas: Arenas
  /** Arenas that it was given before the one in use. */
  #spentArenas: Buffer[] | undefined
  #length = 0
  #frameEnds = NO_ENDS
  /** Of frames that do not tell: the channel of each. */
  #channels: string[] | undefined
  /** Finished pieces and where each ends; the arena in use is not among them. */
  #pieces = NO_PIECES
  #pieceEnds = NO_ENDS
  #arena: Buffer = NOTHING
  #arenaStart = 0
  #headroom = MAX_FRAME_HEADER_BYTES
  #slice: Slice | undefined
  #sliceStart = -1
  #deflateCache: DeflateCache | undefined
  /** Number of frames that the cache covers. */
  #cachedFrames = 0

  constructor(kind: MessageKind = 'message', name = '', arenas = FRESH_ARENAS) {
    this.kind = kind
    this.name = name
    this.#arenas = arenas
  }

  /** Counts one more place of an output queue in it. */
  retain(): void {
    this.#users++
  }

  /** Counts one place less. */
  release(): void {
    // A slice that outlived its writes would be promoted to the old generation, along with all that it references.
    if (--this.#users === 0) this.#slice = undefined
  }

  /** Reports whether an output still has to be sent some of it. */
  get isQueued(): boolean {
    return this.#users > 0
  }

  /** A socket has not taken its bytes at once: its memory is never used again. */
  pin(): void {
    this.#pinned = true
  }

  /** Gives its memory back to the pool if nothing can ask for its bytes any more. @returns True if it did. */
  recycle(): boolean {
    if (!this.sealed || this.#users > 0 || this.#pinned) return false
    // A late read has to fail instead of returning bytes that others write here.
    this.#pinned = true
    this.#slice = undefined
    if (this.#arena !== NOTHING) this.#arenas.give(this.#arena)
    this.#arena = NOTHING
    if (this.#spentArenas) for (const arena of this.#spentArenas) this.#arenas.give(arena)
    return true
  }

  /** Notes that an output has no open share any more. */
  detach(output: ShareHolder): void {
    if (this.sealed) return
    if (this.detached) this.detached.push(output)
    else this.detached = [output]
  }

  /** Bytes of all frames. */
  get length(): number {
    return this.#length
  }

  /**
   * Appends one push frame.
   *
   * @param prefix The frame up to its last constant byte (header, kind, names).
   * @param channel A bulk string between prefix and payload, for pattern messages; a byte string.
   * @param shareBytes A payload of at least so many bytes is referenced, not copied.
   */
  append(prefix: Buffer, channel: string | undefined, payload: Payload, shareBytes: number): void {
    const shared = payload.length >= shareBytes && payload.length > 0
    let room = prefix.length + BULK_OVERHEAD_BYTES
    if (channel !== undefined) room += channel.length + BULK_OVERHEAD_BYTES
    if (!shared) room += payload.length
    this.#reserve(room)
    this.#arena.set(prefix, this.#used())
    this.#length += prefix.length
    if (channel !== undefined) {
      this.#bulkHeader(channel.length)
      this.#arena.write(channel, this.#used(), 'latin1')
      this.#length += channel.length
      this.#lineEnd()
    }
    this.#bulkHeader(payload.length)
    if (shared) {
      this.#closeArena()
      this.#length += payload.length
      this.#pieces.push(payload.kept())
      this.#pieceEnds.push(this.#length)
      this.#openArena(BULK_OVERHEAD_BYTES)
    } else {
      payload.copy(this.#arena, this.#used())
      this.#length += payload.length
    }
    this.#lineEnd()
    this.#endFrame()
  }

  /**
   * Appends one frame that is encoded already, and never changed afterwards.
   *
   * @param frame Bytes, or a byte string.
   * @param channel A byte string, for a segment that mixes channels: it cannot be read from the frame.
   * @param shareBytes A frame of at least so many bytes is referenced, not copied.
   */
  appendWhole(frame: Buffer | string, channel: string | undefined, shareBytes: number): void {
    if (channel !== undefined) (this.#channels ??= []).push(channel)
    if (frame.length >= shareBytes) {
      this.#reserve(0)
      this.#closeArena()
      this.#length += frame.length
      this.#pieces.push(typeof frame === 'string' ? Buffer.from(frame, 'latin1') : frame)
      this.#pieceEnds.push(this.#length)
      this.#openArena(BULK_OVERHEAD_BYTES)
    } else {
      this.#reserve(frame.length)
      if (typeof frame === 'string') this.#arena.write(frame, this.#used(), 'latin1')
      else frame.copy(this.#arena, this.#used())
      this.#length += frame.length
    }
    this.#endFrame()
  }

  /**
   * The run of whole frames from `start` to at most `end`, of at most `most` bytes; a single frame that is larger
   * comes alone.
   */
  slice(start: number, end: number, most: number): Slice {
    const stop = end - start <= most ? end : this.#lastFrameEnd(start, most)
    const known = this.#slice
    if (known && this.#sliceStart === start && known.end === stop) return known
    const slice = this.#cut(start, stop)
    this.#slice = slice
    this.#sliceStart = start
    return slice
  }

  /**
   * Returns the runs of `[start, end)` that are left without the messages that `drops` names; neighbours are one run.
   *
   * The channel of a pattern's message is read from its frame, so that it need not be kept for each message.
   */
  without(start: number, end: number, drops: DropTest): readonly Run[] {
    const isPattern = this.kind === 'pmessage'
    if (!isPattern && this.#channels === undefined) {
      return drops(this.kind, this.name, this.name) ? [] : [{ start, end }]
    }
    const runs: { start: number; end: number }[] = []
    let from = start
    for (const [at, to] of this.#frameEnds.entries()) {
      if (to <= start) continue
      if (to > end) break
      const channel = this.#channelAt(at, from, to)
      if (!drops(this.kind, isPattern ? this.name : channel, channel)) {
        const last = runs.at(-1)
        if (last?.end === from) last.end = to
        else runs.push({ start: from, end: to })
      }
      from = to
    }
    return runs
  }

  /** The compressible parts of all frames so far: each large message alone, and batches of consecutive small ones of one channel. */
  deflateCache(): DeflateCache {
    const cache = (this.#deflateCache ??= new DeflateCache((from, to) => this.#buffersOf(from, to)))
    const ends = this.#frameEnds
    let start = this.#cachedFrames === 0 ? 0 : (ends[this.#cachedFrames - 1] as number)
    let batchStart = start
    let batchChannel: string | undefined
    for (let at = this.#cachedFrames; at < ends.length; at++) {
      const end = ends[at] as number
      const channel = end - start < MIN_DEFLATE_BYTES ? this.#channelAt(at, start, end) : undefined
      if (channel === undefined || channel !== batchChannel || start - batchStart >= BATCH_BYTES) {
        cache.allow(batchStart, start)
        batchStart = start
        batchChannel = channel
      }
      start = end
    }
    cache.allow(batchStart, start)
    this.#cachedFrames = ends.length
    return cache
  }

  #channelAt(index: number, start: number, end: number): string {
    return (
      this.#channels?.[index] ??
      (this.kind === 'pmessage' ? this.#channelOf(start, end) : this.name)
    )
  }

  /** The channel in the pattern message `[start, end)`: the third bulk string of its frame. */
  #channelOf(start: number, end: number): string {
    const [buffer = NOTHING] = this.#buffersOf(start, end)
    let at = buffer.indexOf(LF) + 1
    for (let bulk = 0; ; bulk++) {
      const lineEnd = buffer.indexOf(LF, at)
      const bytes = Number(buffer.toString('latin1', at + 1, lineEnd - 1))
      // The beginning of a frame, its names included, lies in one piece.
      if (bulk === 2) return buffer.toString('latin1', lineEnd + 1, lineEnd + 1 + bytes)
      at = lineEnd + 1 + bytes + 2
    }
  }

  #cut(start: number, end: number): Slice {
    // The header goes in front of the segment's first byte, once: another run may be on its way with it.
    const inFront = start === 0 && this.#pieces === NO_PIECES && this.#sliceStart < 0
    return new Slice(end, end - start, inFront ? this.#arena : this.#buffersOf(start, end), this)
  }

  #endFrame(): void {
    // Most segments hold one message, and `push` on an empty array reserves 17 slots.
    if (this.#frameEnds === NO_ENDS) this.#frameEnds = [this.#length]
    else this.#frameEnds.push(this.#length)
  }

  #buffersOf(start: number, end: number): Buffer[] {
    const buffers: Buffer[] = []
    let pieceStart = 0
    for (let i = 0; i < this.#pieces.length; i++) {
      const pieceEnd = this.#pieceEnds[i] as number
      if (pieceEnd > start && pieceStart < end) {
        const piece = this.#pieces[i] as Buffer
        buffers.push(
          piece.subarray(Math.max(start - pieceStart, 0), Math.min(end, pieceEnd) - pieceStart),
        )
      }
      pieceStart = pieceEnd
    }
    if (end > this.#arenaStart) {
      const from = Math.max(start, this.#arenaStart) - this.#arenaStart + this.#headroom
      buffers.push(this.#arena.subarray(from, end - this.#arenaStart + this.#headroom))
    }
    return buffers
  }

  #lastFrameEnd(start: number, most: number): number {
    const ends = this.#frameEnds
    let low = 0
    let high = ends.length - 1
    while (low < high) {
      const middle = (low + high + 1) >> 1
      if ((ends[middle] as number) - start <= most) low = middle
      else high = middle - 1
    }
    if ((ends[low] as number) <= start) low++
    return ends[low] as number
  }

  #used(): number {
    return this.#length - this.#arenaStart + this.#headroom
  }

  #reserve(bytes: number): void {
    const used = this.#used()
    if (used + bytes <= this.#arena.length) return
    const grown = this.#take(used + bytes)
    if (used > this.#headroom) this.#arena.copy(grown, this.#headroom, this.#headroom, used)
    this.#arena = grown
  }

  #closeArena(): void {
    if (this.#pieces === NO_PIECES) {
      this.#pieces = []
      this.#pieceEnds = []
    }
    this.#pieces.push(this.#arena.subarray(this.#headroom, this.#used()))
    this.#pieceEnds.push(this.#length)
  }

  #openArena(bytes: number): void {
    this.#arenaStart = this.#length
    this.#headroom = 0
    this.#arena = this.#take(bytes)
  }

  #take(bytes: number): Buffer {
    if (this.#arena !== NOTHING) (this.#spentArenas ??= []).push(this.#arena)
    return this.#arenas.take(bytes)
  }

  #bulkHeader(length: number): void {
    const arena = this.#arena
    let at = this.#used()
    arena[at++] = DOLLAR
    const digits = String(length)
    for (let i = 0; i < digits.length; i++) arena[at++] = digits.charCodeAt(i)
    this.#length += digits.length + 1
    this.#lineEnd()
  }

  #lineEnd(): void {
    const at = this.#used()
    this.#arena[at] = CR
    this.#arena[at + 1] = LF
    this.#length += 2
  }
}

/** Writes the header into the room in front of an arena's first byte. */
function frameInPlace(arena: Buffer, length: number): readonly Buffer[] {
  const from = MAX_FRAME_HEADER_BYTES - frameHeaderLength(length)
  writeFrameHeader(arena, from, length)
  return [arena.subarray(from, MAX_FRAME_HEADER_BYTES + length)]
}

/** The header and the bytes after it: in one buffer, which all that are sent the run share, unless a payload is a reference. */
function frameApart(buffers: readonly Buffer[], length: number): readonly Buffer[] {
  const framed = [frameHeader(length), ...buffers]
  return buffers.length === 1 && length <= JOINED_BYTES ? [Buffer.concat(framed)] : framed
}
