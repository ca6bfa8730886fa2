/**
 * Checks that every page that says `live` equals the database: seeded runs of an application on two embedded instances, in virtual time.
 *
 * `npm run chaos -- live [--count N --seed S]`: N runs (2,000) from seed S. Exits with 1 if a page breaks its bound, ends wrong, or keeps sending requests.
 *
 * - `--fault NAME` and `--view NAME`, each repeatable, choose from `sequence.ts` and `views.ts`.
 * - `--against DIR` runs the sources of another checkout.
 * - `--mutants` plants faults one at a time, and exits with 1 unless the model finds each.
 */
import { spawnSync } from 'node:child_process'
import { registerHooks } from 'node:module'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { mutated } from '../../support/mutated.ts'
import { ROOT } from '../../support/process.ts'
import { MUTANTS } from './mutants.ts'

const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '2000' },
    seed: { type: 'string', default: '1' },
    fault: { type: 'string', multiple: true },
    view: { type: 'string', multiple: true },
    against: { type: 'string' },
    mutants: { type: 'boolean', default: false },
    mutant: { type: 'string' },
  },
})

// A process loads each module once, so each mutant has its own.
if (values.mutants) {
  const args = [import.meta.filename, '--count', values.count, '--seed', values.seed, '--mutant']
  const results = MUTANTS.map(({ name }) =>
    spawnSync(process.execPath, [...args, name], { stdio: 'inherit' }),
  )
  process.exit(results.every(({ status }) => status === 0) ? 0 : 1)
}

const mutant = MUTANTS.find(({ name }) => name === values.mutant)
const urlOf = (...parts) => pathToFileURL(join(...parts)).href
const sources = ['server/', 'shared/', 'web/']
registerHooks({
  resolve(specifier, context, next) {
    const found = next(specifier, context)
    const folder = sources.find((each) => found.url.startsWith(urlOf(ROOT, each)))
    if (!folder || !values.against) return found
    return {
      ...found,
      url: found.url.replace(urlOf(ROOT, folder), urlOf(resolve(values.against), folder)),
    }
  },
  load(url, context, next) {
    const loaded = next(url, context)
    const isEdited = mutant && url === urlOf(ROOT, mutant.file)
    return isEdited
      ? { ...loaded, source: mutated(Buffer.from(loaded.source).toString(), mutant) }
      : loaded
  },
})
// In a page, that is a line in the console. Other sources may leave a failed load to it.
if (values.against) process.on('unhandledRejection', () => undefined)

const { play } = await import('./sequence.ts')
let failures = 0
for (let seed = Number(values.seed); seed < Number(values.seed) + Number(values.count); seed++) {
  const violation = await play(seed, { faults: values.fault, views: values.view })
  if (!violation || mutant?.breaks.test(violation) === false) continue
  console.log(`${mutant ? `${mutant.name}\n  ` : ''}seed ${seed}: ${violation}`)
  if (mutant) process.exit(0)
  failures++
}
console.log(mutant ? `${mutant.name}\n  not caught` : `${values.count} runs, ${failures} failed`)
process.exit(mutant || failures > 0 ? 1 : 0)
