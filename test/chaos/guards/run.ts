/**
 * Removes each guard in turn, and runs the guard matrix on a gateway. Needs valkey-server.
 *
 * `npm run chaos -- guards [--only REGEXP]`. Exits with 1 if the matrix passes without a guard, or fails with all of them.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { createVitest } from 'vitest/node'
import { mutated } from '../../support/mutated.ts'
import { GUARD_MUTANTS, type GuardMutant } from './mutants.ts'

const root = join(import.meta.dirname, '../../..')

/** @returns The first cell that fails, if any. */
async function firstFailure(mutant?: GuardMutant): Promise<string | undefined> {
  const path = mutant && join(root, mutant.file)
  const code = mutant && mutated(readFileSync(path, 'utf8'), mutant)
  const transform = (_code: string, id: string) => (id === path ? code : undefined)
  const include = ['test/fleet/guard-matrix.test.ts']
  const vitest = await createVitest(
    {
      root,
      config: false,
      watch: false,
      // A cached module would bypass the mutant's edit.
      fsModuleCache: false,
      include,
      bail: 1,
      reporters: [{}],
      testTimeout: 120_000,
      hookTimeout: 120_000,
    },
    { plugins: [{ name: 'mutant', enforce: 'pre', transform }] },
  )
  const { testModules } = await vitest.start()
  await vitest.close()
  const cells = testModules.flatMap(({ children }) => [...children.allTests()])
  if (cells.every((cell) => cell.result().state === 'skipped'))
    throw new Error('the matrix did not run')
  return cells.find((cell) => cell.result().state === 'failed')?.fullName
}

const { only = '' } = parseArgs({ options: { only: { type: 'string' } } }).values
const unchanged = await firstFailure()
console.log(`with every guard: ${unchanged === undefined ? 'passes' : `FAILS at ${unchanged}`}`)
let isGood = unchanged === undefined
for (const mutant of GUARD_MUTANTS.filter(({ name }) => new RegExp(only).test(name))) {
  const cell = await firstFailure(mutant)
  console.log(`without ${mutant.name}: ${cell === undefined ? 'STILL PASSES' : `fails at ${cell}`}`)
  isGood &&= cell !== undefined
}
process.exit(isGood ? 0 : 1)
