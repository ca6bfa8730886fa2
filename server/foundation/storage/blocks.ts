/**
 * Checksummed blocks of numbers and byte strings, for a file that is too large to hold in memory. A block is its length, the CRC-32 of
 * all content up to its end, and its content. An empty block ends the file. Integers and doubles are little-endian.
 */

import type { FileHandle } from 'node:fs/promises'
import { crc32 } from 'node:zlib'

const HEADER_BYTES = 8
const BLOCK_BYTES = 1_048_576

/** Builds the blocks of one file in a single buffer. */
export class BlockWriter {
  #buffer = Buffer.allocUnsafe(2 * BLOCK_BYTES)
  #at = HEADER_BYTES
  #checksum = 0

  get isFull(): boolean {
    return this.#at >= BLOCK_BYTES
  }

  number(value: number): void {
    this.#reserve(8)
    this.#at = this.#buffer.writeDoubleLE(value, this.#at)
  }

  text(byteString: string): void {
    this.#reserve(4 + byteString.length)
    this.#at = this.#buffer.writeUInt32LE(byteString.length, this.#at)
    this.#at += this.#buffer.write(byteString, this.#at, 'latin1')
  }

  list<Item>(items: readonly Item[], write: (item: Item) => void): void {
    this.number(items.length)
    for (const item of items) write(item)
  }

  /** Ends a block. The result is valid until the next call of any method. */
  take(): Buffer {
    const block = this.#buffer.subarray(0, this.#at)
    const content = block.subarray(HEADER_BYTES)
    this.#checksum = crc32(content, this.#checksum)
    block.writeUInt32LE(content.length, 0)
    block.writeUInt32LE(this.#checksum, 4)
    this.#at = HEADER_BYTES
    return block
  }

  #reserve(bytes: number): void {
    const needed = this.#at + bytes
    if (needed > this.#buffer.length) this.#buffer = Buffer.concat([this.#buffer], 2 * needed)
  }
}

/** Reads the content of one block. Its methods throw at the end. */
export class BlockReader {
  readonly #content: Buffer
  #at = 0

  constructor(content: Buffer) {
    this.#content = content
  }

  get isDone(): boolean {
    return this.#at === this.#content.length
  }

  number(): number {
    return this.#content.readDoubleLE(this.#advance(8))
  }

  text(): string {
    const start = this.#advance(this.#content.readUInt32LE(this.#advance(4)))
    return this.#content.toString('latin1', start, this.#at)
  }

  list<Item>(read: () => Item): Item[] {
    const items: Item[] = []
    for (let left = this.number(); left > 0; left--) items.push(read())
    return items
  }

  #advance(bytes: number): number {
    const start = this.#at
    this.#at += bytes
    if (this.#at > this.#content.length) throw damaged('a record is incomplete')
    return start
  }
}

/** Yields the verified blocks from an offset. Each is valid until the next. @throws If the file is damaged. */
export async function* readBlocks(file: FileHandle, start: number): AsyncGenerator<BlockReader> {
  const { size } = await file.stat()
  let buffer = Buffer.allocUnsafe(2 * BLOCK_BYTES)
  let offset = start
  const read = async (bytes: number): Promise<Buffer> => {
    if (offset + bytes > size) throw damaged('it is truncated')
    if (bytes > buffer.length) buffer = Buffer.allocUnsafe(bytes)
    for (let at = 0; at < bytes;) {
      const { bytesRead } = await file.read(buffer, at, bytes - at, offset + at)
      if (bytesRead === 0) throw damaged('it is truncated')
      at += bytesRead
    }
    offset += bytes
    return buffer.subarray(0, bytes)
  }
  for (let checksum = 0; ;) {
    const header = await read(HEADER_BYTES)
    const expected = header.readUInt32LE(4)
    const content = await read(header.readUInt32LE(0))
    checksum = crc32(content, checksum)
    if (checksum !== expected) throw damaged(`checksum mismatch before byte ${offset}`)
    if (content.length === 0) break
    yield new BlockReader(content)
  }
  if (offset < size) throw damaged('it has bytes after its end')
}

/** The error for a file whose content is invalid. */
export function damaged(detail: string): Error {
  return new Error(`the file is damaged: ${detail}`)
}
