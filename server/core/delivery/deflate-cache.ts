import { firstIndex } from '../../foundation/base/sorted-list.ts'
import type { ReplyWriter } from '../resp/reply-writer.ts'
import type { DeflateBudget } from './deflate-budget.ts'
import { deflate, type DeflatedPart } from './deflate.ts'

/** Fewer bytes are not worth a call to zlib. */
export const MIN_DEFLATE_BYTES = 1_024

/** The most that one call to zlib takes: about 2 ms. */
const MAX_PART_BYTES = 65_536

interface Part {
  readonly start: number
  readonly end: number
  isPending: boolean
  /** Stays undefined if the bytes are incompressible. */
  deflated: Buffer | undefined
}

/**
 * The compressible parts of a segment or reply. Each is compressed on first use, for all receivers.
 *
 * Parts never overlap, so the cache is no larger than its source, and it is freed with it.
 */
export class DeflateCache {
  readonly #read: (start: number, end: number) => readonly Buffer[]
  readonly #parts: Part[] = []

  constructor(read: (start: number, end: number) => readonly Buffer[]) {
    this.#read = read
  }

  /**
   * Allows the compression of a range that follows all earlier ones.
   *
   * It must belong to one channel. Otherwise its compressed size would reveal one channel's content to another's publishers (CRIME).
   */
  allow(from: number, to: number): void {
    for (let start = from; to - start >= MIN_DEFLATE_BYTES; start += MAX_PART_BYTES) {
      const end = Math.min(to, start + MAX_PART_BYTES)
      this.#parts.push({ start, end, isPending: true, deflated: undefined })
    }
  }

  /** Compresses the parts that lie wholly within `[start, end)`. @returns False if the budget ran out first. */
  fill(start: number, end: number, budget: DeflateBudget): boolean {
    for (const part of this.#within(start, end)) {
      if (!part.isPending) continue
      if (!budget.spend(part.end - part.start)) return false
      part.deflated = deflate(this.#read(part.start, part.end))
      part.isPending = false
    }
    return true
  }

  /**
   * Adds the compressed parts within `[start, end)` to `into`.
   *
   * @param at The offset of `start` in the WebSocket message.
   * @returns False if some are still pending.
   */
  collect(start: number, end: number, at: number, into: DeflatedPart[]): boolean {
    const shift = at - start
    let isComplete = true
    for (const part of this.#within(start, end)) {
      const { deflated } = part
      if (deflated) into.push({ start: part.start + shift, end: part.end + shift, deflated })
      else if (part.isPending) isComplete = false
    }
    return isComplete
  }

  #within(start: number, end: number): Part[] {
    const parts = this.#parts
    const first = firstIndex(parts.length, (at) => (parts[at] as Part).start >= start)
    const last = firstIndex(parts.length, (at) => (parts[at] as Part).end > end)
    return parts.slice(first, last)
  }
}

/** Queues hold replies as plain buffers, and few replies have a cache. */
const replyCaches = new WeakMap<Buffer, DeflateCache>()

/** Returns a view of the writer's reply, for which {@link cacheOfReply} finds the compressible parts. */
export function compressibleReply(writer: ReplyWriter): Buffer {
  const reply = writer.buffer.subarray(writer.start, writer.end)
  const cache = new DeflateCache((start, end) => [reply.subarray(start, end)])
  for (const { start, end } of writer.compressible ?? []) cache.allow(start, end)
  replyCaches.set(reply, cache)
  return reply
}

export function cacheOfReply(reply: Buffer): DeflateCache | undefined {
  return replyCaches.get(reply)
}
