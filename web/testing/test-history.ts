import { byteString, utf8Bytes } from '../../shared/base/bytes.ts'
import { compileGlob, type Glob } from '../../shared/base/glob.ts'
import { RANGE_GAP, TIME_GAP, WRONG_TIME_UNIT } from '../../shared/protocol/position-errors.ts'
import type { Position } from '../../shared/protocol/position.ts'
import {
  compareToEdge,
  edgeOf,
  hasWrongUnit,
  mayBeTime,
  parseBound,
} from '../../shared/protocol/range-bound.ts'
import type { Bound, Kept } from '../../shared/protocol/range-bound.ts'
import { INVALID_ID } from '../client/imitation/commands.ts'
import type { Cursor } from '../client/subscription/cursor.ts'
import { checkNumbers } from '../client/number-options.ts'
import { optionNames } from '../../shared/base/options.ts'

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

  /** Kept messages between two bounds of `XRANGE`, oldest first. @returns The error line if they are rejected. */
  range(channel: string, start: string, end: string, isStrict: boolean): TestRecord[] | string {
    const { head } = this
    const [from, to] = [parseBound(start, true), parseBound(end, false)]
    if (!from || !to) return INVALID_ID
    if (hasWrongUnit(from, head) || hasWrongUnit(to, head)) return WRONG_TIME_UNIT
    if (isStrict && this.#hasGap(channel, from)) return mayBeTime(from, head) ? TIME_GAP : RANGE_GAP
    const { records } = this.#tailOf(channel)
    const kept = keptOf(records)
    const [first, last] = [edgeOf(from, head, kept), edgeOf(to, head, kept)]
    return records.filter(
      ({ position }) => compareToEdge(position, first) >= 0 && compareToEdge(position, last) <= 0,
    )
  }

  /** Reports whether `STRICT` rejects a lower bound, because a subscription from there would get a gap. */
  #hasGap(channel: string, from: Bound): boolean {
    if (from.epoch === 0) return false
    const position = { epoch: from.epoch, number: Math.max(edgeOf(from, this.head).number - 1, 0) }
    return this.replay(channel, { position, last: 0, isLatest: false }).gap !== undefined
  }

  #tailOf(channel: string): Tail {
    const tail = this.#tails.get(channel) ?? { records: [], floor: 0 }
    this.#tails.set(channel, tail)
    return tail
  }
}

function keptOf(records: readonly TestRecord[]): Kept {
  const timed = records.map(({ position, time }) => ({ ...position, timeMs: time }))
  return {
    at: (index) => timed[index],
    search: (passes) => timed.length - timed.filter(passes).length,
  }
}
