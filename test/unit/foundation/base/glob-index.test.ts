import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { GlobIndex } from '../../../../server/foundation/base/glob-index.ts'
import { compileGlob } from '../../../../shared/base/glob.ts'

const glob = fc
  .array(fc.constantFrom('a', 'b', ':', '*', '?', '\\*', '[ab]'), { maxLength: 4 })
  .map((parts) => compileGlob(parts.join('')))

function candidatesOf(index, query) {
  const found = new Set()
  index.find(query, (value) => !found.add(value))
  return found
}

test.each([true, false])(
  'finds every glob that overlaps, and none that was deleted (sorted: %s)',
  async (isSorted) => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(glob, fc.boolean())), glob, (entries, query) => {
        const index = new GlobIndex(isSorted)
        for (const [each] of entries) index.add(each, each)
        for (const [each, isDeleted] of entries) if (isDeleted) index.delete(each, each)
        const found = candidatesOf(index, query)
        for (const [each, isDeleted] of entries) {
          if (isDeleted || each.mayOverlap(query)) expect(found.has(each)).toBe(!isDeleted)
        }
      }),
    )
  },
)

test.each([
  ['doc:1', ['*', 'doc:1', 'doc:*']],
  ['org:1:*', ['*', 'org:1:*', 'org:1:doc']],
  ['other', ['*']],
])('%s has no candidate with another head', (query, expected) => {
  const index = new GlobIndex(true)
  for (const pattern of ['*', 'doc:1', 'doc:12', 'doc:*', 'org:1:*', 'org:1:doc', 'org:12:*'])
    index.add(compileGlob(pattern), { pattern })
  const found = [...candidatesOf(index, compileGlob(query))].map(({ pattern }) => pattern)
  expect(new Set(found)).toEqual(new Set(expected))
})
