// @ts-check
import { parseArgs } from 'node:util'
import { runSteps } from './build/run-steps.mjs'
import { ROOT, STEPS } from './build/steps.mjs'

const USAGE = `Usage: node scripts/ensure-built.mjs [--force] [--quiet] [step ...]

Builds what is stale into dist/. With --force, as in npm run build, it also builds what is fresh.
With --quiet, it prints only warnings and the output of failed steps.
Steps, all by default: ${STEPS.map(({ name }) => name).join(', ')}`

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { force: { type: 'boolean' }, quiet: { type: 'boolean' }, help: { type: 'boolean' } },
})
const names = positionals.length > 0 ? positionals : STEPS.map(({ name }) => name)
const { force = false, quiet = false } = values
if (values.help) console.log(USAGE)
else if (!(await runSteps(ROOT, STEPS, { names, force, quiet }))) process.exitCode = 1
