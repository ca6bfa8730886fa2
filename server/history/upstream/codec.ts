import { createHash } from 'node:crypto'
import type { Position } from '../../../shared/protocol/position.ts'
import { byteStringOf } from '../../core/delivery/segment.ts'
import type { Message } from '../../core/pubsub/registry.ts'
import type { Removal } from '../store.ts'
import type { Recorded } from '../tail.ts'

const SPACE = 0x20
const ZERO = 0x30
const NINE = 0x39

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
  const epochEnd = digitsEnd(bytes, 0)
  const numberEnd = nextFieldEnd(bytes, epochEnd)
  if (numberEnd < 0) return undefined
  const epoch = numberAt(bytes, 0, epochEnd)
  const number = numberAt(bytes, epochEnd + 1, numberEnd)
  const timeEnd = nextFieldEnd(bytes, numberEnd)
  const headerEnd = nextFieldEnd(bytes, timeEnd)
  if (bytes[headerEnd] !== SPACE) return { epoch, number }
  const timeMs = numberAt(bytes, numberEnd + 1, timeEnd)
  const senderBytes = numberAt(bytes, timeEnd + 1, headerEnd)
  const start = headerEnd + 1 + senderBytes
  return {
    epoch,
    number,
    payload: bytes.toString('latin1', start),
    sender: senderBytes === 0 ? undefined : bytes.toString('latin1', headerEnd + 1, start),
    atMs: localMs(timeMs),
    timeMs,
  }
}

/** @returns -1 if there is no digit at `start`. */
function digitsEnd(bytes: Buffer, start: number): number {
  let at = start
  while ((bytes[at] ?? 0) >= ZERO && (bytes[at] ?? 0) <= NINE) at++
  return at === start ? -1 : at
}

function nextFieldEnd(bytes: Buffer, previousEnd: number): number {
  return bytes[previousEnd] === SPACE ? digitsEnd(bytes, previousEnd + 1) : -1
}

function numberAt(bytes: Buffer, start: number, end: number): number {
  let value = 0
  for (let at = start; at < end; at++) value = value * 10 + ((bytes[at] as number) - ZERO)
  return value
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
