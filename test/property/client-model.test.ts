import { beforeAll, expect, test } from 'vitest'
import { scaled } from '../support/model/scale.ts'
import { ROOT } from '../support/process.ts'
import { buildClient } from './client-model/build.ts'
import { MODES } from './client-model/modes.ts'
import { play, sequenceOf } from './client-model/sequence.ts'

let build
beforeAll(async () => void (build = await buildClient(ROOT)))

// The long form is `npm run chaos -- client`.
test.each(Object.keys(MODES))('the client keeps its contract with %s', async (mode) => {
  const count = scaled(MODES[mode].source === 'route' ? 4 : 1)
  const first = 100 * Object.keys(MODES).indexOf(mode)
  for (let seed = first; seed < first + count; seed++) {
    const { violation } = await play(sequenceOf(seed, mode), build)
    expect(violation, `seed ${seed}`).toBeUndefined()
  }
})
