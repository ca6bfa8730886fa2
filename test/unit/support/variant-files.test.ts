import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { VARIANT_FILES } from '../../support/variant-files.ts'

const exists = (name) => existsSync(new URL(`../../${name}.test.ts`, import.meta.url))

test('each file of variants exists, and so does its stand-in, which runs in the gate', () => {
  expect(
    Object.entries(VARIANT_FILES)
      .flat()
      .filter((name) => !exists(name)),
  ).toEqual([])
  expect(Object.values(VARIANT_FILES).filter((name) => name in VARIANT_FILES)).toEqual([])
})
