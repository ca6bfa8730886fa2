/**
 * Checks the client library against a model of its contract: random sequences of operations on three pages and a real server.
 *
 * `npm run chaos -- client [--count N --seed S]`: N sequences (2,000). Exits with 1 and prints the sequence if one breaks the contract.
 * `--shrink` looks for a shorter one first. `--mutants` reverts fixes one at a time, and exits with 1 unless the checker notices each.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect, parseArgs } from 'node:util'
import fc from 'fast-check'
import { mutated } from '../../support/mutated.ts'
import { ROOT } from '../../support/process.ts'
import { CLIENT_MUTANTS, type ClientMutant } from './mutants.ts'
import { LIBRARY_FILES, loadLibrary } from './page.ts'
import { contract } from './property.ts'
import { startStage } from './stage.ts'

const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '2000' },
    seed: { type: 'string', default: '1' },
    shrink: { type: 'boolean', default: false },
    mutants: { type: 'boolean', default: false },
  },
})
const stage = await startStage()

/** @returns The finding, if there is one. */
async function check(root: string): Promise<string | undefined> {
  const result = await fc.check(contract(stage, await loadLibrary(root)), {
    numRuns: Number(values.count),
    seed: Number(values.seed),
    endOnFailure: !values.shrink,
  })
  console.log(
    `${result.numRuns} sequences, seed ${result.seed}: ${result.failed ? 'failed' : 'passed'}`,
  )
  if (!result.failed) return undefined
  const error = result.errorInstance as Error
  console.log(`  ${error.message}${error.cause ? `: ${inspect(error.cause)}` : ''}`)
  if (!values.mutants) console.log(fc.stringify(result.counterexample))
  return error.message
}

async function isCaught({ name, breaks, edits }: ClientMutant): Promise<boolean> {
  const root = mkdtempSync(join(tmpdir(), 'respcast-mutant-'))
  try {
    for (const path of ['package.json', 'shared', 'web/client', ...LIBRARY_FILES])
      cpSync(join(ROOT, path), join(root, path), { recursive: true })
    rmSync(join(root, 'web/client/tsconfig.json'))
    for (const [file, search, replace] of edits) {
      writeFileSync(
        join(root, file),
        mutated(readFileSync(join(root, file), 'utf8'), { name, file, search, replace }),
      )
    }
    console.log(name)
    return breaks.test((await check(root)) ?? '')
  } finally {
    rmSync(root, { recursive: true })
  }
}

let hasFailed = false
if (values.mutants) {
  for (const mutant of CLIENT_MUTANTS) if (!(await isCaught(mutant))) hasFailed = true
  console.log(hasFailed ? 'A mutant was not caught' : 'All mutants were caught')
} else hasFailed = (await check(ROOT)) !== undefined
await stage.stop()
process.exit(hasFailed ? 1 : 0)
