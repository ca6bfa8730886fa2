import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const ROOT = join(import.meta.dirname, '../..')

const { LAYERS } = (await import(join(ROOT, 'oxlint.config.mjs'))) as { LAYERS: object }

test('The linter has a layer for each folder of the server', () => {
  const folders = readdirSync(join(ROOT, 'server')).filter((name) => !name.endsWith('.ts'))
  expect(Object.keys(LAYERS)).toEqual(expect.arrayContaining(folders))
})
