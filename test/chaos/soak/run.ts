/**
 * Attacks a server with a heap of 256 MB in every way that is known, while honest clients publish and count.
 *
 * `npm run chaos -- soak [--seconds 60 --floods 6 --seed 1 --system-allocator --only TEXT]`. Exits with 1 if the server ends, if an
 * honest client misses a message or is closed, or if the server keeps memory. Latency depends on the machine, so it is only reported.
 *
 * The server runs on jemalloc, as deploy/ runs it, and its resident memory has to come back. glibc keeps what a flood took, so with
 * `--system-allocator` it only has to stop growing.
 */
import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { JEMALLOC } from '../../support/programs/allocator.ts'
import { takeSeats } from './processor.ts'
import { GROWTH, soak, type SoakReport } from './soak.ts'

/**
 * What attacks may add to the heap and buffers in use, in MB: the runtime keeps compiled code, and caches of fixed size fill up. One
 * hostile peer that is not let go of is more.
 */
const KEPT_MEGABYTES = 8

/** Longest wait for resident memory to come back. V8 shrinks the heap of a busy process 100 s after its last full collection. */
const CALM_SECONDS = 230

/** Faults of the server under attack. */
function faultsOf({
  crash,
  complaints,
  published,
  ping,
  megabytes,
  usedMegabytes,
}: SoakReport): string[] {
  const faults = [...complaints]
  if (crash !== undefined) faults.push(`the server ended: ${crash}`)
  if (published === 0) faults.push('no message was published')
  if (Number.isNaN(ping.worst)) faults.push('no PING was measured')
  if (usedMegabytes.after > usedMegabytes.before + KEPT_MEGABYTES)
    faults.push(`more than ${KEPT_MEGABYTES} MB are still in use`)
  const { afterFloods } = megabytes
  const half = afterFloods[Math.ceil(afterFloods.length / 2) - 1] ?? 0
  if (!isDeployed && (afterFloods.at(-1) ?? 0) > half * GROWTH)
    faults.push('each flood makes the process larger')
  if (isDeployed && Math.min(...megabytes.inCalm) > megabytes.before * GROWTH)
    faults.push('resident memory does not come back')
  return faults
}

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '60' },
    floods: { type: 'string', default: '6' },
    seed: { type: 'string', default: '1' },
    'system-allocator': { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
  },
})
const isDeployed = !values['system-allocator']
if (isDeployed && spawnSync(process.execPath, ['--version'], { env: JEMALLOC }).stderr.length > 0) {
  console.error('jemalloc is missing: install libjemalloc2, or pass --system-allocator')
  process.exit(1)
}
const seats = takeSeats()
const report = await soak({
  seconds: Number(values.seconds),
  floods: Number(values.floods),
  seed: Number(values.seed),
  restSeconds: 3,
  ...(isDeployed ? { allocator: JEMALLOC, calmSeconds: CALM_SECONDS } : {}),
  only: values.only,
  seats,
})
const { ping, ownPing, megabytes, usedMegabytes, rounds } = report
for (const [attack, count] of Object.entries(rounds))
  console.log(`${String(count).padStart(6)} rounds: ${attack}`)
console.log(`honest messages: ${report.published}, complaints: ${report.complaints.length}`)
console.log(
  seats.areApart
    ? 'the server has a processor of its own'
    : 'the server shares its processor (a second one and the right to raise priorities are missing)',
)
for (const [what, { median, p99, worst }] of [
  ['honest PING', ping],
  ['  without waiting for a processor', ownPing],
] as const)
  console.log(
    `${what}: median ${median.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms, worst ${worst.toFixed(1)} ms`,
  )
console.log(
  `longest turn of the event loop: ${report.longestTurnMs.toFixed(1)} ms of processor time`,
)
console.log(
  `resident: ${megabytes.before} MB before, ${megabytes.most} MB at most, ${megabytes.afterFloods.join(', ')} MB after the floods`,
)
if (megabytes.inCalm.length > 0)
  console.log(`then, every ten seconds: ${megabytes.inCalm.join(', ')} MB`)
console.log(
  `in use after a collection: ${usedMegabytes.before.toFixed(1)} MB before, ${usedMegabytes.after.toFixed(1)} MB afterwards`,
)
console.log(`log: ${report.logLinesPerSecond} lines a second`)
for (const line of report.longTurns) console.log(line)
const faults = faultsOf(report)
for (const fault of faults) console.log(`FAULT: ${fault}`)
process.exit(faults.length === 0 ? 0 : 1)
