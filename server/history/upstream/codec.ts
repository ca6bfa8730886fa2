import { createHash } from 'node:crypto'
import type { Position } from '../../../shared/position.ts'
import { byteStringOf } from '../../delivery/segment.ts'
import type { Message } from '../../pubsub/registry.ts'
import type { Removal } from '../store.ts'
import type { Recorded } from '../tail.ts'

const ENTRY = /^(\d+) (\d+)(?: (\d+) (\d+) )?/

/** Begins the notice of an XDEL on a companion channel. The numbers follow, separated by spaces. */
export const DELETION = 'deleted '

/** The part of an entry that a recorder supplies. All texts here are byte strings. */
export function entryBody(payload: string, sender = ''): string {
  return `${sender.length} ${sender}${payload}`
}

/**
 * Reads an entry of a list or a companion channel.
 *
 * @param localMs Converts the upstream's time of recording to the monotonic clock.
 * @returns Only the position for a message that was too large to keep; undefined for anything that is no entry.
 */
export function readEntry(
  bytes: Buffer,
  localMs: (upstreamMs: number) => number,
): Recorded | Position | undefined {
  const [header, epoch, number, atMs, senderBytes] =
    ENTRY.exec(bytes.toString('latin1', 0, 80)) ?? []
  if (header === undefined) return undefined
  if (senderBytes === undefined) return { epoch: Number(epoch), number: Number(number) }
  const start = header.length + Number(senderBytes)
  return {
    epoch: Number(epoch),
    number: Number(number),
    payload: bytes.toString('latin1', start),
    sender: start === header.length ? undefined : bytes.toString('latin1', header.length, start),
    atMs: localMs(Number(atMs)),
    timeMs: Number(atMs),
  }
}

/** Reports whether a message of a companion channel is the notice of an XDEL, or the empty one of an XTRIM. */
export function isRemoval(bytes: Buffer): boolean {
  return bytes.length === 0 || bytes[0] === DELETION.charCodeAt(0)
}

/** Reads such a notice. */
export function readRemoval(bytes: Buffer): Removal {
  const notice = bytes.toString('latin1')
  if (!notice.startsWith(DELETION)) return 'all'
  return new Set(notice.slice(DELETION.length).split(' ').map(Number))
}

/**
 * Identifies a message in the note of its sender. The note and the message are one transaction; the digest keeps a note whose message was
 * rejected from passing to another one.
 */
export function digestOf(channel: string, payload: string): string {
  const hash = createHash('sha256').update(`${channel.length} ${channel}`, 'latin1')
  return hash.update(payload, 'latin1').digest('base64')
}

export function senderNote({ key, payload }: Message, sender: string): string {
  return `sender ${digestOf(key, byteStringOf(payload))} ${sender}`
}
