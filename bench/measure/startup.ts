/**
 * Measures CPU time and elapsed time from the start of a process until it reports that it is ready, with the default configuration
 * and with the files of `respcast init`. Linux only.
 *
 * `npm run measure -- startup [--runs N --against DIR]`. `--against` alternates with the build in another directory.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { freePort } from '../../test/support/network/free-port.ts'
import { ROOT } from '../../test/support/process.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { median } from '../statistics.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { nowMs } from './figures.ts'

interface Start {
  readonly cpuMs: number
  readonly elapsedMs: number
}

/** The log line, or the end of the development profile's banner. */
const READY = /ready to accept connections|Press Ctrl-C/

const PATIENCE_MS = 60_000

async function start(root: string, configuration: 'default' | 'init'): Promise<Start> {
  const main = resolve(root, 'dist/server/main.js')
  const cwd = mkdtempSync(join(tmpdir(), 'respcast-startup-'))
  try {
    const args = [main]
    if (configuration === 'init') {
      execFileSync(process.execPath, [main, 'init'], { cwd })
      args.push('respcast.conf')
    }
    for (const flag of ['--port', '--http-port', '--admin-port'])
      args.push(flag, `${await freePort()}`)
    return await untilReady(args, cwd)
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

async function untilReady(args: readonly string[], cwd: string): Promise<Start> {
  const startMs = nowMs()
  const child = spawn(process.execPath, args, {
    cwd,
    env: { PATH: process.env['PATH'] },
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: PATIENCE_MS,
  })
  const exited = once(child, 'exit')
  try {
    let output = ''
    for await (const chunk of child.stdout) {
      output += String(chunk)
      if (READY.test(output))
        return { cpuMs: cpuSeconds(child.pid ?? 0) * 1000, elapsedMs: nowMs() - startMs }
    }
    throw new Error(`the server ended before it was ready: ${output}`)
  } finally {
    child.kill('SIGKILL')
    await exited
  }
}

const { values } = parseArgs({
  options: { runs: { type: 'string', default: '11' }, against: { type: 'string' } },
})
const roots = values.against === undefined ? [ROOT] : [ROOT, values.against]
const rows: string[][] = []
for (const configuration of ['default', 'init'] as const) {
  const builds = roots.map((root) => ({ root, cpu: [] as number[], elapsed: [] as number[] }))
  // Fills the file cache.
  for (const root of roots) await start(root, configuration)
  for (let run = 0; run < Number(values.runs); run++) {
    for (const { root, cpu, elapsed } of run % 2 === 0 ? builds : builds.toReversed()) {
      const { cpuMs, elapsedMs } = await start(root, configuration)
      cpu.push(cpuMs)
      elapsed.push(elapsedMs)
    }
  }
  const baselineMs = median(builds.at(-1)?.cpu ?? [])
  for (const [at, { cpu, elapsed }] of builds.entries()) {
    rows.push([
      configuration,
      at === 0 ? 'this build' : 'other build',
      medianAndRange(cpu, 3),
      `${Math.round((100 * median(cpu)) / baselineMs)} %`,
      medianAndRange(elapsed, 3),
    ])
  }
}
console.log(
  markdownTable(['Configuration', 'Build', 'CPU, ms', 'Relative CPU', 'Elapsed, ms'], rows),
)
