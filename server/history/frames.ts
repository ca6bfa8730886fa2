import { formatPosition, type Position } from '../../shared/protocol/position.ts'
import { jsonField } from '../core/delivery/event.ts'
import type { Encoding } from '../core/pubsub/subscriber.ts'
import { bulkText, encodePush } from '../core/resp/push.ts'
import type { Recorded } from './tail.ts'

/** The options of XSUBSCRIBE that shape a follower's messages. */
export interface FollowMode {
  /**
   * A `LATEST` follower can get a message before an older one that conflation holds back. Its events have no id, so that `Last-Event-ID`
   * never skips the older one.
   */
  readonly isLatest: boolean
  readonly hasTime: boolean
}

/**
 * Encodes `xmessage`, or its server-sent event.
 *
 * @param epoch The current one. A message that was kept from an earlier epoch is resumed from in this one: its own position is a gap.
 */
export function messageFrame(
  encoding: Encoding,
  channel: string,
  message: Recorded,
  { isLatest, hasTime }: FollowMode,
  epoch = message.epoch,
): Buffer | string {
  const { payload, sender, timeMs } = message
  const position = formatPosition(message)
  const resume =
    epoch === message.epoch ? undefined : formatPosition({ epoch, number: message.number })
  if (encoding !== 'events') {
    // A byte string, which a segment takes without a buffer in between.
    const items = `$8\r\nxmessage\r\n${bulkText(channel)}${bulkText(payload)}${bulkText(position)}${bulkText(sender)}`
    return hasTime ? `>7\r\n${items}:${timeMs}\r\n${bulkText(resume)}` : `>5\r\n${items}`
  }
  const fields = [
    field('channel', channel),
    field('payload', payload),
    `"position":"${position}"`,
    sender === undefined ? '"sender":null' : field('sender', sender),
  ]
  if (hasTime) fields.push(`"time":${timeMs}`)
  if (hasTime && resume) fields.push(`"resume":"${resume}"`)
  const id = isLatest ? '' : `id: ${resume ?? position}\n`
  return Buffer.from(`${id}data: {${fields.join(',')}}\n\n`)
}

/** Encodes `xposition`, or its server-sent event. */
export function positionFrame(encoding: Encoding, at: Position): Buffer {
  const position = formatPosition(at)
  if (encoding !== 'events') return encodePush(3, ['xposition', position])
  return Buffer.from(`event: position\nid: ${position}\ndata: {"position":"${position}"}\n\n`)
}

/** Encodes `xgap`, or its server-sent event. */
export function gapFrame(encoding: Encoding, channel: string, after: Position): Buffer {
  const position = formatPosition(after)
  if (encoding !== 'events') return encodePush(3, ['xgap', channel, position])
  return Buffer.from(
    `event: gap\ndata: {${field('channel', channel)},"position":"${position}"}\n\n`,
  )
}

/** Encodes `xsenders <channel> 0`, or its comment in an event stream. */
export function noSendersFrame(encoding: Encoding, channel: string): Buffer {
  if (encoding !== 'events') return encodePush(3, ['xsenders', channel, 0])
  return Buffer.from(`: senders {${field('channel', channel)},"recorded":0}\n\n`)
}

function field(name: string, byteString: string): string {
  return jsonField(name, Buffer.from(byteString, 'latin1'))
}
