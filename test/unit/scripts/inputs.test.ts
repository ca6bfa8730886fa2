import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { inputsOf } from '../../../scripts/inputs.mjs'
import { folderWith } from '../../support/folder.ts'

const FILES = {
  'server/main.ts': '',
  'test/fixture.json': '',
  'test/helper.ts': "read('guides/one.md')",
  'test/program.ts': "import './helper.ts'",
  'test/other.test.ts': '',
  'docs/guides/one.md': '',
  'docs/guides/two.md': '',
}

test.each([
  ['', []],
  ["import './helper.ts'", ['test/helper.ts', 'docs/guides/one.md']],
  ["spawn(join(here, 'program.ts'))", ['test/helper.ts', 'test/program.ts', 'docs/guides/one.md']],
  ["read('../docs/guides/two.md#heading')", ['docs/guides/two.md']],
  ['read(`docs/guides/${name}.md`)', ['docs/guides/one.md', 'docs/guides/two.md']],
])('a test with %j depends on the product, the fixtures and %j', (source, reached) => {
  const files = { 'test/a.test.ts': source, ...FILES }
  const root = folderWith()
  for (const folder of ['server', 'test', 'docs/guides'])
    mkdirSync(join(root, folder), { recursive: true })
  for (const [path, text] of Object.entries(files)) writeFileSync(join(root, path), text)
  expect(inputsOf(root, Object.keys(files), ['test/a.test.ts'])).toEqual([
    'test/a.test.ts',
    'server/main.ts',
    'test/fixture.json',
    ...reached,
  ])
})
