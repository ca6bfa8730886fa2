import * as fc from 'fast-check'
import { expect, test } from 'vitest'

test('properties get the same inputs in every run', async ({ skip }) => {
  skip(process.env['RESPCAST_PROPERTY_SEED'] === 'random', 'the seed is random')
  expect(await fc.sample(fc.integer(), 20)).toEqual(await fc.sample(fc.integer(), 20))
})
