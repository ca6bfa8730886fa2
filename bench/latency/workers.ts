/**
 * `npm run bench -- workers`: the inbox load on one gateway and on two workers, with the connections and CPU time of each process.
 * All of them share one core with Valkey, so this shows how the work is divided, not how it scales.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { gateway } from '../contenders.ts'
import { buildGenerator, connectGenerator } from './generator.ts'
import { INBOX } from './loads.ts'

const RATE = 4_000
const SECONDS = 5
const START_MS = 5_000

function childrenOf(pid: number): number[] {
  const text = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')
  return text.split(' ').filter(Boolean).map(Number)
}

async function measure(binary: string, workers: number): Promise<void> {
  const { server, target } = await gateway([`workers ${workers}`])
  try {
    // The first worker can serve before the second has synced, and the generator does not retry.
    await sleep(START_MS)
    const generator = await connectGenerator(binary, { ...target, pid: server.pid }, INBOX)
    try {
      await generator.run(RATE, SECONDS * 2)
      const pids = [server.pid, ...childrenOf(server.pid)]
      const before = pids.map(cpuSeconds)
      const { p99Ms, seconds } = await generator.run(RATE, SECONDS)
      process.stdout.write(`workers ${workers}: p99 ${p99Ms} ms\n`)
      for (const [at, pid] of pids.entries()) {
        const cores = ((cpuSeconds(pid) - (before[at] ?? 0)) / seconds).toFixed(2)
        const files = readdirSync(`/proc/${pid}/fd`).length
        const name = at === 0 ? 'main process' : `worker ${at - 1}`
        process.stdout.write(`  ${name}: ${files} open files, ${cores} cores\n`)
      }
    } finally {
      generator.stop()
    }
  } finally {
    await server.stop()
  }
}

const folder = mkdtempSync(join(tmpdir(), 'openload-'))
try {
  const binary = buildGenerator(folder)
  for (const workers of [1, 2]) await measure(binary, workers)
} finally {
  rmSync(folder, { recursive: true })
}
