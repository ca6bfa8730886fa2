import { expect, test, vi } from 'vitest'
import { largerLimitOf } from '../../../server/backend/large-tokens.ts'

test.each([
  ['reports 16 KB', { maxTokenBytes: 16_384 }, 16_384],
  ['reports more than the library uses', { maxTokenBytes: 65_536 }, 32_768],
  ['reports nothing', {}, 8192],
])('the limit of a server that %s', async (_name, answer, bytes) => {
  const explain = vi.fn<() => Promise<object>>(async () => answer)
  const limit = largerLimitOf(explain)
  expect([await limit(), await limit()]).toEqual([bytes, bytes])
  expect(explain).toHaveBeenCalledOnce()
})
