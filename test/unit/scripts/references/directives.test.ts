import { expect, test } from 'vitest'
import {
  directivesManual,
  ignoredDirectivesManual,
} from '../../../../scripts/references/directives.ts'
import { DIRECTIVES, takesEffect } from '../../../../server/foundation/config/directives.ts'

test('docs/reference/directives.md has exactly one row for each directive that has an effect', () => {
  const rows = [...directivesManual().matchAll(/^\| `([^`]+)`/gm)].map(([, name = '']) => name)
  const names = DIRECTIVES.filter(takesEffect).map(({ name }) => name)
  expect(rows.toSorted()).toEqual(names.toSorted())
})

test('docs/reference/compatibility.md lists every visible directive without effect, and its aliases', () => {
  const listed = [...ignoredDirectivesManual().matchAll(/`([\w-]+)[^`]*`/g)].map(([, name]) => name)
  const names = DIRECTIVES.filter(({ effect, hidden }) => effect === 'none' && !hidden).flatMap(
    ({ name, aliases = [] }) => [name, ...aliases],
  )
  expect(names.filter((name) => !listed.includes(name))).toEqual([])
})

test('docs/reference/compatibility.md marks exactly the rejected directives, with the reason', () => {
  const closing = DIRECTIVES.filter(({ closes }) => closes)
  const page = ignoredDirectivesManual()
  const marked = [...page.matchAll(/^\| `([a-z-]+)`.*\*Rejected\* .*: (.*)\. .*\. \|$/gm)]
  expect(marked.map(([, name, why]) => [name, why])).toEqual(
    closing.map(({ name, closes }) => [name, closes?.why]),
  )
})
