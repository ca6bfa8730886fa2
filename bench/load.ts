/** Builds and runs the load generator, `fanbench.c`. */
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Contender } from './scenarios.ts'
import { LOAD_CPU, type BenchServer } from './servers.ts'
import { benchToken } from './tokens.ts'

/** Output of the load generator. */
export interface LoadResult {
  readonly published: number
  readonly deliveries: number
  readonly payload: number
  readonly seconds: number
  readonly connect_s: number
  /** The `xgap` pushes; only with `--gaps 1`. */
  readonly gaps?: number
  readonly server_cpu_s: number
  readonly connect_cpu_s: number
  readonly relogins: number
  readonly relogin_cpu_s: number
  readonly rss_kb_peak: number
  readonly subs: number
  readonly kb_per_connection: number
  readonly bytes_per_subscription: number
  readonly latency_us?: { readonly p50: number; readonly p99: number; readonly p999: number }
}

/** A load whose connections stay open between its runs. */
export interface PacedLoad {
  /** @throws Error The generator has ended. */
  run(messages: number): Promise<LoadResult>
  stop(): void
}

const generator = buildLoad()
const token = benchToken()

function buildLoad(): string {
  const binary = join(mkdtempSync(join(tmpdir(), 'fanbench-')), 'fanbench')
  const source = join(import.meta.dirname, 'fanbench.c')
  const { status, stderr } = spawnSync('cc', ['-O2', '-o', binary, source])
  if (status !== 0) throw new Error(`cannot build the load generator: ${stderr.toString()}`)
  return binary
}

/** The arguments by which each login of the next load has a token of its own. @param lines The tokens. */
export function withTokens(lines: string): string[] {
  const file = `${generator}.tokens`
  writeFileSync(file, lines)
  return ['--tokens', file]
}

/** The arguments of `taskset`. */
function argumentsOf(contender: Contender, server: BenchServer, load: readonly string[]): string[] {
  const [, protocol = ''] = contender.split(' ')
  const speaks =
    contender === 'nats ws'
      ? ['--proto', 'natsws', '--port', String(server.port)]
      : ['ws', 'sse', 'http'].includes(protocol)
        ? ['--proto', protocol, '--port', String(server.httpPort), '--token', token]
        : ['--proto', 'resp3', '--port', String(server.port)]
  return ['-c', LOAD_CPU, generator, ...speaks, '--pid', String(server.pid), ...load]
}

/** Runs a load once. @returns Undefined if it failed; the reason is printed. */
export function runLoad(
  contender: Contender,
  server: BenchServer,
  load: readonly string[],
): LoadResult | undefined {
  const args = argumentsOf(contender, server, load)
  const { stdout, stderr } = spawnSync('taskset', args, { timeout: 120_000 })
  const line = stdout.toString().trim()
  if (line.startsWith('{')) return JSON.parse(line) as LoadResult
  process.stderr.write(`  ${contender}: ${stderr.toString().trim() || 'no result'}\n`)
  return undefined
}

/** Connects a load, which publishes whenever it is told to. */
export function paceLoad(
  contender: Contender,
  server: BenchServer,
  load: readonly string[],
): PacedLoad {
  const args = argumentsOf(contender, server, [...load, '--paced', '1'])
  const child = spawn('taskset', args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  return {
    run: async (messages) => {
      child.stdin.write(`${messages}\n`)
      const line = await lines.next()
      if (line.done === true) throw new Error(`the load of ${contender} has ended`)
      return JSON.parse(line.value) as LoadResult
    },
    stop: () => void child.kill(),
  }
}
