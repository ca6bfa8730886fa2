import { formatPosition, parsePosition } from '../../../shared/protocol/position.ts'
import type { Position } from '../../../shared/protocol/position.ts'
import { ConnectionError, isTemporary, ReplyError } from '../errors.ts'
import type { RecordedMessage } from '../types.ts'
import { isAfter, justBefore } from './cursor.ts'
import type { Cursor } from './cursor.ts'
import { countAfter, entriesOf, readPage } from './history.ts'
import type { Call } from './history.ts'
import { textOf } from './pushes.ts'

/** A message or a gap, with the position to resume from after it; with neither, the channel is merely complete up to there. */
export type Step = readonly [position: Position, content?: RecordedMessage | 'gap' | undefined]

/** What a feed has been pushed so far. */
export interface Seen {
  /** The newest position. */
  readonly position?: Position | undefined
  /** The server has finished its replay, so the newest position is "now". */
  readonly isCurrent?: boolean
  /** It has seen every message after this position. `newest` is the last of those. */
  readonly since?: Position | undefined
  readonly newest?: Position | undefined
}

/** A part of a reader's past, oldest first. */
export interface Part {
  readonly steps: readonly Step[]
  /** Whatever follows is pushed to the feed after the read began. */
  readonly isLast: boolean
}

/** Reads from the history what a feed cannot give a reader, because it was pushed too early or never. */
export class Past {
  readonly #call: Call
  readonly #channel: Uint8Array
  #pageCount = countAfter([])

  constructor(call: Call, channel: Uint8Array) {
    this.#call = call
    this.#channel = channel
  }

  /**
   * Reads the next part after a cursor. A past that is incomplete, or cannot be read, is a gap.
   *
   * @throws {RespcastError} A `ConnectionError`, or a temporary error.
   */
  async read(cursor: Cursor, seen: Seen): Promise<Part> {
    const { position, isLatest } = cursor
    try {
      if (!position) return await this.#readLast(cursor, seen)
      if (isCovered(position, seen) && !isAfter(seen.newest, position))
        return last([seen.position ?? position])
      const newest = isLatest ? await this.#readNewest(position, seen) : undefined
      return newest ?? (await this.#readAfter(position, seen))
    } catch (error) {
      rethrowIfPassing(error)
      const head = await this.#head().catch(rethrowIfPassing)
      return last([head ?? seen.position ?? position ?? { epoch: 0, number: 0 }, 'gap'])
    }
  }

  /** The kept messages that a cursor without a position starts with. */
  async #readLast({ last: count, isLatest }: Cursor, seen: Seen): Promise<Part> {
    const head = (seen.isCurrent && seen.position) || (await this.#head())
    const wanted = isLatest ? Math.min(count, 1) : count
    const messages: RecordedMessage[] = []
    for (let end = formatPosition(head); messages.length < wanted;) {
      const size = Math.min(wanted - messages.length, this.#pageCount)
      const page = await readPage(this.#call, this.#channel, end, size, ['STRICT'])
      const oldest = page.at(-1)
      if (!oldest) break
      messages.push(...page)
      this.#pageCount = countAfter(page)
      end = `(${oldest.position}`
    }
    const steps = messages.reverse().map((message) => stepOf(message, head))
    return { steps: [...steps, [head]], isLast: true }
  }

  /** As the server does for `LATEST`. @returns Undefined if no newer message is kept, which does not show that there was none. */
  async #readNewest(position: Position, seen: Seen): Promise<Part | undefined> {
    const head = await this.#head()
    const [newest] = await readPage(this.#call, this.#channel, formatPosition(head), 1, ['STRICT'])
    const step = newest && stepOf(newest, head)
    if (isKnown(position, head)) {
      if (!step || !isAfter(step[0], position)) return undefined
      return { steps: [step], isLast: !isAfter(seen.position, step[0]) }
    }
    const isOld = position.epoch < head.epoch && !isAfter(newest && positionOf(newest), position)
    if (!step || isOld) return last([head, 'gap'])
    return last([justBefore(step[0]), 'gap'], step, [head])
  }

  async #readAfter(position: Position, seen: Seen): Promise<Part> {
    const range = ['XRANGE', this.#channel, `(${formatPosition(position)}`, '+']
    const command = [...range, 'COUNT', `${this.#pageCount}`, 'WITHTIME', 'STRICT']
    const messages = entriesOf(this.#channel, await this.#call(command))
    this.#pageCount = countAfter(messages)
    const steps = messages.map((message) => stepOf(message, position))
    const [reached] = steps.at(-1) ?? []
    if (!reached) return last([seen.position ?? position])
    return { steps, isLast: seen.position !== undefined && !isAfter(seen.position, reached) }
  }

  async #head(): Promise<Position> {
    return parsePosition(textOf(await this.#call(['XPOSITION']))) as Position
  }
}

function last(...steps: Step[]): Part {
  return { steps, isLast: true }
}

function rethrowIfPassing(error: unknown): undefined {
  if (error instanceof ConnectionError || (error instanceof ReplyError && isTemporary(error)))
    throw error
}

/** Reports whether a feed has seen every message from a position up to its own. */
function isCovered(position: Position, { since, position: newest }: Seen): boolean {
  return since !== undefined && !isAfter(since, position) && !isAfter(position, newest)
}

function isKnown(position: Position, head: Position): boolean {
  return position.epoch === head.epoch && position.number <= head.number
}

function positionOf(message: RecordedMessage): Position {
  return parsePosition(message.position) as Position
}

/** Numbers continue across epochs, and only a position of the current epoch resumes without a gap. */
function stepOf(message: RecordedMessage, { epoch }: Position): Step {
  return [{ epoch, number: positionOf(message).number }, message]
}
