import { expect, test } from 'vitest'
import { bytesOf, AppendQueue } from '../../../../server/history/upstream/append-queue.ts'
import { Dice } from '../../../support/model/dice.ts'

test('behaves as an array of messages', () => {
  const [dice, queue, model] = [new Dice(1), new AppendQueue(), []]
  for (let round = 0, atMs = 0; round < 100; round++) {
    for (let left = dice.below(100); left > 0; left--) {
      model.push({ channel: `c${atMs}`, rule: dice.below(3), body: dice.bytes(9), atMs: atMs++ })
      queue.push(model.at(-1))
    }
    model.splice(0, dice.below(110)).forEach(() => queue.shift())
    const bytes = model.reduce((sum, one) => sum + bytesOf(one), 0)
    const { messages, size, oldestMs } = queue
    expect([messages, size, oldestMs, queue.bytes]).toEqual([
      model,
      model.length,
      model[0]?.atMs,
      bytes,
    ])
    const index = dice.below(model.length + 2)
    expect(queue.batch(index, 5, Infinity)).toEqual(
      model
        .slice(index, index + 5)
        .flatMap(({ channel, rule, body }) => [channel, String(rule), body]),
    )
  }
})

test.each([
  [1, 'a'],
  [4, 'a'],
  [5, 'ab'],
  [99, 'abc'],
])('a batch ends once it has %i bytes', (maxBytes, channels) => {
  const queue = new AppendQueue()
  for (const channel of 'abc') queue.push({ channel, rule: 0, body: '0 xy', atMs: 0 })
  expect(queue.batch(0, 9, maxBytes)).toEqual(
    channels.split('').flatMap((one) => [one, '0', '0 xy']),
  )
})
