import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import {
  directiveData,
  directivesManual,
  ignoredDirectivesManual,
} from '../../../../scripts/references/directives.ts'
import { DIRECTIVES, takesEffect } from '../../../../server/config/directives.ts'

test('docs/directives.md says what the table says: npm run references', () => {
  const page = new URL('../../../../docs/directives.md', import.meta.url)
  expect(readFileSync(page, 'utf8')).toBe(directivesManual())
})

test('docs/ignored-directives.md is current: npm run references', () => {
  const page = new URL('../../../../docs/ignored-directives.md', import.meta.url)
  expect(readFileSync(page, 'utf8')).toBe(ignoredDirectivesManual())
})

test("the console's directive data is current: npm run references", () => {
  const module = new URL('../../../../web/console/model/directive-data.ts', import.meta.url)
  expect(readFileSync(module, 'utf8')).toBe(directiveData())
})

test('docs/directives.md has exactly one row for each directive that has an effect', () => {
  const rows = [...directivesManual().matchAll(/^\| `([^`]+)`/gm)].map(([, name = '']) => name)
  const names = DIRECTIVES.filter(takesEffect).map(({ name }) => name)
  expect(rows.toSorted()).toEqual(names.toSorted())
})

test('docs/ignored-directives.md lists every visible directive without effect, and its aliases', () => {
  const listed = [...ignoredDirectivesManual().matchAll(/`([\w-]+)[^`]*`/g)].map(([, name]) => name)
  const names = DIRECTIVES.filter(({ effect, hidden }) => effect === 'none' && !hidden).flatMap(
    ({ name, aliases = [] }) => [name, ...aliases],
  )
  expect(names.filter((name) => !listed.includes(name))).toEqual([])
})

test('docs/ignored-directives.md marks exactly the rejected directives, with the reason', () => {
  const closing = DIRECTIVES.filter(({ closes }) => closes)
  const page = ignoredDirectivesManual()
  const marked = [...page.matchAll(/^\| `([a-z-]+)`.*\*Rejected\* .*: (.*)\. .*\. \|$/gm)]
  expect(marked.map(([, name, why]) => [name, why])).toEqual(
    closing.map(({ name, closes }) => [name, closes?.why]),
  )
})
