import { expect, test } from 'vitest'
import { MEASUREMENTS } from '../../../../../server/commands/stats/measurements/all.ts'
import { infoFieldsOf } from '../../../../../server/commands/stats/measurements/info-fields.ts'

test.each(MEASUREMENTS)(
  '$metric follows the naming rules of Prometheus',
  ({ metric, type, help }) => {
    expect(metric).toMatch(/^respcast_[a-z]+(_[a-z]+)*$/)
    expect(metric.endsWith('_total')).toBe(type === 'counter')
    expect(help).not.toBe('')
  },
)

test('no INFO field is declared twice', () => {
  const names = MEASUREMENTS.flatMap(infoFieldsOf).map(({ name }) => name)
  expect(names).toEqual([...new Set(names)])
})
