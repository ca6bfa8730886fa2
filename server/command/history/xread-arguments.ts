import { shown } from '../../base/log.ts'
import { MAX_RANGE_COUNT } from '../../history/range.ts'
import type { Start } from '../../history/store.ts'
import type { ErrorLine } from '../../resp/reply-writer.ts'
import type { Request } from '../../resp/request.ts'
import { parseInteger, parseTimeout } from '../arguments.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import {
  INVALID_ID,
  optionAt,
  readStart,
  readStreamList,
  type StreamList,
} from './follow-arguments.ts'

/** `XREAD [COUNT n] [BLOCK ms] STREAMS channel ... id ...`. */
interface XreadArguments extends StreamList {
  /** At most {@link MAX_RANGE_COUNT}. */
  readonly count: number
  /** `Infinity` for `BLOCK 0`, and 0 without `BLOCK`. */
  readonly blockMs: number
}

export function readXreadArguments(request: Request): XreadArguments | ErrorLine {
  let [count, blockMs] = [MAX_RANGE_COUNT, 0]
  for (let at = 1; at + 1 < request.count; at += 2) {
    const word = optionAt(request, at)
    if (word === 'streams') {
      const list = readStreamList(request, at + 1, 'xread')
      return typeof list === 'string' ? list : { ...list, count, blockMs }
    }
    if (word === 'count') {
      const value = parseInteger(request.text(at + 1))
      if (value === undefined) return NOT_AN_INTEGER
      // As in Redis, 0 or less is no limit.
      count = value > 0 ? Math.min(value, MAX_RANGE_COUNT) : MAX_RANGE_COUNT
    } else if (word === 'block') {
      const value = parseTimeout(request.text(at + 1), 0)
      if (typeof value === 'string') return value
      blockMs = value || Infinity
    } else break
  }
  return SYNTAX_ERROR
}

/** The start of each channel, or an error line that names the malformed id. */
export function startsOf({ channels, ids }: StreamList): Start[] | ErrorLine {
  const starts: Start[] = []
  for (const [at, id] of ids.entries()) {
    const start = readStart(id, 1)
    if (start === undefined) {
      return `${INVALID_ID}: the id of '${shown(channels[at] ?? '')}' is '${shown(id)}', expected $, +, 0 or a position`
    }
    starts.push(start)
  }
  return starts
}
