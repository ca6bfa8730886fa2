import { bytesOfString } from '../../../shared/base/bytes.ts'
import type { RespPush, RespValue } from '../../../shared/protocol/resp/types.ts'

/** A string is a byte string. */
export type Item = string | number | Uint8Array | null

/** A recorded message, as an imitation of the server passes it on. */
export interface Recorded {
  readonly payload: string | Uint8Array
  readonly position: string
  readonly sender: string | Uint8Array | undefined
  readonly time: number | undefined
}

export function pushOf(...items: readonly Item[]): RespPush {
  return { type: 'push', items: items.map(valueOf) }
}

/**
 * An `xmessage` push.
 *
 * @param resume Given for `WITHTIME`: the position to resume from after it.
 */
export function messagePush(
  channel: string,
  { payload, position, sender, time }: Recorded,
  resume: string | undefined,
): RespPush {
  const extra = resume === undefined ? [] : [time ?? null, resume === position ? null : resume]
  return pushOf('xmessage', channel, payload, position, sender ?? null, ...extra)
}

/** An entry of an XRANGE reply. */
export function rangeEntry({ payload, position, sender, time }: Recorded): RespValue {
  const fields = Object.entries({ payload, sender, time: time?.toString() })
  return [
    valueOf(position),
    fields.flatMap(([name, value]) => (value === undefined ? [] : [valueOf(name), valueOf(value)])),
  ]
}

function valueOf(item: Item): RespValue {
  return typeof item === 'string' ? bytesOfString(item) : item
}
