import assert from 'node:assert/strict'
import { listOf, textOf } from '../../shared/protocol/resp/shape.ts'
import { waitUntil } from '../../test/support/topologies/ask-node.ts'
import { request, type Bed } from './bed.ts'
import { times } from './line.ts'
import type { Row } from './measure.ts'

const directives = ['history room:* count 100000 age 3600 bytes 16mb sender yes']

/** How a backlog is spread over rooms. */
interface Backlog {
  readonly size: number
  readonly bytes: number
  roomOf(at: number, size: number): number
}

const INTERLEAVED: Backlog = {
  size: 10_000,
  bytes: 500,
  roomOf: (at, size) => at % Math.ceil(size / 100),
}
const ROOM_AFTER_ROOM: Backlog = { ...INTERLEAVED, roomOf: (at) => Math.floor(at / 100) }
const BUSY_ROOM: Backlog = { size: 10_000, bytes: 100, roomOf: (at) => (at % 100 ? 0 : at / 100) }
const ONE_ROOM: Backlog = { size: 10_000, bytes: 150, roomOf: () => 0 }
const LARGE: Backlog = { size: 100, bytes: 60_000, roomOf: (at) => at % 10 }
const LARGE_IN_ONE_ROOM: Backlog = { size: 25, bytes: 60_000, roomOf: () => 0 }
const MANY_ROOMS: Backlog = { size: 5_000, bytes: 100, roomOf: (at) => at }

type Run = (bed: Bed, size: number, rooms: string[]) => Promise<unknown>

function row(name: string, backlog: Backlog, run: Run): Row {
  return {
    name,
    size: backlog.size,
    unit: `messages of ${backlog.bytes.toLocaleString('en-US')} bytes`,
    directives,
    async prepare(bed, size) {
      const rooms = await fill(bed, backlog, size)
      return () => run(bed, size, rooms)
    },
  }
}

/** Each payload begins with its index. @returns The rooms. */
async function fill({ admin }: Bed, backlog: Backlog, size: number): Promise<string[]> {
  const roomOf = (at: number): string => `room:${backlog.roomOf(at, size)}`
  const payloadOf = (at: number): string => `${at}`.padEnd(backlog.bytes)
  const step = Math.min(5_000, Math.ceil(2e6 / backlog.bytes))
  for (let first = 0; first < size; first += step) {
    const count = Math.min(step, size - first)
    await admin.repeat(count, (at) => ['PUBLISH', roomOf(first + at), payloadOf(first + at)])
    // A gateway records in the background.
    const last = first + count - 1
    await waitUntil('the messages are recorded', async () => {
      const [entry] = listOf(await admin.ask('XREVRANGE', roomOf(last), '+', '-', 'COUNT', '1'))
      return listOf(listOf(entry)[1]).map(textOf).includes(payloadOf(last))
    })
  }
  return [...new Set(Array.from({ length: size }, (_, at) => roomOf(at)))]
}

const consume: Run = async ({ backend }, size, rooms) => {
  let next = 0
  const signal = AbortSignal.timeout(300_000)
  const onError = (error: Error): never => assert.fail(error)
  for await (const { payload } of backend.consume(rooms, { from: '0', onError, signal })) {
    assert.equal(Number(payload), next)
    if (++next === size) return
  }
  assert.fail(`only ${next} messages in five minutes`)
}

const read: Run = async ({ backend }, size, rooms) => {
  const { messages } = await backend.read(Object.fromEntries(rooms.map((room) => [room, '0'])))
  assert.equal(messages.length, size)
}

const history: Run = async ({ backend }, size) => {
  let [total, cursor] = [0, null as string | null]
  do {
    const page = await backend.history('room:0', { count: 1_000, cursor })
    total += page.messages.length
    cursor = page.cursor
  } while (cursor)
  assert.equal(total, size)
}

const erase: Run = async ({ backend }, size) => {
  assert.equal((await backend.eraseHistory('room:*')).messages, size)
}

async function bearer({ backend }: Bed): Promise<Record<string, string>> {
  return { authorization: `Bearer ${await backend.token('ada', { channels: ['room:*'] })}` }
}

const BATCH = Array.from({ length: 100 }, (_, at) => ({
  channel: `room:${at}`,
  payload: 'x'.repeat(200),
}))

export const MESSAGE_ROWS: readonly Row[] = [
  {
    name: 'publish: all at once',
    size: 1_000,
    unit: 'calls',
    directives,
    prepare: async (bed, size) => () =>
      times(size, size, (at) => bed.backend.publish(`room:${at % 100}`, 'x'.repeat(200))),
  },
  {
    name: 'POST /publish',
    size: 50,
    unit: 'batches of 100',
    directives,
    async prepare(bed, size) {
      const init = { method: 'POST', headers: await bearer(bed), body: JSON.stringify(BATCH) }
      return () => times(size, 8, () => request(`${bed.url}/publish`, init))
    },
  },
  row('position, deleteMessage', ONE_ROOM, async ({ backend }) => {
    await backend.position('room:0')
    const { messages } = await backend.history('room:0', { count: 2, order: 'asc' })
    assert.ok((await backend.deleteMessage('room:0', messages[1].position)).deleted)
  }),
  row('history: all pages', ONE_ROOM, history),
  row('history: large messages', LARGE_IN_ONE_ROOM, history),
  row('GET /history', ONE_ROOM, async (bed, size) => {
    const url = `${bed.url}/history/room:0?count=${size}`
    const body = await request(url, { headers: await bearer(bed) })
    assert.equal(JSON.parse(body).messages.length, size)
  }),
  row('read: 100 in each room', INTERLEAVED, read),
  row('read: four callers', INTERLEAVED, (...args) => times(4, 4, () => read(...args))),
  row('read: large messages', LARGE, read),
  row('consume: interleaved rooms', INTERLEAVED, consume),
  row('consume: room after room', ROOM_AFTER_ROOM, consume),
  row('consume: one busy room', BUSY_ROOM, consume),
  row('consume: large messages', LARGE, consume),
  row('consume: four workers', INTERLEAVED, (...args) => times(4, 4, () => consume(...args))),
  row('XREAD', INTERLEAVED, async ({ admin }, size, rooms) => {
    const streams = listOf(await admin.ask('XREAD', 'STREAMS', ...rooms, ...rooms.map(() => '0')))
    assert.equal(streams.flatMap((stream) => listOf(listOf(stream)[1])).length, size)
  }),
  row('XRANGE', ONE_ROOM, async ({ admin }, size) => {
    assert.equal(listOf(await admin.ask('XRANGE', 'room:0', '-', '+')).length, size)
  }),
  row('channels: one message in each', MANY_ROOMS, async ({ backend }, size) => {
    assert.equal((await backend.channels()).channels.length, size)
  }),
  row('eraseHistory: one message in each room', { ...MANY_ROOMS, size: 1_000 }, erase),
  row('eraseHistory: one room', ONE_ROOM, erase),
  row('eraseHistory: by sender', ONE_ROOM, async ({ backend }) => {
    await backend.eraseHistory('room:*', { sender: 'ada' })
  }),
  row('console: kept messages', LARGE_IN_ONE_ROOM, ({ admin }) =>
    admin.ask('RESPCAST', 'MESSAGES', 'room:0'),
  ),
]
