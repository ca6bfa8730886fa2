import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CONTROL_MUTANTS } from '../../chaos/control/control-mutants.ts'
import { HISTORY_MUTANTS } from '../../chaos/follow/mutants.ts'
import { GUARD_MUTANTS } from '../../chaos/guards/mutants.ts'
import { MUTANTS } from '../../chaos/mutants.ts'
import { PRESENCE_MUTANTS } from '../../chaos/presence/mutants.ts'
import { PUBLISH_MUTANTS } from '../../chaos/publish/mutants.ts'
import { CLIENT_MUTANTS } from '../../property/client-model/mutants.ts'
import { ROOT } from '../../support/process.ts'

/** The `delivery`, `control` and `history` checkers of `npm run chaos` run them with `--mutants`. */
const ALL = [
  ...MUTANTS,
  ...CONTROL_MUTANTS,
  ...HISTORY_MUTANTS,
  ...PRESENCE_MUTANTS,
  ...PUBLISH_MUTANTS,
]

test.each(ALL)('The guard is where it can be taken out: $name', ({ file, search }) => {
  const code = readFileSync(join(ROOT, file), 'utf8')
  expect(code.split(search).length - 1).toBe(1)
})

test.each(GUARD_MUTANTS)('The source has the guard once: $name', ({ file, search }) => {
  expect(readFileSync(join(ROOT, file), 'utf8').split(search).length - 1).toBe(1)
})

test.each(CLIENT_MUTANTS)('The client has the fix once: $name', ({ edits }) => {
  for (const [file, search] of edits) {
    expect(readFileSync(join(ROOT, file), 'utf8').split(search).length - 1).toBe(1)
  }
})
