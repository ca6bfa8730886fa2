import { join } from 'node:path'
import { expect, test } from 'vitest'
import { builtFolder } from '../../../../server/net/http/built-files.ts'
import { ROOT } from '../../../support/process.ts'

test('a folder of the build is found from the sources', () => {
  expect(builtFolder('client')).toBe(join(ROOT, 'dist/client'))
})
