import { expect, test } from 'vitest'
import { play } from './live-model/sequence.ts'

// The long form is `npm run chaos -- live`.
test.each([1, 2, 3, 4, 5, 6, 7, 8, 17, 381, 835])(
  'a live page is never behind its bound, and equals the database once the faults end (seed %i)',
  async (seed) => expect(await play(seed)).toBeUndefined(),
)
