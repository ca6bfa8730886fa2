import { parsePosition } from '../../../../shared/protocol/position.ts'
import type { Start } from '../../../history/store.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { ArgumentList, type Request } from '../../../core/resp/request.ts'
import { parseInteger } from '../arguments.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'

export const INVALID_ID = 'ERR Invalid stream ID specified as stream command argument'

/** One XSUBSCRIBE or XREAD runs in one step, so that its channels can be merged. This bounds that step. */
const MAX_CHANNELS = 4_096

/** The options of XSUBSCRIBE. */
interface FollowOptions {
  isLatest: boolean
  hasTime: boolean
  replaces: boolean
  count: number
}

/** `STREAMS channel ... id ...`, as byte strings. */
export interface StreamList {
  readonly channels: readonly string[]
  readonly ids: readonly string[]
}

/** `XSUBSCRIBE [LATEST] [WITHTIME] [REPLACE] [COUNT n] STREAMS channel ... id ...`. */
export type FollowArguments = Readonly<FollowOptions> & StreamList

/** An option's name in lower case. A longer argument is none, and is not copied. */
export function optionAt(request: Request, at: number): string {
  return request.length(at) > 'withtime'.length ? '' : request.text(at).toLowerCase()
}

export function readFollowArguments(request: Request): FollowArguments | ErrorLine {
  const options = { isLatest: false, hasTime: false, replaces: false, count: 1 }
  for (let at = 1; at < request.count; at++) {
    const word = optionAt(request, at)
    if (word === 'streams') {
      const list = readStreamList(request, at + 1, 'xsubscribe')
      return typeof list === 'string' ? list : { ...options, ...list }
    }
    if (word === 'latest') options.isLatest = true
    else if (word === 'withtime') options.hasTime = true
    else if (word === 'replace') options.replaces = true
    else if (word === 'count' && at + 1 < request.count) {
      options.count = parseInteger(request.text(++at)) ?? -1
      if (options.count < 0) return NOT_AN_INTEGER
    } else break
  }
  return SYNTAX_ERROR
}

export function readStreamList(
  request: Request,
  first: number,
  command: 'xsubscribe' | 'xread',
): StreamList | ErrorLine {
  const length = (request.count - first) / 2
  if (length === 0 || !Number.isInteger(length)) {
    return `ERR Unbalanced '${command}' list of streams: for each channel an ID or '$' must be specified.`
  }
  if (length > MAX_CHANNELS)
    return `ERR at most ${MAX_CHANNELS} channels in one ${command.toUpperCase()}`
  const texts = (from: number): string[] =>
    Array.from({ length }, (_, index) => request.text(from + index))
  return { channels: texts(first), ids: texts(first + length) }
}

/** Reads an id as XREAD does. @returns Undefined if it is malformed. */
export function readStart(id: string, count: number): Start | undefined {
  if (id === '$') return { last: 0 }
  if (id === '+') return { last: count }
  const position = parsePosition(id)
  return position?.epoch === 0 && position.number === 0 ? { last: Infinity } : position
}

/**
 * Splits a command into the short form `<command> <channel>` for each channel, which is what the ACL checks. `TOKEN WHY` takes that form as
 * it is. A malformed command has no channels, and fails in its handler.
 */
export function splitStreams(
  command: string,
  read: (request: Request) => StreamList | ErrorLine,
): (request: Request) => readonly Request[] {
  return (request) => {
    if (request.count === 2) return [request]
    const list = read(request)
    if (typeof list === 'string') return [ArgumentList.of(command)]
    return list.channels.map((channel) => ArgumentList.of(command, channel))
  }
}
