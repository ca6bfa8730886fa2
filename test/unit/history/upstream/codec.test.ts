import { expect, test } from 'vitest'
import { readEntry } from '../../../../server/history/upstream/codec.ts'

const at = { epoch: 1_800_000_000_000, number: Number.MAX_SAFE_INTEGER }
const head = `${at.epoch} ${at.number}`
const recorded = (payload, sender) => ({ ...at, payload, sender, timeMs: 50, atMs: 51 })

test.each([
  [`${head} 50 0 1 2 \xff`, recorded('1 2 \xff')],
  [`${head} 50 0 `, recorded('')],
  [`${head} 50 10 12 456789012`, recorded('12', '12 4567890')],
  ...['', ' ', ' 50', ' 50 0', ' 50 x '].map((rest) => [head + rest, at]),
  ...['', '7', '7 ', ' 7 8', '7x8', 'deleted 7 8'].map((text) => [text, undefined]),
])('reads the entry %j', (text, expected) => {
  expect(readEntry(Buffer.from(text, 'latin1'), (ms) => ms + 1)).toEqual(expected)
})
