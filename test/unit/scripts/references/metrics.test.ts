import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { measuredFieldsModule, withMetricTables } from '../../../../scripts/references/metrics.ts'

test.each([
  ['docs/metrics.md', withMetricTables],
  ['web/console/model/monitor/measured-fields.ts', measuredFieldsModule],
])('%s is current (npm run references)', (path, generate) => {
  const text = readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8')
  expect(text).toBe(generate(text))
})

test('rejects a page without the markers', () => {
  expect(() => withMetricTables('# Metrics\n')).toThrow('docs/metrics.md needs')
})
