import { WRONG_TIME_UNIT } from '../../../../shared/protocol/position-errors.ts'
import { isUnixTime, type Position } from '../../../../shared/protocol/position.ts'
import { hasWrongUnit } from '../../../../shared/protocol/range-bound.ts'
import { shown } from '../../../foundation/base/log.ts'
import type { TimeStart } from '../../../history/read.ts'
import type { Start } from '../../../history/store.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { parseInteger, parseTimeout } from '../arguments.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import {
  INVALID_ID,
  optionAt,
  readStart,
  readStreamList,
  type StreamList,
} from './follow-arguments.ts'

/** A page is merged in one step. */
const MAX_PAGE = 5_000

/** `XREAD [COUNT n] [BLOCK ms] [PAGE n] STREAMS channel ... id ...`. */
interface XreadArguments extends StreamList {
  /** For each channel; `Infinity` for all. */
  readonly count: number
  /** `Infinity` for `BLOCK 0`, and 0 without `BLOCK`. */
  readonly blockMs: number
  /** The most messages of all channels together. */
  readonly page: number | undefined
}

export function readXreadArguments(request: Request): XreadArguments | ErrorLine {
  let [count, blockMs] = [Infinity, 0]
  let page: number | undefined
  for (let at = 1; at + 1 < request.count; at += 2) {
    const word = optionAt(request, at)
    if (word === 'streams') {
      const list = readStreamList(request, at + 1, 'xread')
      return typeof list === 'string' ? list : { ...list, count, blockMs, page }
    }
    if (word === 'count') {
      const value = parseInteger(request.text(at + 1))
      if (value === undefined) return NOT_AN_INTEGER
      // As in Redis, 0 or less is no limit.
      count = value > 0 ? value : Infinity
    } else if (word === 'block') {
      const value = parseTimeout(request.text(at + 1), 0)
      if (typeof value === 'string') return value
      blockMs = value || Infinity
    } else if (word === 'page') {
      page = parseInteger(request.text(at + 1)) ?? 0
      if (page < 1 || page > MAX_PAGE) return `ERR PAGE must be an integer from 1 to ${MAX_PAGE}`
    } else break
  }
  return SYNTAX_ERROR
}

/** The start of each channel, or an error line that names the malformed id. */
export function startsOf(
  { channels, ids }: StreamList,
  head: Position,
): (Start | TimeStart)[] | ErrorLine {
  const starts: (Start | TimeStart)[] = []
  for (const [at, id] of ids.entries()) {
    const start = readStart(id, 1)
    if (start === undefined) {
      return `${INVALID_ID}: the id of '${shown(channels[at] ?? '')}' is '${shown(id)}', expected $, +, 0 or a position`
    }
    const time =
      'epoch' in start && start.number === 0
        ? { ...start, isStart: true, isExclusive: true, isBare: isUnixTime(id) }
        : undefined
    if (time && hasWrongUnit(time, head)) return WRONG_TIME_UNIT
    starts.push(time ?? start)
  }
  return starts
}
