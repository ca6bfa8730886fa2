import { expect, test } from 'vitest'
import {
  fillLayout,
  OTHER_MEASUREMENTS,
} from '../../../../../server/commands/stats/measurements/info-fields.ts'
import { TestCore } from '../../../../support/core/test-core.ts'

const core = new TestCore({ presence: [['room:*']] })
const measured = fillLayout(core, 'Presence', [])
const FIXED = ['fixed', 'text'] as const

test('a measurement that the layout does not name goes last, or to the marker', () => {
  expect(measured).toContainEqual(['presence_rules', 1])
  expect(fillLayout(core, 'Presence', [FIXED])).toEqual([FIXED, ...measured])
  expect(fillLayout(core, 'Presence', [OTHER_MEASUREMENTS, FIXED])).toEqual([...measured, FIXED])
})

test('a named measurement appears once, at its position', () => {
  expect(fillLayout(core, 'Presence', ['presence_rooms', FIXED])).toEqual([
    ['presence_rooms', 0],
    FIXED,
    ...measured.filter(([name]) => name !== 'presence_rooms'),
  ])
})

test('a feature that the server lacks has no fields, named or not', () => {
  expect(fillLayout(core, 'Control', ['control_lag'])).toEqual([])
})
