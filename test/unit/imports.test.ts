import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const ROOT = join(import.meta.dirname, '../..')

const { LAYERS } = (await import(join(ROOT, 'oxlint.config.mjs'))) as { LAYERS: object }

test('The linter has a layer for each folder and file of the server, and no other', () => {
  expect(Object.keys(LAYERS).toSorted()).toEqual(readdirSync(join(ROOT, 'server')).toSorted())
})
