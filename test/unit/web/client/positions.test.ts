import { expect, test } from 'vitest'
import { comparePositions } from '../../../../web/client/index.ts'

test('comparePositions orders by epoch and number, not as text', () => {
  const ordered = ['9-10', '10-2', '10-10', '10-100']
  expect(ordered.toReversed().sort(comparePositions)).toEqual(ordered)
  expect(comparePositions('10-2', '10-2')).toBe(0)
  expect(() => comparePositions('10-2', 'start')).toThrow('Invalid position: start')
})
