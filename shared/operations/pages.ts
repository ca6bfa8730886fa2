// Reads history in pages, so that no step grows with the backlog.

import { comparePositions, parsePosition, type Position } from '../protocol/position.ts'
import { ENTRY_BYTES, MAX_REPLY_MB, replyTooLarge } from '../protocol/resp/reply-size.ts'
import { listOf, pairsOf, textOf } from '../protocol/resp/shape.ts'
import { isError, isTagged, type RespValue } from '../protocol/resp/types.ts'
import { parseGap } from '../protocol/texts.ts'
import { BackendError, fieldsOfLine } from './error.ts'
import { messageOf, type KeptMessage } from './message.ts'
import { accepted, call, forEach, option, type Link } from './operation.ts'

/** Several times the most channels of a read, since each page costs work for every channel. */
const PAGE_MESSAGES = 5_000

interface ReadOptions {
  /** For each channel. */
  readonly count: number
  /** For all channels together. */
  readonly limit?: number | undefined
  readonly waitMs?: number | undefined
}

/** The progress in one channel. */
interface Cursor {
  readonly channel: string
  position: string
  taken: number
}

interface Entry {
  readonly cursor: Cursor
  readonly position: Position
  readonly message: KeptMessage
}

interface Page {
  /** Oldest first. */
  readonly entries: readonly Entry[]
  /** The channels with messages that did not fit. */
  readonly unfinished: ReadonlySet<Cursor>
}

/** Runs `read`: one page if there is a `limit`, and otherwise as many as give each channel its `count`. */
export async function readPages(
  link: Link,
  starts: Readonly<Record<string, string>>,
  options: ReadOptions,
): Promise<{ messages: KeptMessage[]; channels: Record<string, string> }> {
  const { count, limit } = options
  const head = textOf(await call(link, 'XPOSITION'))
  const cursors = Object.entries(starts).map(([channel, start]): Cursor => {
    return { channel, position: start === '$' ? head : start, taken: 0 }
  })
  let page = await readPage(link, cursors, options)
  // A channel that the first page finishes is not read again, so the others must not run ahead of it.
  const end = latest(positionOf(head), page.entries.at(-1)?.position)
  const messages: KeptMessage[] = []
  for (let open = cursors, bytes = 0; ;) {
    const { entries, unfinished } = page
    const due = entries.filter(({ position }) => comparePositions(position, end) <= 0)
    for (const { cursor, message } of due) {
      if (cursor.taken === count) continue
      cursor.taken++
      cursor.position = message.position
      bytes += ENTRY_BYTES + message.payload.length
      messages.push(message)
    }
    if (bytes > MAX_REPLY_MB * 1_048_576)
      throw new BackendError(fieldsOfLine(replyTooLarge(MAX_REPLY_MB)))
    // A channel without a message is complete up to the head. A fresh position survives the eviction of other channels.
    for (const cursor of open)
      if (cursor.taken === 0 && !unfinished.has(cursor)) cursor.position = head
    open = [...unfinished].filter(({ taken }) => taken < count)
    if (limit !== undefined || due.length < entries.length || open.length === 0) break
    await link.spill?.(messages)
    const rest = await readOn(link, open, count)
    if (rest === undefined) break
    ;[open, page] = rest
  }
  return {
    messages,
    channels: Object.fromEntries(cursors.map(({ channel, position }) => [channel, position])),
  }
}

/** Reads a further page. A channel that has lost messages meanwhile stops in front of the gap, which the next call reports. */
async function readOn(
  link: Link,
  cursors: Cursor[],
  count: number,
): Promise<[asked: Cursor[], page: Page] | undefined> {
  while (cursors.length > 0) {
    try {
      return [cursors, await readPage(link, cursors, { count })]
    } catch (error) {
      const lost = error instanceof BackendError && error.code === 'GAP' && error.channel
      const at = cursors.findIndex(({ channel }) => channel === lost)
      if (at < 0) throw error
      cursors.splice(at, 1)
    }
  }
  return undefined
}

async function readPage(
  link: Link,
  cursors: readonly Cursor[],
  options: ReadOptions,
): Promise<Page> {
  const [streams, names] = await xread(link, cursors, options)
  const byName = new Map(cursors.map((cursor) => [cursor.channel, cursor]))
  const cursorOf = (name: RespValue | undefined): Cursor => byName.get(textOf(name)) as Cursor
  const found = streamsOf(streams ?? []).flatMap(([name, list]) => {
    const cursor = cursorOf(name)
    return listOf(list).map((entry) => ({ cursor, entry }))
  })
  const entries: Entry[] = []
  await forEach(link, found, ({ cursor, entry }) => {
    const message = messageOf(cursor.channel, entry)
    entries.push({ cursor, message, position: positionOf(message.position) })
  })
  entries.sort((a, b) => comparePositions(a.position, b.position))
  return { entries, unfinished: new Set(listOf(names ?? []).map(cursorOf)) }
}

/** @returns The streams and the unfinished channels, as far as there are any. */
async function xread(
  link: Link,
  cursors: readonly Cursor[],
  { count, limit = PAGE_MESSAGES, waitMs }: ReadOptions,
): Promise<readonly RespValue[]> {
  const names = cursors.map(({ channel }) => channel)
  const reply = await link.send([
    'XREAD',
    ...option('PAGE', limit),
    ...option('COUNT', count),
    ...option('BLOCK', waitMs || undefined),
    'STREAMS',
    ...names,
    ...cursors.map(({ position }) => position),
  ])
  return listOf(withoutGap(reply, names) ?? [])
}

function positionOf(text: string): Position {
  return parsePosition(text) as Position
}

function latest(a: Position, b = a): Position {
  return comparePositions(a, b) < 0 ? b : a
}

function streamsOf(reply: RespValue): readonly (readonly RespValue[])[] {
  return isTagged(reply) ? pairsOf(reply) : listOf(reply).map(listOf)
}

function withoutGap(reply: RespValue, names: readonly string[]): RespValue {
  const gap = isError(reply) ? parseGap(reply.message) : undefined
  if (gap === undefined) return accepted(reply)
  const { channel: named, position: after } = gap
  // An error line cannot hold these characters.
  const channel = names.find((name) => name.replaceAll(/[\0\r\n]/g, ' ') === named) ?? named
  const message = `${named} lost messages after your position; continue from ${after}`
  throw new BackendError({ code: 'GAP', message, retry: false, channel, position: after })
}
