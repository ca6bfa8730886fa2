import type { CommandArgument } from '../../../shared/resp/command.ts'
import type { RespValue } from '../../../shared/resp/types.ts'
import type { CallOptions } from '../call-options.ts'
import { mayBeUnsupported } from '../errors.ts'
import type { Schema } from '../schema.ts'
import type { RecordedMessage } from '../types.ts'
import { messageOf, textOf } from './pushes.ts'

/** Options of `client.history`. */
export interface HistoryOptions extends CallOptions {
  /** Returns only messages older than this position. */
  readonly before?: string | undefined
  /** Default 100. The server returns at most 1,000 messages and 1 MB. */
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
  return (
    message && {
      ...message,
      position: textOf(position),
      sender: textOf(sender) || undefined,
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
 * @param options Further options, which an older server does without.
 */
export async function readPage(
  call: Call,
  channel: Uint8Array,
  end: string,
  count = 100,
  options: readonly string[] = [],
): Promise<RecordedMessage[]> {
  const command = ['XREVRANGE', channel, end, '-', 'COUNT', `${count}`]
  const reply = await call([...command, 'WITHTIME', ...options]).catch((error: unknown) => {
    if (!mayBeUnsupported(error)) throw error
    return call(command)
  })
  return entriesOf(channel, reply)
}
