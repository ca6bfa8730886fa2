/**
 * Writers commit and roll back calls of the outbox, while relays are killed and suspended, and PostgreSQL and the upstream restart.
 *
 * `npm run chaos -- outbox [--topology standalone,gateways,pgbouncer --rounds 5 --writers 8 --seed 1]`, with PostgreSQL, PgBouncer and a
 * `valkey-server`. Each round injects the faults of `--fault kill,stop,restart-postgres,restart-upstream,unknown-operation,open-transaction`.
 * Exits with 1 if a promise is violated.
 *
 * With `--mutants` it runs on copies of the server that have a bug, and exits with 1 unless each violates its promise.
 */
import { parseArgs } from 'node:util'
import { buildMutant, removeMutants } from '../mutants.ts'
import { FAULTS } from './faults.ts'
import { OUTBOX_MUTANTS } from './mutants.ts'
import { outboxChaos, type OutboxChaosOptions } from './outbox-chaos.ts'
import { TOPOLOGIES } from './stage.ts'

const { values } = parseArgs({
  options: {
    topology: { type: 'string', default: TOPOLOGIES.join() },
    fault: { type: 'string', default: Object.keys(FAULTS).join() },
    rounds: { type: 'string', default: '5' },
    writers: { type: 'string', default: '8' },
    seed: { type: 'string', default: '1' },
    mutants: { type: 'boolean', default: false },
  },
})

/** @returns The promises that were violated. */
async function run(options: OutboxChaosOptions): Promise<number[]> {
  const { violations, counts } = await outboxChaos({
    writers: Number(values.writers),
    seed: Number(values.seed),
    tell: (text) => console.log(`${(performance.now() / 1000).toFixed(1)} s  ${text}`),
    ...options,
  })
  console.log(`${options.topology}: ${JSON.stringify(counts)}, violations ${violations.length}`)
  const byPromise = Map.groupBy(violations, ({ promise }) => promise)
  for (const [promise, found] of byPromise)
    console.log(`  promise ${promise}, ${found.length} times: ${found[0].text}`)
  return [...byPromise.keys()]
}

let isPassed = true
if (values.mutants) {
  for (const [serial, mutant] of OUTBOX_MUTANTS.entries()) {
    const dist = buildMutant(mutant, serial)
    const broken = await run({ topology: 'gateways', faults: mutant.faults, dist })
    console.log(`${broken.includes(mutant.breaks) ? 'caught' : 'MISSED'}: ${mutant.name}`)
    isPassed &&= broken.includes(mutant.breaks)
  }
  removeMutants()
} else {
  for (const topology of values.topology.split(',') as OutboxChaosOptions['topology'][]) {
    const faults = values.fault.split(',')
    const broken = await run({ topology, faults, rounds: Number(values.rounds) })
    isPassed &&= broken.length === 0
  }
}
process.exit(isPassed ? 0 : 1)
