import { expect, test, vi } from 'vitest'
import { largerLimitOf } from '../../../server/library/large-tokens.ts'

test.each([
  ['reports 16 KB', { user: null, maxTokenBytes: 16_384 }, 16_384, 0],
  ['reports more than the library uses', { user: null, maxTokenBytes: 65_536 }, 32_768, 0],
  ['reports nothing, and accepts a large token', { user: 'jwt:probe' }, 32_768, 1],
  ['reports nothing, and rejects a large token', { user: null }, 8192, 1],
])('the limit of a server that %s', async (_name, answer, bytes, probes) => {
  const mint = vi.fn<() => Promise<string>>(async () => 'a.b.c')
  const limit = largerLimitOf(async () => answer)
  expect([await limit(mint), await limit(mint)]).toEqual([bytes, bytes])
  expect(mint).toHaveBeenCalledTimes(probes)
})
