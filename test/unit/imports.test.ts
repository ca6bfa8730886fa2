import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const ROOT = join(import.meta.dirname, '../..')

const { LAYERS, PRODUCTS } = await import(join(ROOT, 'oxlint.config.mjs'))

const layers = Object.keys(LAYERS)
const topOf = (layer) => layer.split('/')[0]

test('The linter has a layer for each folder and file of the server, and no other', () => {
  const found = readdirSync(join(ROOT, 'server')).flatMap((top) =>
    layers.includes(top)
      ? top
      : readdirSync(join(ROOT, 'server', top)).map((name) => `${top}/${name}`),
  )
  expect(layers.toSorted()).toEqual(found.toSorted())
})

test("The layers of one folder stand together, so the server's folders have an order too", () => {
  const tops = layers.map(topOf).filter((top, at, all) => top !== all[at - 1])
  expect(tops).toEqual([...new Set(tops)])
})

test("The unit tests mirror the server's folders", () => {
  const others = ['bench', 'chaos', 'conformance', 'scripts', 'shared', 'support', 'web']
  const folders = readdirSync(join(ROOT, 'test/unit')).filter((name) => !name.endsWith('.ts'))
  const tops = layers.map(topOf).filter((name) => !name.endsWith('.ts'))
  expect(new Set(folders)).toEqual(new Set([...tops, ...others]))
})

test('The linter has a row for each folder of shared/ and web/ that the package builds', () => {
  const folders = ['shared', 'web'].flatMap((top) =>
    readdirSync(join(ROOT, top)).map((name) => `${top}/${name}`),
  )
  expect(
    [...Object.keys(PRODUCTS), 'web/examples', 'web/style', 'web/tsconfig.json'].toSorted(),
  ).toEqual(folders.toSorted())
})
