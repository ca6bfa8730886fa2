/**
 * Pages with `retry` and batching backends publish through gateways, while connections drop, gateways are killed, the hook fails and senders leave.
 *
 * `npm run chaos -- publish [--clients 500 --gateways 3 --rate 500 --bursters 30 --burst 300 --streams 30 --rounds 10 --rest 1000 --outage 3000 --seed 1]`, with a `valkey-server`. Each round injects
 * the faults of `--fault drop,kill,cut-upstream,script-flush,hook-down,hook-500`. Exits with 1 if a guarantee is violated, or if the run
 * missed a case, such as a lost reply.
 *
 * With `--against DIR`, every second gateway runs the build in that checkout, such as the previous release.
 * The gateways get the arguments after a further `--`, such as `--ws-publish-rate 50`.
 *
 * With `--mutants` it runs on copies of the server that have a bug, and exits with 1 unless each violates its guarantee.
 */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { percentile } from '../../../bench/statistics.ts'
import { buildMutant, removeMutants } from '../mutants.ts'
import { PUBLISH_MUTANTS } from './mutants.ts'
import { publishChaos, type PublishReport } from './publish-chaos.ts'
import { FAULTS } from './stage.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    clients: { type: 'string', default: '500' },
    gateways: { type: 'string', default: '3' },
    rate: { type: 'string', default: '500' },
    bursters: { type: 'string', default: '30' },
    burst: { type: 'string', default: '300' },
    streams: { type: 'string', default: '30' },
    fault: { type: 'string', default: Object.keys(FAULTS).join() },
    rounds: { type: 'string', default: '10' },
    rest: { type: 'string', default: '1000' },
    outage: { type: 'string', default: '3000' },
    seed: { type: 'string', default: '1' },
    against: { type: 'string' },
    mutants: { type: 'boolean', default: false },
  },
})

const options = {
  releasedDist: values.against && resolve(values.against, 'dist'),
  directives: positionals,
  seed: Number(values.seed),
  gateways: Number(values.gateways),
  clients: Number(values.clients),
  rate: Number(values.rate),
  bursters: Number(values.bursters),
  burst: Number(values.burst),
  streams: Number(values.streams),
  faults: values.fault.split(','),
  rounds: Number(values.rounds),
  restMs: Number(values.rest),
  outageMs: Number(values.outage),
  tell: (text: string) => console.log(`${(performance.now() / 1000).toFixed(1)} s  ${text}`),
}

function printSizes(name: string, sizes: readonly number[]): void {
  if (sizes.length === 0) return
  const most = sizes.reduce((a, b) => Math.max(a, b))
  console.log(
    `${name}: median ${percentile(sizes, 50)}, p90 ${percentile(sizes, 90)}, most ${most}`,
  )
}

function print({
  published,
  arrived,
  left,
  faults,
  wire,
  missed,
  violations,
}: PublishReport): void {
  const outcomes = published.map(({ outcome }) =>
    typeof outcome === 'object'
      ? `${outcome.reason}, ${outcome.mayBePublished ? 'maybe' : 'not'} published`
      : `${outcome}`,
  )
  console.log(
    `faults ${faults}, messages ${published.length}, arrived ${arrived}, repeats ${wire.repeats}, repeated batches ${wire.repeatedBatches}, senders that left ${left}`,
  )
  for (const outcome of new Set(outcomes)) {
    console.log(`  ${outcome}: ${outcomes.filter((one) => one === outcome).length}`)
  }
  printSizes('messages in a request', wire.batches)
  for (const [build, depths] of Object.entries(wire.depths))
    printSizes(`pipeline depth at ${build} gateways`, depths)
  console.log(`pipelines cut ${wire.cutPipelines}, retries at the other build ${wire.moved}`)
  for (const [prefix, count] of wire.errorsInPipelines)
    console.log(`  ${prefix} within a pipeline: ${count}`)
  for (const name of missed) console.log(`MISSED: ${name}`)
  console.log(`seed ${options.seed}, violations ${violations.length}`)
  for (const name of new Set(violations.map(({ guarantee }) => guarantee))) {
    const payloads = violations
      .filter(({ guarantee }) => guarantee === name)
      .map(({ payload }) => payload)
    console.log(`  ${name}, ${payloads.length} times: ${payloads.slice(0, 10).join(', ')}`)
  }
}

let isPassed = true
if (values.mutants) {
  for (const [serial, mutant] of PUBLISH_MUTANTS.entries()) {
    const report = await publishChaos({ ...options, dist: buildMutant(mutant, serial) })
    const isCaught = report.violations.some(({ guarantee }) => guarantee === mutant.breaks)
    print(report)
    console.log(`${isCaught ? 'caught' : 'MISSED'}: ${mutant.name}`)
    isPassed &&= isCaught
  }
  removeMutants()
} else {
  const report = await publishChaos(options)
  print(report)
  isPassed = report.violations.length === 0 && report.missed.length === 0
}
process.exit(isPassed ? 0 : 1)
