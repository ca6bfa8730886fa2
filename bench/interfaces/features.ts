/** The work that every interface is timed on. Each checks its result. */
import assert from 'node:assert/strict'
import { times } from '../volume/line.ts'
import type { Caller } from './callers.ts'

/** Channels with kept messages. */
export const KEPT = [
  { channel: 'room:few', count: 10, bytes: 100 },
  { channel: 'room:many', count: 10_000, bytes: 100 },
  { channel: 'room:large', count: 100, bytes: 50_000 },
]

/** The sizes of the rooms `lobby:<size>`. */
export const ROOM_SIZES = [10, 500]

export interface Feature {
  readonly name: string
  /** Undefined if the interface does not offer it. */
  run(caller: Caller): Promise<unknown> | undefined
}

const counted = (count: number): string => count.toLocaleString('en-US')

function publishing(count: number, bytes: number, channels: number): Feature {
  const payload = 'x'.repeat(bytes)
  return {
    name: `Publish ${counted(count)} of ${counted(bytes)} bytes to ${channels} channel${channels > 1 ? 's' : ''}`,
    run: ({ publish, isProcess }) =>
      publish && !(isProcess && count > 1)
        ? times(count, 50, (at) => publish(`room:${at % channels}`, payload))
        : undefined,
  }
}

const expecting = (count: number, result: Promise<number> | undefined) =>
  result?.then((got) => assert.equal(got, count))

export const FEATURES: readonly Feature[] = [
  ...KEPT.map(({ channel, count, bytes }): Feature => {
    const pageSize = Math.min(count, bytes > 100 ? 10 : 1_000)
    return {
      name: `A page of history: ${counted(pageSize)} of ${counted(bytes)} bytes`,
      run: ({ history }) => expecting(pageSize, history?.(channel, pageSize)),
    }
  }),
  ...KEPT.map(({ channel, count, bytes }): Feature => ({
    name: `Replay ${counted(count)} of ${counted(bytes)} bytes`,
    run: ({ follow }) => follow?.(channel, count),
  })),
  ...ROOM_SIZES.map((size): Feature => ({
    name: `List ${size} members`,
    run: ({ members }) => expecting(size, members?.(`lobby:${size}`)),
  })),
  { name: 'Recheck a user', run: ({ recheck }) => recheck?.(crypto.randomUUID()) },
  // Last, since they evict the kept messages.
  publishing(1, 100, 1),
  publishing(2_000, 100, 100),
  publishing(2_000, 100, 1),
  publishing(100, 50_000, 100),
]
