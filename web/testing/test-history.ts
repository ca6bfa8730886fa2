import { byteString, utf8Bytes } from '../../shared/bytes.ts'
import { compileGlob, type Glob } from '../../shared/glob.ts'
import { comparePositions, parsePosition, type Position } from '../../shared/position.ts'
import type { Cursor } from '../client/subscription/cursor.ts'
import { checkNumbers, optionNames } from '../../shared/options.ts'

/** A history rule of a `TestServer`. */
export interface TestHistoryRule {
  /** Messages kept for each channel. Default 100. */
  readonly count?: number
  /** Messages of token sessions carry their user. Default false. */
  readonly sender?: boolean
}

/** A recorded message. */
export interface TestRecord {
  readonly position: Position
  readonly payload: Uint8Array
  readonly sender: string | undefined
  /** Milliseconds since 1970. */
  readonly time: number
}

/** The kept messages of a channel, oldest first, and the number of the newest one that was removed. */
interface Tail {
  readonly records: TestRecord[]
  floor: number
}

const EPOCH = 1

/** The history of a `TestServer`. Channels are byte strings. */
export class TestHistory {
  head: Position = { epoch: EPOCH, number: 0 }
  readonly #rules: readonly (readonly [Glob, TestHistoryRule])[]
  readonly #tails = new Map<string, Tail>()

  constructor(rules: Readonly<Record<string, TestHistoryRule>> = {}) {
    this.#rules = optionNames(rules).map((glob) => {
      const rule = rules[glob] as TestHistoryRule
      checkNumbers(rule, 'count')
      return [compileGlob(byteString(utf8Bytes(glob))), rule]
    })
  }

  ruleOf(channel: string): TestHistoryRule | undefined {
    return this.#rules.find(([glob]) => glob.matches(channel))?.[1]
  }

  /** Numbers and keeps a message. @returns Undefined if the channel has no rule. */
  record(channel: string, payload: Uint8Array, user: string | undefined): TestRecord | undefined {
    const rule = this.ruleOf(channel)
    if (!rule) return undefined
    this.head = { epoch: EPOCH, number: this.head.number + 1 }
    const record = {
      position: this.head,
      payload,
      sender: rule.sender ? user : undefined,
      time: Date.now(),
    }
    this.#tailOf(channel).records.push(record)
    this.trim(channel, rule.count ?? 100)
    return record
  }

  /** Removes all but the newest `count` messages. */
  trim(channel: string, count: number): void {
    const tail = this.#tailOf(channel)
    const removed = tail.records.splice(0, Math.max(0, tail.records.length - count))
    tail.floor = removed.at(-1)?.position.number ?? tail.floor
  }

  /** The start of a subscription: the position of its gap, if it has one, and the messages to replay. */
  replay(
    channel: string,
    { position, last, isLatest }: Cursor,
  ): { gap?: Position; records: TestRecord[] } {
    const { records, floor } = this.#tailOf(channel)
    const newest = (count: number): TestRecord[] =>
      records.slice(Math.max(0, records.length - count))
    if (!position) return { records: newest(isLatest ? Math.min(last, 1) : last) }
    const isKnown = position.epoch === EPOCH && position.number <= this.head.number
    const missed = records.filter((record) => !isKnown || record.position.number > position.number)
    const [value] = isLatest ? missed.slice(-1) : []
    if (value) {
      const gap = { epoch: EPOCH, number: value.position.number - 1 }
      return isKnown ? { records: [value] } : { gap, records: [value] }
    }
    return isKnown && floor <= position.number
      ? { records: missed }
      : { gap: this.head, records: [] }
  }

  /** Kept messages between two bounds of `XRANGE`, oldest first. @returns Undefined for a malformed bound. */
  range(channel: string, start: string, end: string): TestRecord[] | undefined {
    const [from, to] = [boundOf(start, 1), boundOf(end, -1)]
    if (!from || !to) return undefined
    return this.#tailOf(channel).records.filter(
      ({ position }) =>
        comparePositions(from, position) <= 0 && comparePositions(position, to) <= 0,
    )
  }

  /** Reports whether `STRICT` rejects a lower bound, because a subscription from there would get a gap. */
  hasGap(channel: string, start: string): boolean {
    const from = boundOf(start, 1)
    if (!from || from.epoch === 0) return false
    const position = { ...from, number: Math.max(from.number - 1, 0) }
    return this.replay(channel, { position, last: 0, isLatest: false }).gap !== undefined
  }

  #tailOf(channel: string): Tail {
    const tail = this.#tails.get(channel) ?? { records: [], floor: 0 }
    this.#tails.set(channel, tail)
    return tail
  }
}

/** @param inward The direction in which `(` moves the bound. */
function boundOf(text: string, inward: 1 | -1): Position | undefined {
  if (text === '-' || text === '+') return { epoch: text === '-' ? 0 : Infinity, number: 0 }
  const isExclusive = text.startsWith('(')
  const bound = parsePosition(text.slice(isExclusive ? 1 : 0), inward === 1 ? 0 : Infinity)
  return bound && isExclusive ? { ...bound, number: bound.number + inward } : bound
}
