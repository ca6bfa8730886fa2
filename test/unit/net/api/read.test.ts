import { expect, test } from 'vitest'
import { consumeMethod } from '../../../../server/backend/consume.ts'
import type { Link } from '../../../../shared/operations/operation.ts'
import { read } from '../../../../shared/operations/reading.ts'
import { RespReader } from '../../../../shared/protocol/resp/reader.ts'
import { HistoryBed } from '../../../support/core/history-bed.ts'

/** Publishes messages whose payloads begin with their index. Its link counts the messages of each XREAD reply. */
function backlog(total: number, roomOf: (at: number) => number, bytes = 0) {
  const bed = new HistoryBed({ history: [['room:*', 'count', '10000', 'bytes', '16mb']] })
  const indexes = Array.from({ length: total }, (_, at) => at)
  for (const at of indexes) bed.publish(`room:${roomOf(at)}`, `${at}`.padEnd(bytes))
  const rooms = [...new Set(indexes.map((at) => `room:${roomOf(at)}`))]
  const replies: { messages: number }[] = []
  const link: Link = {
    async send(command) {
      const text = await bed.publisher.sendAndWait(...(command as string[]))
      if (command[0] === 'XREAD') replies.push({ messages: text.split('payload').length - 1 })
      const reader = new RespReader()
      reader.push(Buffer.from(text, 'latin1'))
      return reader.next()
    },
  }
  const channels = Object.fromEntries(rooms.map((room) => [room, '0']))
  return { bed, indexes, rooms, channels, link, replies }
}

const indexesOf = ({ messages }) => messages.map(({ payload }) => Number(payload))

test.each([
  ['interleaved rooms', 2_000, (at) => at % 20, 0, 2],
  ['room after room', 2_000, (at) => Math.floor(at / 100), 0, 2],
  ['one busy room', 2_000, (at) => (at % 100 ? 0 : at), 0, 2],
  ['large messages', 30, (at) => at % 3, 100_000, 3],
  ['messages above the size of a page', 2, (at) => at, 1_100_000, 2],
])(
  'consume reads each message once, in bounded pages: %s',
  async (_, total, roomOf, bytes, pages) => {
    const { indexes, rooms, link, replies } = backlog(total, roomOf, bytes)
    const consume = consumeMethod({
      read: (channels, options) => read.run(link, { channels, ...options }),
      log: () => {},
    })
    const messages = []
    for await (const message of consume(rooms, { from: '0' }))
      if (messages.push(message) === total) break
    expect(indexesOf({ messages })).toEqual(indexes)
    expect(replies.map((reply) => reply.messages)).toEqual(Array(pages).fill(total / pages))
  },
)

/** Two pages: `room:0` ends within the first, `room:1` and `room:2` span both, and `room:3` begins in the second. */
const twoPages = () => backlog(8, (at) => [0, 1, 2, 1, 2, 1, 2, 3][at], 1_000_000)

test.each([
  [100, [0, 1, 2, 3, 4, 5, 6, 7], []],
  [2, [0, 1, 2, 3, 4, 7], [5, 6]],
])(
  'read without a limit gives each channel its count of %i, page by page',
  async (count, first, rest) => {
    const { channels, link, replies } = twoPages()
    const result = await read.run(link, { channels, count })
    expect(indexesOf(result)).toEqual(first)
    expect(replies.map(({ messages }) => messages)).toEqual([5, first.length - 5])
    expect(indexesOf(await read.run(link, { channels: result.channels }))).toEqual(rest)
  },
)

test('read keeps to the count of a channel that spans pages', async () => {
  const { channels, link } = backlog(8, () => 0, 1_000_000)
  const result = await read.run(link, { channels, count: 6 })
  expect(indexesOf(result)).toEqual([0, 1, 2, 3, 4, 5])
  expect(result.channels).toEqual({ 'room:0': result.messages[5].position })
})

test('read leaves what is published between its pages to the next call', async () => {
  const { bed, channels, indexes, link } = twoPages()
  const spill = async () => {
    bed.publish('room:0', '8')
    bed.publish('room:1', '9')
  }
  const result = await read.run({ ...link, spill }, { channels })
  expect(indexesOf(result)).toEqual(indexes)
  expect(indexesOf(await read.run(link, { channels: result.channels }))).toEqual([8, 9])
})

test('read stops in front of a loss between its pages, which the next call reports', async () => {
  const { bed, channels, link } = twoPages()
  const spill = async () => void bed.publisher.send('XTRIM', 'room:1', 'MAXLEN', '0')
  const result = await read.run({ ...link, spill }, { channels })
  expect(indexesOf(result)).toEqual([0, 1, 2, 3, 4, 6, 7])
  await expect(read.run(link, { channels: result.channels })).rejects.toMatchObject({
    code: 'GAP',
    channel: 'room:1',
  })
})

test('read keeps to its limit, and the next call continues', async () => {
  const { channels, link } = backlog(3, (at) => at)
  const result = await read.run(link, { channels, limit: 2 })
  expect(indexesOf(result)).toEqual([0, 1])
  expect(indexesOf(await read.run(link, { channels: result.channels }))).toEqual([2])
})
