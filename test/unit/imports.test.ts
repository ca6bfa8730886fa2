import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const ROOT = join(import.meta.dirname, '../..')

const { LAYERS, PRODUCTS } = await import(join(ROOT, 'oxlint.config.mjs'))

test('The linter has a layer for each folder and file of the server, and no other', () => {
  expect(Object.keys(LAYERS).toSorted()).toEqual(readdirSync(join(ROOT, 'server')).toSorted())
})

test('The linter has a row for each folder of shared/ and web/ that the package builds', () => {
  const folders = ['shared', 'web'].flatMap((top) =>
    readdirSync(join(ROOT, top)).map((name) => `${top}/${name}`),
  )
  expect(
    [...Object.keys(PRODUCTS), 'web/examples', 'web/style', 'web/tsconfig.json'].toSorted(),
  ).toEqual(folders.toSorted())
})
