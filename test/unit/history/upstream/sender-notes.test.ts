import { expect, test } from 'vitest'
import { digestOf } from '../../../../server/history/upstream/codec.ts'
import { SenderNotes } from '../../../../server/history/upstream/sender-notes.ts'

/** Each row: what a recorder hears, as `<ms> <payload> [<sender of a note>]`, and the senders of its messages. */
test.each([
  ['directly after its note, however late', ['0 a ann', '9000 a'], ['ann']],
  ['behind another message', ['0 a ann', '1 b', '2 a'], [undefined, 'ann']],
  ['behind another noted message', ['0 a ann', '1 b bob', '1 b', '2 a'], ['bob', 'ann']],
  ['once', ['0 a ann', '0 a', '0 a'], ['ann', undefined]],
  ['by the newest note of equal messages', ['0 a ann', '1 a bob', '1 a'], ['bob']],
  [
    'unless its note was overtaken long ago',
    ['0 a ann', '1000 b', '1000 a'],
    [undefined, undefined],
  ],
])('a message gets its sender %s', (_name, heard, expected) => {
  const notes = new SenderNotes()
  const senders = []
  for (const [ms, payload = '', sender] of heard.map((line) => line.split(' '))) {
    if (sender) notes.add(digestOf('room', payload), sender, Number(ms))
    else senders.push(notes.take('room', payload, Number(ms)))
  }
  expect(senders).toEqual(expected)
})

test('notes without a message are bounded', () => {
  const notes = new SenderNotes()
  for (let at = 0; at <= 1_000; at++) notes.add(digestOf('room', `${at}`), 'ann', 0)
  expect(['0', '1'].map((payload) => notes.take('room', payload, 0))).toEqual([undefined, 'ann'])
})
