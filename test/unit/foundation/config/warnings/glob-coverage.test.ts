import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { isCovered } from '../../../../../server/foundation/config/warnings/glob-coverage.ts'
import { compileGlob } from '../../../../../shared/base/glob.ts'

test.each([
  ['room:*', ['*'], true],
  ['*', ['?*'], true],
  ['room:[0-4]', ['room:[0-9]'], true],
  ['room:\\*', ['room:?'], true],
  ['a*b*c', ['a*c'], true],
  ['room:*', ['room:', 'room:?*'], true],
  ['room:[]', [], true],
  ['room:*', ['room:?*'], false],
  ['room:?', ['room:[^a]'], false],
  ['room:*', ['room:\\*'], false],
  ['a*c', ['a*b*c'], false],
] as const)('%s is covered by %j: %s', (glob, others, expected) => {
  expect(isCovered(glob, others)).toBe(expected)
})

test('agrees with the matcher on all short names', async () => {
  const namesOf = (length: number): string[] =>
    length === 0
      ? ['']
      : namesOf(length - 1).flatMap((name) => ['a', 'b', 'c'].map((c) => name + c))
  const names = [1, 2, 3, 4, 5, 6].flatMap(namesOf)
  const tokens = fc.constantFrom('a', 'b', '*', '?', '[ab]', '[^a]')
  const globs = fc.array(tokens, { minLength: 1, maxLength: 3 }).map((parts) => parts.join(''))
  await fc.assert(
    fc.property(globs, fc.array(globs, { maxLength: 3 }), (glob, others) => {
      const [own, compiled] = [compileGlob(glob), others.map((other) => compileGlob(other))]
      const matched = names.filter((name) => own.matches(name))
      const expected = matched.every((name) => compiled.some((other) => other.matches(name)))
      expect(isCovered(glob, others)).toBe(expected)
    }),
  )
})

test('gives up on globs with too many states', () => {
  const tail = '?'.repeat(30)
  expect(isCovered(`x*a${tail}`, [`*a${tail}`])).toBe(false)
})
