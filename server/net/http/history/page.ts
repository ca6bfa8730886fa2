import { byteString } from '../../../../shared/base/bytes.ts'
import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Scheduler } from '../../../foundation/base/scheduler.ts'
import { jsonField } from '../../../core/delivery/event.ts'
import type { Caller } from '../../transport/caller.ts'
import { failureOfReply, isFailure, type Failure } from '../failure.ts'
import { isCount, readParameters } from './query.ts'

/** Messages of a response that names no `count`. */
export const DEFAULT_COUNT = 100

/** Messages that are read, and JSON that is encoded, before other clients get their turn. */
const SLICE_MESSAGES = 1_000
const SLICE_CHARACTERS = 262_144

const COMMA = Buffer.from(',')

/** A range of one channel's history. The bounds are those of XRANGE, which validates them. */
export interface PageQuery {
  /** Byte string. */
  readonly channel: string
  readonly start: string
  /** Undefined: the position of the response. */
  readonly end: string | undefined
  readonly count: string
  readonly isOldestFirst: boolean
  readonly hasTime: boolean
  readonly isStrict: boolean
}

type Slicer = Pick<Scheduler, 'enqueue'>

/** An entry of an XRANGE reply. */
type Entry = readonly [position: Uint8Array, fields: readonly Uint8Array[]]

/** Reads the query string of a history request. @returns The reason why it cannot be served, as a sentence for the peer. */
export function readPageQuery(channel: string, query: string): PageQuery | string {
  const read = readParameters(query, ['before', 'count', 'start', 'end', 'order', 'time', 'strict'])
  if (typeof read === 'string') return read
  const { before: [before] = [], start: [start = '-'] = [], end: [end] = [] } = read
  const { count: [count = String(DEFAULT_COUNT)] = [], order: [order = 'desc'] = [] } = read
  if (before !== undefined && end !== undefined) return 'before cannot be combined with end'
  if (!isCount(count)) return 'count must be a non-negative integer'
  if (order !== 'asc' && order !== 'desc') return 'order must be asc or desc'
  if (read.strict?.[0]) return 'strict takes no value'
  const isOldestFirst = order === 'asc'
  return {
    channel,
    start,
    end: before === undefined ? end : `(${before}`,
    count,
    isOldestFirst,
    hasTime: read.time !== undefined,
    isStrict: read.strict !== undefined,
  }
}

/**
 * Reads the position, and then the messages up to it. A client that follows from that position misses and repeats nothing.
 *
 * @param query Undefined: only the position.
 * @returns The JSON of the response. It is a buffer, so that an unsent response lies outside the heap.
 */
export async function readPage(
  scheduler: Slicer,
  caller: Pick<Caller, 'call'>,
  query: PageQuery | undefined,
): Promise<Buffer | Failure> {
  const head = await caller.call('XPOSITION')
  if (isError(head)) return failureOfReply(head.message)
  const position = byteString(head as Uint8Array)
  if (query === undefined) return Buffer.from(`{"position":"${position}"}`)
  const slices = await readMessages(scheduler, caller, query, position)
  if (isFailure(slices)) return slices
  // Clients of 0.6.0 trust a strict range only with this confirmation.
  const strict = query.isStrict ? '"strict":true,' : ''
  return Buffer.concat([
    Buffer.from(`{"position":"${position}",${strict}"messages":[`),
    ...slices.flatMap((slice) => [COMMA, slice]).slice(1),
    Buffer.from(']}'),
  ])
}

/** @returns The JSON of the messages, as one comma-separated list for each time slice. */
async function readMessages(
  scheduler: Slicer,
  caller: Pick<Caller, 'call'>,
  query: PageQuery,
  position: string,
): Promise<Buffer[] | Failure> {
  const { channel, isOldestFirst, isStrict, start, end = position } = query
  const [command, first, to] = isOldestFirst ? ['XRANGE', start, end] : ['XREVRANGE', end, start]
  const options = [...(query.hasTime ? ['WITHTIME'] : []), ...(isStrict ? ['STRICT'] : [])]
  let remaining = Number(query.count)
  const slices: Buffer[] = []
  for (let from = first; ;) {
    const size = Math.min(remaining, SLICE_MESSAGES)
    const range = [command, channel, from, to, ...options, 'COUNT', `${size}`]
    const reply = await timeSliced(scheduler, () => caller.call(...range))
    if (isError(reply)) return failureOfReply(reply.message)
    const entries = reply as readonly RespValue[]
    slices.push(...(await encode(scheduler, channel, entries)))
    remaining -= entries.length
    if (entries.length < size || remaining === 0) return slices
    const [epoch, number] = byteString((entries.at(-1) as Entry)[0]).split('-')
    // STRICT continues only from a position of the current epoch.
    from = `(${isStrict && isOldestFirst ? position.split('-')[0] : epoch}-${number}`
  }
}

/** A page takes milliseconds to read and to encode, so many at once would stall every other client. */
function timeSliced<T>(scheduler: Slicer, work: () => T | Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    scheduler.enqueue('history responses', () => {
      try {
        resolve(work())
      } catch (error) {
        reject(error)
      }
    })
  })
}

async function encode(
  scheduler: Slicer,
  channel: string,
  entries: readonly RespValue[],
): Promise<Buffer[]> {
  const name = jsonField('channel', Buffer.from(channel, 'latin1'))
  let next = 0
  const encodeSlice = (): Buffer => {
    const messages: string[] = []
    for (let size = 0; size < SLICE_CHARACTERS && next < entries.length; next++) {
      const message = messageOf(name, entries[next] as Entry)
      messages.push(message)
      size += message.length
    }
    return Buffer.from(messages.join(','))
  }
  const slices: Buffer[] = []
  while (next < entries.length) slices.push(await timeSliced(scheduler, encodeSlice))
  return slices
}

/** The same object as the data of a followed message's event. */
function messageOf(channelField: string, [position, pairs]: Entry): string {
  const valueOf = (name: string): Uint8Array | undefined =>
    pairs.find((_, at) => at % 2 === 1 && byteString(pairs[at - 1] as Uint8Array) === name)
  const [payload = [], sender, time] = ['payload', 'sender', 'time'].map(valueOf)
  const fields = [
    channelField,
    jsonField('payload', Buffer.from(payload)),
    `"position":"${byteString(position)}"`,
    sender === undefined ? '"sender":null' : jsonField('sender', Buffer.from(sender)),
  ]
  if (time) fields.push(`"time":${byteString(time)}`)
  return `{${fields.join(',')}}`
}
