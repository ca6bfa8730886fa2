import { describe, expect, test } from 'vitest'
import { Backlog } from '../../../../server/core/delivery/backlog.ts'
import { command, TestCore } from '../../../support/core/test-core.ts'

/** Messages of 256 bytes that one pass takes. */
function accepted(waitingOutputs: number, receivers: number): number {
  const backlog = new Backlog()
  backlog.noteQueueLength(waitingOutputs)
  backlog.noteQueueLength(1)
  let count = 0
  for (; !backlog.isFull; count++) backlog.addMessage(256, receivers)
  return count
}

test.each([
  ['32 KB for each subscriber of a broadcast', 5_000, 5_000, 128],
  ['32 KB for each subscriber of ten large channels', 10_000, 1_000, 1_280],
  ['4 MB of deliveries to a few subscribers', 16, 16, 1_024],
  ['4 MB of messages to many small channels', 100_000, 1, 16_384],
])('a pass takes %s', (_what, outputs, receivers, count) => {
  expect(accepted(outputs, receivers)).toBe(count)
})

describe('while the backlog is full', () => {
  const payload = 'x'.repeat(100_000)

  function fullServer() {
    const server = new TestCore()
    const subscribers = Array.from({ length: 50 }, () => server.connect({ protocol: 3 }))
    for (const subscriber of subscribers) subscriber.send('SUBSCRIBE', 'news')
    server.connect().write(command('PUBLISH', 'news', payload))
    return { server, subscribers }
  }

  test('publishes wait, in order, and other commands do not', async () => {
    const { server, subscribers } = fullServer()
    const [publisher, transaction, other] = [server.connect(), server.connect(), server.connect()]
    publisher.write(command('PUBLISH', 'news', 'first'))
    publisher.write(command('PUBLISH', 'news', 'second'))
    transaction.write(command('MULTI'))
    transaction.write(command('PUBLISH', 'other', 'third'))
    transaction.write(command('EXEC'))
    other.write(command('PING'))
    const held = [publisher, transaction, other].map(({ client }) => client.isHeld)
    expect(held).toEqual([true, true, false])
    expect(server.counters.messagesPublished).toBe(1)

    await publisher.settled()
    await transaction.settled()
    expect(publisher.read()).toBe(':50\r\n:50\r\n')
    expect(transaction.read()).toBe('+OK\r\n+QUEUED\r\n*1\r\n:0\r\n')
    for (const subscriber of subscribers) {
      expect(subscriber.read().match(/x+|first|second/g)).toEqual([payload, 'first', 'second'])
    }
  })

  test('a subscriber that does not read holds no publisher', async () => {
    const { server, subscribers } = fullServer()
    for (const { sink } of subscribers) sink.blocks = true
    const publisher = server.connect()
    for (let count = 0; count < 3; count++) publisher.write(command('PUBLISH', 'news', payload))
    await publisher.settled()
    expect(publisher.read()).toBe(':50\r\n'.repeat(3))
  })
})
