import { describe, expect, test } from 'vitest'
import { sum } from '../../../../server/foundation/base/eventually.ts'

describe('A sum', () => {
  test('is there at once if its numbers are', () => {
    expect([sum([]), sum([1, 2, 3])]).toEqual([0, 6])
  })

  test('waits for those that are promised', async () => {
    await expect(sum([1, Promise.resolve(2), 4, Promise.resolve(8)])).resolves.toBe(15)
  })
})
