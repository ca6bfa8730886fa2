import { expect, test } from 'vitest'
import { lastGood } from '../../../../server/foundation/base/last-good.ts'

test('lastGood returns the last result while a read fails, and reports each outage once', () => {
  const results = ['', 'a', '', '', 'b', '']
  const errors: string[] = []
  const next = (): string => {
    const result = results.shift()
    if (!result) throw new Error('empty')
    return result
  }
  const read = lastGood(next, (message) => errors.push(message))
  expect(read).toThrow('empty')
  expect(Array.from({ length: 5 }, read)).toEqual(['a', 'a', 'a', 'b', 'b'])
  expect(errors).toEqual(['empty', 'empty'])
})
