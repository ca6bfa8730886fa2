import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { operationsManual } from '../../../../scripts/references/operations.ts'

test('docs/backend-api.md is current: npm run references', () => {
  expect(readFileSync(new URL('../../../../docs/backend-api.md', import.meta.url), 'utf8')).toBe(
    operationsManual(),
  )
})
