import type { Payload } from '../../core/delivery/segment.ts'

/** An argument of a command: a byte string, or bytes that are not changed any more. */
export type Argument = string | Uint8Array

/** The bytes of a payload, within memory that is not changed any more. */
export interface SentPayload {
  readonly memory: Buffer
  readonly start: number
  readonly end: number
}

const SLAB_BYTES = 65_536
/** Larger payloads are not copied. */
const COPIED_BYTES = 16_384
/** Up to this length, a loop is cheaper than a call into the runtime. */
const LOOPED_BYTES = 32

const CR = 0x0d
const LF = 0x0a
const DOLLAR = 0x24
const STAR = 0x2a
const ZERO = 0x30
const LINE_END = Buffer.from('\r\n')

/** Encodes commands one after another into shared slabs, so that those of one event-loop iteration leave in one write. */
export class CommandBuffer {
  #slab: Buffer = Buffer.alloc(0)
  /** The part of the slab that has not been taken. */
  #from = 0
  #at = 0
  #chunks: Uint8Array[] = []

  add(args: readonly Argument[]): void {
    this.#header(STAR, args.length, 0)
    for (const arg of args) {
      if (typeof arg === 'string') this.#text(arg)
      else this.#bytes(arg)
    }
  }

  /** Adds a command of three arguments. @returns Its payload as it is sent, and the size of the command. */
  addPublish(
    command: string,
    channel: string,
    payload: Payload,
  ): SentPayload & { readonly bytes: number } {
    const { length } = payload
    const bytes = 4 + bulkBytes(command.length) + bulkBytes(channel.length) + bulkBytes(length)
    this.#header(STAR, 3, 0)
    this.#text(command)
    this.#text(channel)
    if (length > COPIED_BYTES) {
      const memory = payload.kept()
      this.#bytes(memory)
      return { memory, start: 0, end: length, bytes }
    }
    const start = this.#header(DOLLAR, length, length + 2)
    payload.copy(this.#slab, start)
    this.#endLine(start + length)
    return { memory: this.#slab, start, end: start + length, bytes }
  }

  /** Removes and returns everything that was added. */
  take(): Uint8Array[] {
    this.#closeChunk()
    const chunks = this.#chunks
    this.#chunks = []
    return chunks
  }

  #text(text: string): void {
    const { length } = text
    const start = this.#header(DOLLAR, length, length + 2)
    const slab = this.#slab
    if (length > LOOPED_BYTES) slab.write(text, start, 'latin1')
    else for (let i = 0; i < length; i++) slab[start + i] = text.charCodeAt(i)
    this.#endLine(start + length)
  }

  #bytes(bytes: Uint8Array): void {
    this.#header(DOLLAR, bytes.length, 0)
    this.#closeChunk()
    this.#chunks.push(bytes, LINE_END)
  }

  /** Writes a type and a length, and makes room for `more` bytes after them. @returns The start of that room. */
  #header(type: number, length: number, more: number): number {
    const count = digits(length)
    const needed = count + 3 + more
    if (this.#at + needed > this.#slab.length) {
      this.#closeChunk()
      this.#slab = Buffer.allocUnsafeSlow(Math.max(SLAB_BYTES, needed))
      this.#from = this.#at = 0
    }
    const slab = this.#slab
    const at = this.#at
    slab[at] = type
    for (let digit = at + count, rest = length; digit > at; digit--) {
      slab[digit] = ZERO + (rest % 10)
      rest = Math.trunc(rest / 10)
    }
    this.#endLine(at + count + 1)
    return this.#at
  }

  #endLine(at: number): void {
    this.#slab[at] = CR
    this.#slab[at + 1] = LF
    this.#at = at + 2
  }

  #closeChunk(): void {
    if (this.#at > this.#from) this.#chunks.push(this.#slab.subarray(this.#from, this.#at))
    this.#from = this.#at
  }
}

function bulkBytes(length: number): number {
  return digits(length) + length + 5
}

function digits(value: number): number {
  let count = 1
  for (let rest = value; rest >= 10; rest = Math.trunc(rest / 10)) count++
  return count
}
