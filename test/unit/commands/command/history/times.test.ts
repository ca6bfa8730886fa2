import { expect, test } from 'vitest'
import {
  NOT_A_POSITION,
  TIME_GAP,
  WRONG_TIME_UNIT,
} from '../../../../../shared/protocol/position-errors.ts'
import { HistoryBed } from '../../../../support/core/history-bed.ts'
import { nextTurn } from '../../../../support/wire/opened.ts'

/** Epochs begin at 0, 25 and 28 ms. A, B, C and D are published at 10, 20, 30 and 40 ms, and it is 50 ms now. `@n` is such a time. */
function filled() {
  const bed = new HistoryBed()
  const { history, clock } = bed.core
  const { epoch } = history.head
  for (const payload of 'ABCD') {
    clock.advance(10)
    if (payload === 'C') Object.assign(history, { head: { ...history.head, epoch: epoch + 28 } })
    bed.publish('room:7', payload)
  }
  clock.advance(10)
  const client = bed.follower()
  const send = (line: string): string =>
    shown(client.send(...line.replace(/@(-?\d+)/g, (_, ms) => `${epoch + Number(ms)}`).split(' ')))
  return { bed, client, send }
}

function shown([reply = '']: string[]): string {
  return /^(ERR|GAP)/.test(reply) ? reply : reply.replace(/[^A-Z]/g, '')
}

test.each([
  ['XRANGE room:7 @-60000 +', 'ABCD'],
  ['XRANGE room:7 @15 +', 'BCD'],
  ['XRANGE room:7 @20-0 @30', 'BC'],
  ['XRANGE room:7 (@20 (@40', 'C'],
  ['XRANGE room:7 @35-1 +', 'D'],
  ['XRANGE room:7 @45 +', ''],
  ['XRANGE room:7 - @5', ''],
  ['XRANGE room:7 - @15-18446744073709551615', 'A'],
  ['XRANGE room:7 0 18446744073709551615', 'ABCD'],
  ['XREVRANGE room:7 @35 @15', 'CB'],
  ['XRANGE room:7 (@28-1 @35 STRICT', 'BC'],
  ['XRANGE room:7 @35 + STRICT', TIME_GAP],
  ['XRANGE room:7 1700000000 +', WRONG_TIME_UNIT],
  ['XREVRANGE room:7 1700000000-0 -', WRONG_TIME_UNIT],
  ['XRANGE room:7 1700000000000000 +', WRONG_TIME_UNIT],
  ['XREAD STREAMS room:7 @30', 'D'],
  ['XREAD STREAMS room:7 @35-0', 'D'],
  ['XREAD STREAMS room:7 @45-0', ''],
  ['XREAD COUNT 1 STREAMS room:7 @-60000', 'A'],
  ['XREAD STREAMS room:7 1700000000', WRONG_TIME_UNIT],
  ['XSUBSCRIBE STREAMS room:7 @35', NOT_A_POSITION],
  ['RESPCAST MESSAGES room:7 BEFORE @35', 'CBA'],
  ['RESPCAST MESSAGES room:7 BEFORE 1700000000', WRONG_TIME_UNIT],
])('with a time, %s answers %j', (line, reply) => {
  expect(filled().send(line)).toBe(reply)
})

test.each([
  ['XRANGE room:7 @0 @0', 'AB'],
  ['XRANGE room:7 (@0-1 +', 'BCD'],
  ['XRANGE room:7 @25-0 +', 'CD'],
  ['XRANGE room:7 - @25-2', 'AB'],
  ['XREAD STREAMS room:7 @0-0', 'AB'],
  ['XREAD STREAMS room:7 @25-0', 'GAP room:7 2'],
])('with a position of an older epoch, %s answers %j', (line, reply) => {
  expect(filled().send(line)).toBe(reply)
})

test('a blocked read from a time in the future skips the messages before it', async () => {
  const { bed, client, send } = filled()
  send('XREAD BLOCK 0 STREAMS room:7 @55')
  const replies: string[] = []
  for (const payload of 'EF') {
    bed.publish('room:7', payload)
    replies.push(...client.read())
    await nextTurn()
    bed.core.clock.advance(10)
  }
  expect(shown([...replies, ...client.read()])).toBe('F')
})
