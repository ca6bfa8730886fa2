import type { CommandArgument } from '../../../shared/protocol/resp/command.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { subjectOf } from '../../../shared/protocol/subject.ts'
import type { CallOptions } from '../call-options.ts'
import type { Schema } from '../../../shared/base/standard-schema.ts'
import type { RecordedMessage } from '../types.ts'
import { messageOf, textOf } from './pushes.ts'

/** Options of `client.history`. */
export interface HistoryOptions extends CallOptions {
  /** Returns only messages older than this position, or than a Unix time in milliseconds. */
  readonly before?: string | undefined
  /** Default 100; `Infinity` for all. Fewer are returned only if no older message is kept. */
  readonly count?: number | undefined
  /** Validates each message, as in `subscribe`. */
  readonly schema?: Schema | undefined
}

export type Call = (args: readonly CommandArgument[]) => Promise<RespValue>

/** The fields of an `xmessage` push, in its order. */
type Fields = readonly [
  payload?: RespValue | undefined,
  position?: RespValue | undefined,
  sender?: RespValue | undefined,
  time?: RespValue | undefined,
  ...others: RespValue[],
]

/** @returns Undefined if the fields are malformed. */
export function recordedOf(
  channel: Uint8Array,
  [payload = null, position = null, sender = null, time = null]: Fields,
): RecordedMessage | undefined {
  const message = messageOf('channel', [null, channel, payload])
  const user = textOf(sender)
  return (
    message && {
      ...message,
      position: textOf(position),
      sender: user || undefined,
      subject: subjectOf(user)?.sub,
      time: time === null ? undefined : Number(textOf(time) || time),
    }
  )
}

/** Reads the reply of `XRANGE` or `XREVRANGE`. */
export function entriesOf(channel: Uint8Array, reply: RespValue): RecordedMessage[] {
  return (reply as readonly (readonly [RespValue, readonly RespValue[]])[]).flatMap(
    ([position, pairs]) => {
      const [payload, sender, time] = ['payload', 'sender', 'time'].map((name) =>
        pairs.find((_, at) => at % 2 === 1 && textOf(pairs[at - 1] ?? null) === name),
      )
      return recordedOf(channel, [payload, position, sender, time]) ?? []
    },
  )
}

/**
 * Reads kept messages, newest first. `XREVRANGE`.
 *
 * @param end The newest position to return: `+` for any, or with a leading `(` to exclude it.
 * @param options Further options of the command.
 */
export async function readPage(
  call: Call,
  channel: Uint8Array,
  end: string,
  count: number,
  options: readonly string[] = [],
): Promise<RecordedMessage[]> {
  const command = ['XREVRANGE', channel, end, '-', 'COUNT', `${count}`, 'WITHTIME', ...options]
  return entriesOf(channel, await call(command))
}

/** The `COUNT` of the next read. It aims at replies of 1 MB, since pings and live messages wait behind a reply. */
export function countAfter(page: readonly RecordedMessage[]): number {
  const bytes = page.reduce((sum, { payload }) => sum + payload.length + 1000, 0)
  return bytes ? Math.ceil((page.length * 1e6) / bytes) : 100
}

/**
 * Pages backward until it has `count` messages or none is left.
 *
 * @param accept Returns undefined for a message that does not count.
 */
export async function readBack<Item>(
  read: (end: string, count: number) => Promise<RecordedMessage[]>,
  end: string,
  count: number,
  accept: (message: RecordedMessage) => Item | undefined | Promise<Item | undefined>,
): Promise<Item[]> {
  const items: Item[] = []
  let page: RecordedMessage[] = []
  let rejected = 0
  for (;;) {
    // Pages grow with the rejected messages, or a run of them would take one round trip each.
    const size = Math.min(count - items.length + rejected, countAfter(page))
    page = await read(end, size)
    for (let at = 0; at < page.length && items.length < count;) {
      const batch = page.slice(at, (at += Math.ceil(count - items.length)))
      for (const item of await Promise.all(batch.map(async (message) => accept(message)))) {
        if (item === undefined) rejected++
        else items.push(item)
      }
    }
    if (page.length < size || items.length >= count) return items
    end = `(${page.at(-1)?.position}`
  }
}
