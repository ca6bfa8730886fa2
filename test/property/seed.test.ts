import fc from 'fast-check'
import { expect, test } from 'vitest'

test('properties get the same inputs in every run', ({ skip }) => {
  skip(process.env['RESPCAST_PROPERTY_SEED'] === 'random', 'the seed is random')
  expect(fc.sample(fc.integer(), 20)).toEqual(fc.sample(fc.integer(), 20))
})
