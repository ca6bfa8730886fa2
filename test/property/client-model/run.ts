/**
 * Checks the client library against a model of its contract: seeded sequences of events for two browsers and a real server, in virtual time.
 *
 * `npm run chaos -- client [--count N --seed S]`: N sequences (2,000) from seed S. Exits with 1 if one breaks the contract.
 *
 * - `--shrink` prints a shorter form of each such sequence.
 * - `--mode NAME` gives all pages one of the modes in `modes.ts`.
 * - `--mutants` plants faults one at a time, and exits with 1 unless the model finds each.
 */
import { parseArgs } from 'node:util'
import { ROOT } from '../../support/process.ts'
import { buildClient } from './build.ts'
import { CLIENT_MUTANTS } from './mutants.ts'
import { play, sequenceOf, shrunk } from './sequence.ts'

const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '2000' },
    seed: { type: 'string', default: '1' },
    mode: { type: 'string' },
    shrink: { type: 'boolean', default: false },
    mutants: { type: 'boolean', default: false },
  },
})
const seeds = Array.from({ length: Number(values.count) }, (_, at) => Number(values.seed) + at)

async function passes() {
  const build = await buildClient(ROOT)
  let failures = 0
  for (const seed of seeds) {
    const sequence = sequenceOf(seed, values.mode)
    const { violation } = await play(sequence, build)
    if (!violation) continue
    failures++
    console.log(`seed ${seed}: ${violation}`)
    const fails = async (shorter) => (await play(shorter, build)).violation === violation
    if (values.shrink) console.log(JSON.stringify(await shrunk(sequence, fails)))
  }
  console.log(`${seeds.length} sequences, ${failures} failed`)
  return failures === 0
}

async function isCaught(mutant) {
  const build = await buildClient(ROOT, mutant)
  for (const seed of seeds) {
    const { violation = '' } = await play(sequenceOf(seed, values.mode), build)
    if (!mutant.breaks.test(violation)) continue
    console.log(`${mutant.name}\n  seed ${seed}: ${violation}`)
    return true
  }
  console.log(`${mutant.name}\n  not caught`)
  return false
}

const results = []
if (values.mutants) for (const mutant of CLIENT_MUTANTS) results.push(await isCaught(mutant))
else results.push(await passes())
process.exit(results.every(Boolean) ? 0 : 1)
