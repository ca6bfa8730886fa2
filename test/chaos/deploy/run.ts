/**
 * Restarts a single server with `history-save yes`, under a moderated chat with `retry`, an XREAD worker and streamed answers.
 *
 * `npm run chaos -- deploy [--server standalone|plugin --mode clean|crash --restarts 50 --pages 12 --rate 50 --seed 1]`
 *
 * - `--fault backup,old-dir`: cycles through these faults, in place of the mode's.
 * - `--ballast 32`: megabytes of further history. The default is 0 if all restarts are clean.
 * - `--down 5000`: milliseconds between an exit and the next start.
 * - `--directive 'history-save no'`: a further line of the configuration. This one must fail the run.
 *
 * Exits with 1 if a guarantee is violated, or if a fault never hit its moment.
 */
import { parseArgs } from 'node:util'
import { Dice } from '../../support/model/dice.ts'
import { deployChaos, type Restart } from './deploy-chaos.ts'
import { crashPlan, FAULTS, isClean, type Fault } from './faults.ts'

const { values } = parseArgs({
  options: {
    server: { type: 'string', default: 'standalone' },
    mode: { type: 'string', default: 'clean' },
    fault: { type: 'string' },
    restarts: { type: 'string', default: '50' },
    pages: { type: 'string', default: '12' },
    rate: { type: 'string', default: '50' },
    seed: { type: 'string', default: '1' },
    ballast: { type: 'string' },
    down: { type: 'string', default: '0' },
    directive: { type: 'string', multiple: true, default: [] },
  },
})

function oneOf<Name extends string>(value: string, names: readonly Name[]): Name {
  if (names.includes(value as Name)) return value as Name
  throw new Error(`'${value}' is not one of: ${names.join(', ')}`)
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`

function timesOf({ stoppedMs, listeningMs, liveMs }: Restart): [string, number][] {
  return [['stopped', stoppedMs], ['listening', listeningMs], ...Object.entries(liveMs)]
}

const [seed, length] = [Number(values.seed), Number(values.restarts)]
if (!(length > 0)) throw new Error('--restarts must be a positive number')
const cycle = (values.fault ?? 'clean')
  .split(',')
  .map((name) => oneOf(name, Object.keys(FAULTS) as Fault[]))
const faults =
  oneOf(values.mode, ['clean', 'crash']) === 'crash' && !values.fault
    ? crashPlan(length, new Dice(seed))
    : Array.from({ length }, (_, at) => cycle[at % cycle.length])

const { restarts, published, readers, answers, violations } = await deployChaos({
  server: oneOf(values.server, ['standalone', 'plugin']),
  seed,
  faults,
  pages: Number(values.pages),
  rate: Number(values.rate),
  ballastMb: Number(values.ballast ?? (faults.every(isClean) ? 0 : 32)),
  downMs: Number(values.down),
  directives: values.directive,
  onRestart(restart) {
    const times = timesOf(restart).map(([name, ms]) => `${name} ${seconds(ms)}`)
    console.log(
      `${restart.fault.padEnd(10)} ${restart.isNewEpoch ? 'new' : 'same'} epoch, ${times.join(', ')}`,
    )
  },
})

let isPassed = violations.length === 0
console.log(`\nrestarts ${restarts.length}`)
for (const name of new Set(faults)) {
  const own = restarts.filter(({ fault }) => fault === name)
  const hits = own.filter(({ isHit }) => isHit).length
  console.log(`  ${name}: ${hits} of ${own.length} hit`)
  isPassed &&= hits > 0
}
const times = restarts.filter(({ fault }) => fault === 'clean').flatMap(timesOf)
if (times.length > 0) console.log(`from SIGTERM until the last of ${values.pages} pages is live`)
for (const name of new Map(times).keys()) {
  const sorted = times.flatMap(([each, ms]) => (each === name ? ms : [])).sort((a, b) => a - b)
  console.log(
    `  ${name}: median ${seconds(sorted[sorted.length >> 1])}, maximum ${seconds(Math.max(...sorted))}`,
  )
}
const acknowledged = published.filter(({ outcome }) => outcome === 'resolved')
const gaps = readers.flatMap(({ seen }) => seen.filter(({ payload }) => payload === undefined))
console.log(
  `messages ${published.length}, acknowledged ${acknowledged.length}, readers ${readers.length}, gaps ${gaps.length}`,
)
console.log(
  `answers read ${answers.length}, whole ${answers.filter(({ outcome }) => outcome === 'end').length}`,
)
console.log(`violations ${violations.length}`)
for (const name of new Set(violations.map(({ guarantee }) => guarantee))) {
  for (const { detail } of violations.filter(({ guarantee }) => guarantee === name).slice(0, 5))
    console.log(`  ${name}: ${detail}`)
}
process.exit(isPassed ? 0 : 1)
