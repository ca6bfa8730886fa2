/** The history snapshot: a line with the format version, then blocks of whole records. The first record is the summary. */

import { open, stat, type FileHandle } from 'node:fs/promises'
import type { Position } from '../../../shared/protocol/position.ts'
import type { SavedId } from '../../fleet/broker/once/memory-ids.ts'
import {
  BlockWriter,
  damaged,
  readBlocks,
  type BlockReader,
} from '../../foundation/storage/blocks.ts'
import type { LockStamp } from '../../foundation/storage/lock-stamp.ts'
import type { Jump } from '../jumps.ts'
import type { Recorded } from '../tail.ts'

const VERSION = 1
const FIRST_LINE = /^respcast-history (\d{1,9})\n/
const CHANNEL = 1
const ID = 2

/** Everything in a snapshot but its channels and ids. */
export interface Summary {
  readonly lock: LockStamp
  /** The time of the save by both clocks. The other times in the file are by this monotonic one. */
  readonly wallMs: number
  readonly monotonicMs: number
  readonly head: Position
  readonly jumps: readonly Jump[]
  /** Each rule's glob, with the highest number of its evicted channels. */
  readonly rules: readonly { readonly pattern: string; readonly floor: number }[]
}

/** The content of a `Tail`. */
export interface SavedChannel {
  readonly channel: string
  readonly floor: number
  readonly messages: readonly Recorded[]
}

/** Receives the records of a snapshot. A later one may still turn out to be damaged. */
export interface SnapshotSink {
  /** Added to each monotonic time, to convert it to the clock of this process. */
  readonly shiftMs: number
  channel(saved: SavedChannel): void
  id(saved: SavedId): void
}

/** Yields the file in pieces, each valid until the next. */
export function* encodeSnapshot(
  summary: Summary,
  channels: Iterable<SavedChannel>,
  ids: Iterable<SavedId>,
): Generator<Buffer> {
  yield Buffer.from(`respcast-history ${VERSION}\n`)
  const block = new BlockWriter()
  block.text(JSON.stringify(summary))
  for (const channel of channels) {
    if (block.isFull) yield block.take()
    writeChannel(block, channel)
  }
  for (const id of ids) {
    if (block.isFull) yield block.take()
    writeId(block, id)
  }
  yield block.take()
  // The empty block that marks the end.
  yield block.take()
}

/** Reads a whole file into the sink that `begin` returns. @throws If the file is damaged or has a newer format. */
export async function readSnapshot<Sink extends SnapshotSink>(
  path: string,
  begin: (summary: Summary) => Sink,
): Promise<Sink> {
  // Opening a pipe would block.
  if (!(await stat(path)).isFile()) throw new Error('it is not a regular file')
  const file = await open(path)
  try {
    return await decode(file, begin)
  } finally {
    await file.close()
  }
}

async function decode<Sink extends SnapshotSink>(
  file: FileHandle,
  begin: (summary: Summary) => Sink,
): Promise<Sink> {
  const { buffer } = await file.read(Buffer.alloc(32), 0, 32, 0)
  const [line = '', version = 0] = FIRST_LINE.exec(buffer.toString('latin1')) ?? []
  if (Number(version) > VERSION)
    throw new Error(`the file has the newer format ${version}, and this release reads ${VERSION}`)
  if (Number(version) < VERSION) throw damaged('it does not begin like a history snapshot')
  let sink: Sink | undefined
  for await (const block of readBlocks(file, line.length)) {
    sink ??= begin(JSON.parse(block.text()) as Summary)
    while (!block.isDone) {
      const kind = block.number()
      if (kind === CHANNEL) sink.channel(readChannel(block, sink.shiftMs))
      else if (kind === ID) sink.id(readId(block, sink.shiftMs))
      else throw damaged('a record has an unknown type')
    }
  }
  if (sink === undefined) throw damaged('it has no summary')
  return sink
}

function writeChannel(block: BlockWriter, { channel, floor, messages }: SavedChannel): void {
  block.number(CHANNEL)
  block.text(channel)
  block.number(floor)
  block.list(messages, (message) => {
    block.number(message.epoch)
    block.number(message.number)
    block.text(message.payload)
    block.text(message.sender ?? '')
    block.number(message.atMs)
    block.number(message.timeMs)
  })
}

function readChannel(block: BlockReader, shiftMs: number): SavedChannel {
  return {
    channel: block.text(),
    floor: block.number(),
    messages: block.list(() => ({
      epoch: block.number(),
      number: block.number(),
      payload: block.text(),
      sender: block.text() || undefined,
      atMs: block.number() + shiftMs,
      timeMs: block.number(),
    })),
  }
}

function writeId(block: BlockWriter, { user, id, digest, endsMs, counts }: SavedId): void {
  block.number(ID)
  block.text(user)
  block.text(id)
  block.text(digest)
  block.number(endsMs)
  block.list(counts, (count) => block.number(count ?? -1))
}

function readId(block: BlockReader, shiftMs: number): SavedId {
  return {
    user: block.text(),
    id: block.text(),
    digest: block.text(),
    endsMs: block.number() + shiftMs,
    counts: block.list(() => block.number()).map((count) => (count < 0 ? undefined : count)),
  }
}
