import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mutated, type Edit } from '../support/mutated.ts'
import { ROOT } from '../support/process.ts'
import type { ChaosOptions } from './chaos.ts'

/** A guard of the upstream that is taken out on purpose. */
export interface Mutant {
  /** What no longer holds. */
  readonly name: string
  /** A source file. */
  readonly file: string
  /** Occurs exactly once. */
  readonly search: string
  readonly replace: string
  /** Where it shows. */
  readonly topology: ChaosOptions['topology']
  readonly faults: readonly string[]
  /** Faults last long. */
  readonly isLong?: boolean
}

/** Each of them has to be caught. */
export const MUTANTS: readonly Mutant[] = [
  {
    name: 'a pattern gets its messages from its own cover alone',
    file: 'server/fleet/broker/redis/subscribing.ts',
    search: '(pattern) => interest.isUnder(pattern, source)',
    replace: '() => true',
    topology: 'standalone',
    faults: [],
  },
  {
    name: 'a subscription is confirmed when the upstream has confirmed it',
    file: 'server/fleet/broker/redis/interest.ts',
    search: 'if (missing === 0) {',
    replace: 'if (missing >= 0) {',
    topology: 'standalone',
    faults: ['kill'],
  },
  {
    name: 'a gap is told',
    file: 'server/fleet/broker/redis/gaps.ts',
    search: 'if (!gap.missing.delete(source) || gap.missing.size > 0)',
    replace: 'if (true)',
    topology: 'standalone',
    faults: ['kill-subscribers'],
  },
  {
    name: 'a gap begins at the last proof, and not when the end of the link is noticed',
    file: 'server/fleet/broker/redis/gaps.ts',
    search: 'const fromMs = toMs - (this.#clock.monotonicMs() - lastProofMs)',
    replace: 'const fromMs = toMs',
    topology: 'standalone',
    faults: ['one-way-down'],
    isLong: true,
  },
  {
    name: 'a beacon proves what was before it was sent, and not what is when it is read',
    file: 'server/fleet/broker/redis/liveness.ts',
    search: 'this.#provenMs = sentMs',
    replace: 'this.#provenMs = clock.monotonicMs()',
    topology: 'standalone',
    faults: ['kill-subscribers-unseen'],
  },
  {
    name: 'a gap lasts until the names are confirmed again',
    file: 'server/fleet/broker/redis/gaps.ts',
    search: 'toMs: Math.ceil(toMs)',
    replace: 'toMs: Math.ceil(fromMs)',
    topology: 'standalone',
    faults: ['kill-subscribers'],
  },
  {
    name: 'names are subscribed to again after a reconnect',
    file: 'server/fleet/broker/redis/interest.ts',
    search: 'if (linkOf(source) !== link)',
    replace: 'if (true)',
    topology: 'standalone',
    faults: ['kill-subscribers'],
  },
  {
    name: "the gateway's own subscriptions are taken from the number of PUBLISH",
    file: 'server/fleet/broker/redis/flight.ts',
    search: 'Math.max(this.#answer - this.#met, 0)',
    replace: 'this.#answer',
    topology: 'standalone',
    faults: [],
  },
  {
    name: 'PUBLISH is answered when the message has come back',
    file: 'server/fleet/broker/redis/flight.ts',
    search: 'if (this.#answer === undefined || !this.hasCome)',
    replace: 'if (this.#answer === undefined)',
    topology: 'standalone',
    faults: [],
  },
  {
    name: 'what was sent when the link broke is unknown',
    file: 'server/fleet/upstream/reply-queue.ts',
    search: '?.lost(at < sent)',
    replace: '?.lost(false)',
    topology: 'standalone',
    faults: ['one-way-down'],
    isLong: true,
  },
  {
    name: 'a silent link is noticed',
    file: 'server/fleet/broker/redis/liveness.ts',
    search: 'const SILENT_MS = 3_000',
    replace: 'const SILENT_MS = 3_000_000',
    topology: 'standalone',
    faults: ['one-way-down'],
    isLong: true,
  },
  {
    name: 'links follow the master',
    file: 'server/fleet/broker/redis/topology/single.ts',
    search: 'this.#node.connectTo(node)',
    replace: 'if (!this.#node.node) this.#node.connectTo(node)',
    topology: 'sentinel',
    faults: ['failover'],
  },
  {
    name: 'a shard channel whose slot has moved is subscribed to again',
    file: 'server/fleet/broker/redis/subscriber-link.ts',
    search: 'this.#user.lost(source)',
    replace: '',
    topology: 'cluster',
    faults: ['move-slot'],
  },
]

const FOLDER = join(ROOT, 'dist/mutants')

/**
 * Bundles a copy of the source with one change, as a release is bundled, in a folder where its packages are found.
 *
 * @throws Error What is to be changed is not there exactly once.
 */
export function buildMutant(mutant: Edit, serial: number): string {
  const root = join(FOLDER, `${serial}`)
  const dist = join(root, 'dist')
  rmSync(root, { recursive: true, force: true })
  mkdirSync(dist, { recursive: true })
  for (const part of ['server', 'shared', 'package.json', 'tsconfig.json'])
    cpSync(join(ROOT, part), join(root, part), { recursive: true })
  for (const part of ['page', 'console', 'client'])
    symlinkSync(join(ROOT, 'dist', part), join(dist, part))
  const path = join(root, mutant.file)
  writeFileSync(path, mutated(readFileSync(path, 'utf8'), mutant))
  execFileSync(process.execPath, [join(ROOT, 'scripts/build/bundle-server.mjs')], { cwd: root })
  return dist
}

/** Removes what {@link buildMutant} has built. */
export function removeMutants(): void {
  rmSync(FOLDER, { recursive: true, force: true })
}
