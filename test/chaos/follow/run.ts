/**
 * Injects faults and planned operations into three gateways and their upstream, and checks the guarantees of history and presence. Exits with 1 if one is
 * violated, or if the followers do not recover.
 *
 * `npm run chaos -- history [--topology standalone|sentinel|cluster --program redis-server|valkey-server --faults N --fault NAMES
 * --seed N --dist FOLDER --previous FOLDER --dump FILE]`. test/chaos/README.md describes the faults.
 *
 * `npm run chaos -- history --mutants [--only TEXT]` removes one safeguard at a time, and exits with 1 if the checker misses that.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildMutant } from '../mutants.ts'
import { planOf } from '../plan.ts'
import { presenceFigures } from '../presence/figures.ts'
import { PRESENCE_MUTANTS } from '../presence/mutants.ts'
import { historyChaos, type HistoryChaosReport } from './history-chaos.ts'
import { mixFaults } from './mix.ts'
import { HISTORY_MUTANTS } from './mutants.ts'
import type { Round } from './trace.ts'

const { values } = parseArgs({
  options: {
    topology: { type: 'string', default: 'standalone' },
    program: { type: 'string', default: 'valkey-server' },
    faults: { type: 'string', default: '30' },
    fault: { type: 'string' },
    seed: { type: 'string', default: '1' },
    dist: { type: 'string' },
    previous: { type: 'string' },
    dump: { type: 'string' },
    mutants: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
  },
})

/** For each guarantee and fault. */
const MOST_SHOWN = 4

const topology = oneOf('topology', ['standalone', 'sentinel', 'cluster'])
const program = oneOf('program', ['valkey-server', 'redis-server'])
const seed = wholeNumber('seed')

// Exiting ends the servers too, which the default handling of a signal would leave running.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))
process.exit((await (values.mutants ? tryMutants() : run())) ? 0 : 1)

function oneOf<T extends string>(option: 'topology' | 'program', choices: readonly T[]): T {
  const choice = choices.find((one) => one === values[option])
  if (choice === undefined) throw new Error(`--${option} must be one of ${choices.join(', ')}`)
  return choice
}

function wholeNumber(option: 'seed' | 'faults'): number {
  if (!/^\d+$/.test(values[option])) throw new Error(`--${option} must be a whole number`)
  return Number(values[option])
}

/** @returns True if it passed. */
async function run(): Promise<boolean> {
  const { fault, dist, previous, dump } = values
  const faults =
    fault === undefined
      ? mixFaults(topology, wholeNumber('faults'), seed, previous !== undefined)
      : planOf(fault)
  const report = await historyChaos({
    ...{ topology, program, seed, faults, hasPresence: true, log: console.log },
    ...(dist === undefined ? {} : { dist: resolve(dist) }),
    previous: previous && resolve(previous),
  })
  print(report)
  if (dump !== undefined) writeFileSync(dump, JSON.stringify(report, abridge))
  return report.violations.length === 0 && report.failure === undefined
}

function abridge(key: string, value: unknown): unknown {
  const isLarge = typeof value === 'string' && value.startsWith('vvvv') && key !== 'text'
  return isLarge ? value.slice(-20) : value
}

function print({ trace, presence, violations, failure, version }: HistoryChaosReport): void {
  const { rounds, publishes, followed, revocations } = trace
  const events = followed.flatMap((one) => one.events)
  const gaps = events.filter(({ kind }) => kind === 'gap')
  const roundAt = (atMs: number) => rounds.findLast(({ startedMs }) => startedMs <= atMs)
  const figures = {
    faults: rounds.filter(({ fault }) => fault !== 'none').length,
    'accepted publishes': publishes.filter(({ outcome }) => outcome === 'accepted').length,
    'deliveries to followers': events.filter(({ kind }) => kind === 'message').length,
    'faults with a gap': new Set(gaps.map(({ atMs }) => roundAt(atMs))).size,
    'ms from the end of a fault to its last gap, at most': Math.round(
      Math.max(0, ...gaps.map(({ atMs }) => atMs - (roundAt(atMs)?.healedMs ?? atMs))),
    ),
    revocations: revocations.filter(({ repliedMs }) => repliedMs < Infinity).length,
    ...(presence && presenceFigures(presence)),
  }
  console.log(`${topology}, ${version}, seed ${seed}`)
  for (const [name, figure] of Object.entries(figures))
    console.log(`${String(figure).padStart(9)} ${name}`)
  printKinds(rounds.filter(({ fault, endedMs }) => fault !== 'none' && endedMs < Infinity))
  // One loss repeats for every message and client, and would hide the other violations.
  const counts = new Map<string, number>()
  for (const { guarantee, atMs, text } of violations) {
    const round = roundAt(atMs)
    const group = `${guarantee} ${round?.startedMs}`
    const count = counts.get(group) ?? 0
    counts.set(group, count + 1)
    if (count >= MOST_SHOWN) continue
    const when =
      round &&
      `${Math.round(atMs - round.startedMs)} ms into ${rounds.indexOf(round) + 1} ${round.fault}`
    console.log(`VIOLATION ${guarantee}: ${text} (${when ?? 'before the first fault'})`)
  }
  if (failure !== undefined)
    console.log(`FAILED in ${rounds.at(-1)?.fault ?? 'the start'}:`, failure)
  console.log(`${violations.length} violations`)
}

/** Prints how often each kind of fault struck, and its mean time with the recovery. */
function printKinds(rounds: readonly Round[]): void {
  const all = 'of all kinds'
  for (const name of [...new Set(rounds.map(({ fault }) => fault).toSorted()), all]) {
    const own = rounds.filter(({ fault }) => name === all || fault === name)
    if (own.length === 0) continue
    const totalMs = own.reduce((sum, { startedMs, endedMs }) => sum + endedMs - startedMs, 0)
    console.log(
      `${String(own.length).padStart(9)} ${name}, ${(totalMs / own.length / 1_000).toFixed(1)} s each`,
    )
  }
}

/** @returns True if the checker caught every mutant. */
async function tryMutants(): Promise<boolean> {
  let survivors = 0
  for (const [serial, mutant] of [...HISTORY_MUTANTS, ...PRESENCE_MUTANTS].entries()) {
    const { name, breaks, faults } = mutant
    if (!name.includes(values.only)) continue
    // A folder of this process, which parallel runs leave alone.
    const dist = buildMutant(mutant, process.pid)
    const { violations } = await historyChaos({
      topology: mutant.topology ?? 'standalone',
      program,
      seed,
      faults,
      dist,
      hasPresence: serial >= HISTORY_MUTANTS.length,
    })
    rmSync(dirname(dist), { recursive: true })
    const isCaught = violations.some(({ guarantee }) => guarantee === breaks)
    if (!isCaught) survivors++
    console.log(`${isCaught ? 'caught' : 'SURVIVES'}: ${name} (${breaks})`)
  }
  console.log(`${survivors} mutants survive`)
  return survivors === 0
}
