import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../../support/process.ts'

test('The bundle keeps constants and private fields, which V8 optimizes', () => {
  const folder = join(ROOT, 'dist/server/chunks')
  const code = readdirSync(folder)
    .map((name) => readFileSync(join(folder, name), 'utf8'))
    .join('\n')
  // The bundler always declares a class with `var`.
  expect(code.match(/^var (?!\S+ = class\b).*/gm)).toBeNull()
  expect(code.includes('this.#')).toBe(true)
})
