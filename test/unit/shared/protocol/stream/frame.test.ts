import { expect, test } from 'vitest'
import { encodeChunk } from '../../../../../shared/protocol/stream/frame.ts'
import { printedLines } from '../../../../support/application/declared.ts'

test('warns once of a nested value that JSON empties', () => {
  const printed = printedLines()
  for (const _ of 'ab') expect(encodeChunk({ tags: new Set('a') })).toBe('{"tags":{}}')
  expect(printed).toEqual([expect.stringContaining('got Set at tags')])
})
