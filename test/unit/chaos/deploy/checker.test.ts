import { expect, test } from 'vitest'
import { checkAnswer, checkChat } from '../../../chaos/deploy/checker.ts'
import { APPROVED } from '../../../chaos/deploy/moderation.mjs'

const PUBLISHED = ['a', 'b', 'c'].map((payload, serial) => ({
  payload,
  serial,
  publisher: 0,
  isHurried: false,
  outcome: 'resolved' as const,
}))
const WHOLE = '1-1:a 1-2:b 1-3:c'

/** A position without a payload is a gap. */
function readerOf(name: string) {
  const pairs = name.split(' ').map((word) => word.split(':'))
  return {
    name,
    seen: pairs.map(([position, text]) => ({ position, payload: text && APPROVED + text })),
  }
}

test.each([
  [[WHOLE, WHOLE], []],
  [['1-1:a 2-0 2-1:c'], []],
  [['1-1:a 1-2:b 2-0 2-1:b 2-2:c'], []],
  [['1-1:a 1-3:c'], ['no silent loss']],
  [['1-1:a 1-2:b'], ['no silent loss']],
  [['1-1:a 1-3:c 2-0'], ['no silent loss']],
  [['1-1:a 2-0 2-1:b 2-2:c', '1-1:a 2-0 2-2:c'], ['no silent loss']],
  [[`${WHOLE} 1-3:c`], ['positions rise']],
  [[`${WHOLE} 1-4:c`], ['at most once']],
  [['1-1:b 1-2:a 1-3:c'], ['in order']],
  [
    ['1-1:a 1-2:c 2-0', WHOLE],
    ['a position names one message', 'no silent loss'],
  ],
  [['1-1:a 1-2 1-3:c'], ['no needless gap']],
])('after a crash, the readers %j violate %j', (readers, expected) => {
  const violations = [...checkChat(PUBLISHED, readers.map(readerOf), true)]
  expect([...new Set(violations.map(({ guarantee }) => guarantee))]).toEqual(expected)
})

test.each([
  [[0, 1], 'end', false, 0],
  [[0], 'ERR_STREAM_GAP', true, 0],
  [[0], 'ERR_STREAM_GAP', false, 1],
  [[1], 'ERR_STREAM_GAP', true, 1],
  [[0], 'ERR_STREAM_TIMEOUT', true, 1],
  [[0], 'end', true, 1],
])(
  'the chunks %j of two and %s (crash: %s) are %i violations',
  (chunks, outcome, mayBeLost, count) => {
    expect([...checkAnswer({ name: '', length: 2, chunks, outcome }, mayBeLost)]).toHaveLength(
      count,
    )
  },
)
