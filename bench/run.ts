/**
 * Compares this server with others: one server at a time on one core, the load on another, in turns, several rounds.
 *
 * `npm run bench -- throughput [--rounds N --only TEXT --skip TEXT --servers NAMES --against DIR --scale X --slices N --json FILE]`. Servers that are not
 * installed are left out. `--only` takes several texts, separated by `|`, and `--servers` parts of their names, separated by
 * commas. With `--against` the other servers are the build in that directory, one commit against another, Valkey and NATS.
 * `--scale 0.2` sends a fifth of the messages, for many short rounds. Quote ratios: they hold where absolute figures of a shared
 * machine do not.
 *
 * `--slices 20` compares throughput and warm latency in pairs: all servers of a round stay up, and take 20 turns of a short load each. The speed of a
 * shared machine drifts within seconds, so only neighbouring slices can show a difference of a few percent.
 *
 * `--only history:` runs the scenarios in `history/`. They choose their own servers and run once. `--scale` also shrinks their clients and
 * durations, and `--rounds`, `--slices`, `--servers` and `--against` do not apply. `--only 'gateway history'` runs those with two gateways in
 * front of the first `valkey-server` on PATH. `--only presence:` runs the scenarios in `presence/` in the same way.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { freePort } from '../test/support/network/free-port.ts'
import { formatReport, valuesOf } from './history/report.ts'
import { HISTORY_SCENARIOS } from './history/scenarios.ts'
import { paceLoad, runLoad, withTokens, type LoadResult, type PacedLoad } from './load.ts'
import { PRESENCE_SCENARIOS } from './presence/scenarios.ts'
import { median, pairedRatio } from './statistics.ts'
import { SCENARIOS, type Contender, type Measure, type Scenario } from './scenarios.ts'
import {
  isInstalled,
  startBareNode,
  startGateway,
  startNats,
  startRedis,
  startRespcast,
  type BenchServer,
} from './servers.ts'

/** Measures of which the smaller figure is the better one. */
const LESS_IS_BETTER: readonly Measure[] = ['p99', 'memory', 'subscription memory']

/** All figures of one scenario: by contender, one a round. */
type Figures = Map<Contender, number[]>

/** The root of the repository that holds this file. */
const OWN_ROOT = join(import.meta.dirname, '..')

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    only: { type: 'string', default: '' },
    skip: { type: 'string', default: '' },
    against: { type: 'string', default: '' },
    scale: { type: 'string', default: '1' },
    slices: { type: 'string', default: '0' },
    json: { type: 'string', default: '' },
    servers: { type: 'string', default: '' },
  },
})

async function startFor(contender: Contender): Promise<BenchServer> {
  const [port, httpPort] = [await freePort(), await freePort()]
  switch (contender) {
    case 'respcast tcp':
    case 'respcast ws':
    case 'respcast sse':
    case 'respcast http':
      return startRespcast(port, httpPort, OWN_ROOT)
    case 'against tcp':
    case 'against ws':
      return startRespcast(port, httpPort, options.against)
    case 'gateway tcp':
    case 'gateway ws':
      return startGateway(port, httpPort, OWN_ROOT, await freePort())
    case 'valkey':
      return startRedis('valkey-server', port)
    case 'redis':
      return startRedis('redis-server', port)
    case 'nats ws':
      return startNats(port, httpPort)
    case 'bare node':
      return startBareNode(port)
  }
}

const PROGRAMS: Partial<Record<Contender, string>> = {
  valkey: 'valkey-server',
  'gateway tcp': 'valkey-server',
  'gateway ws': 'valkey-server',
  redis: 'redis-server',
  'nats ws': 'nats-server',
}

/** The servers to run: with `--against` both builds in turn and the peers, else the scenario's own list. */
function contendersOf({ against }: Scenario): readonly Contender[] {
  const all = options.against === '' ? against : withBuild(against)
  const wanted = options.servers.split(',').filter((name) => name !== '')
  return wanted.length === 0 ? all : all.filter((one) => wanted.some((name) => one.includes(name)))
}

/** Both builds of Respcast, transport by transport, and the servers that ratios are quoted to. */
function withBuild(contenders: readonly Contender[]): readonly Contender[] {
  const both: Contender[] = []
  if (contenders.includes('respcast tcp')) both.push('respcast tcp', 'against tcp')
  if (contenders.includes('respcast ws')) both.push('respcast ws', 'against ws')
  return [...both, ...contenders.filter((one) => one === 'valkey' || one === 'nats ws')]
}

function isAvailable(contender: Contender): boolean {
  const program = PROGRAMS[contender]
  return program === undefined || isInstalled(program)
}

/** The figure of one run; for CPU time the server's, in seconds. */
function figureOf(result: LoadResult, kind: Measure): number {
  const cpu = result.server_cpu_s
  switch (kind) {
    case 'deliveries':
      return result.deliveries / cpu
    case 'publishes':
      return result.published / cpu
    case 'bytes':
      return (result.deliveries * result.payload) / cpu
    case 'p99':
      return result.latency_us?.p99 ?? Number.NaN
    case 'memory':
      return result.kb_per_connection
    case 'subscription memory':
      return result.bytes_per_subscription
    case 'connects':
      return result.subs / result.connect_cpu_s
    case 'relogins':
      return result.relogins / result.relogin_cpu_s
  }
}

/** Brings the code to speed before a load that is measured; servers in C need none, and get the same. */
const WARM_UP = ['--subs', '50', '--pipeline', '64', '--messages', '60000']

function warmUp(contender: Contender, server: BenchServer): void {
  if (contender !== 'bare node' && contender !== 'respcast http')
    runLoad(contender, server, WARM_UP)
}

/** Measures of memory, taken on a server that has just been started. */
const COLD: readonly Measure[] = ['memory', 'subscription memory']

/** The arguments of the load, its number of messages scaled. */
function loadOf({ load, messages }: Scenario, contender: Contender): readonly string[] {
  const at = load.indexOf('--messages')
  const count = messages?.[contender] ?? Number(load[at + 1])
  if (at < 0 || count <= 1) return load
  return [...load, '--messages', String(Math.ceil(count * Number(options.scale)))]
}

async function measure(scenario: Scenario, rounds: number): Promise<Figures> {
  const figures: Figures = new Map()
  for (let round = 0; round < rounds; round++) {
    for (const contender of contendersOf(scenario)) {
      if (!isAvailable(contender)) continue
      const server = await startFor(contender)
      const { tokens, isCold = COLD.includes(scenario.measure), rehearsals = 1 } = scenario
      const run = async (): Promise<LoadResult | undefined> => {
        const own = tokens ? withTokens(tokens()) : []
        // The server has to close the connections of the run before, which is no part of a login.
        if (tokens) await sleep(500)
        return runLoad(contender, server, [...loadOf(scenario, contender), ...own])
      }
      try {
        if (!isCold) {
          warmUp(contender, server)
          // Figures are those of a server that has run under this load: compiling for it takes half a second of its core.
          for (let at = 0; at < rehearsals; at++) await run()
        }
        const result = await run()
        const known = figures.get(contender) ?? []
        figures.set(contender, result ? [...known, figureOf(result, scenario.measure)] : known)
      } finally {
        await server.stop()
      }
    }
  }
  return figures
}

/** Time between the starts of two loads that mostly wait, in ms: they open their connections one after the other. */
const STAGGER_MS = 4_000

/** As {@link measure}, for a load that mostly waits: the servers of a round wait side by side. */
async function measureIdle(scenario: Scenario, rounds: number): Promise<Figures> {
  const contenders = contendersOf(scenario).filter(isAvailable)
  const figures: Figures = new Map(contenders.map((contender) => [contender, []]))
  const measureOne = async (contender: Contender, at: number): Promise<void> => {
    await sleep(at * STAGGER_MS)
    const server = await startFor(contender)
    const load = paceLoad(contender, server, scenario.load)
    try {
      figures.get(contender)?.push(figureOf(await load.run(0), scenario.measure))
    } finally {
      load.stop()
      await server.stop()
    }
  }
  for (let round = 0; round < rounds; round++) await Promise.all(contenders.map(measureOne))
  return figures
}

const PAIRED: readonly Measure[] = ['deliveries', 'publishes', 'bytes', 'p99']

/** A slice has this part of the messages of a load; at a fixed rate, one second. */
const SLICE_PART = 1 / 10

/** Slices that run before any is measured, so that the code is compiled. */
const UNMEASURED_SLICES = { throughput: 15, latency: 5 }

function isSliced({ measure: kind, isCold }: Scenario): boolean {
  return Number(options.slices) > 0 && PAIRED.includes(kind) && isCold !== true
}

/** As {@link measure}, with one figure for each slice. Each round has new processes: the compiler treats no two alike. */
async function measureSlices(scenario: Scenario, rounds: number): Promise<Figures> {
  const contenders = contendersOf(scenario).filter(isAvailable)
  const figures: Figures = new Map(contenders.map((contender) => [contender, []]))
  for (let round = 0; round < rounds; round++) {
    const running: {
      contender: Contender
      server: BenchServer
      load: PacedLoad
      messages: number
    }[] = []
    try {
      // Rotated, so that no server always starts first.
      const first = round % contenders.length
      for (const contender of [...contenders.slice(first), ...contenders.slice(0, first)]) {
        const server = await startFor(contender)
        warmUp(contender, server)
        const args = loadOf(scenario, contender)
        const messages = Math.ceil(Number(args.at(-1)) * SLICE_PART)
        const load = paceLoad(contender, server, [...args, '--seconds', '1'])
        running.push({ contender, server, load, messages })
      }
      for (
        let slice = -UNMEASURED_SLICES[scenario.measure === 'p99' ? 'latency' : 'throughput'];
        slice < Number(options.slices);
        slice++
      ) {
        // In one order: back and forth, the first and the last would run twice in a row, and find their caches warm.
        for (const { contender, load, messages } of running) {
          const result = await load.run(messages)
          if (slice >= 0) figures.get(contender)?.push(figureOf(result, scenario.measure))
        }
      }
    } finally {
      for (const { server, load } of running) {
        load.stop()
        await server.stop()
      }
    }
  }
  return figures
}

/** The round that others disturbed least: noise of a shared machine only ever makes a figure worse. */
function best(values: readonly number[], kind: Measure): number {
  return LESS_IS_BETTER.includes(kind) ? Math.min(...values) : Math.max(...values)
}

function format(value: number, kind: Measure): string {
  if (Number.isNaN(value)) return '-'
  if (kind === 'memory' || kind === 'p99') return value.toFixed(1)
  if (kind === 'subscription memory' || kind === 'connects' || kind === 'relogins')
    return value.toFixed(0)
  if (kind === 'bytes') return `${(value / 1e6).toFixed(0)} MB`
  return value >= 1e6 ? `${(value / 1e6).toFixed(2)} M` : `${(value / 1e3).toFixed(0)} k`
}

function row(scenario: Scenario, figures: Figures): string {
  const cells = [...figures].map(([contender, values]) => {
    const value = median(values)
    const counterpart = contender === 'against ws' ? 'respcast ws' : 'respcast tcp'
    const ownValues = figures.get(counterpart) ?? figures.get('respcast ws') ?? []
    const ratioOf = (pick: typeof best): string =>
      (pick(ownValues, scenario.measure) / pick(values, scenario.measure)).toFixed(2)
    const isOwn =
      contender === 'respcast tcp' ||
      figures.size === 1 ||
      (options.against !== '' && contender === 'respcast ws')
    const compared = isSliced(scenario)
      ? pairedRatio(ownValues, values)
      : `${ratioOf(median)}x, best rounds ${ratioOf(best)}x`
    const ratio = isOwn ? '' : ` (ours ${compared})`
    const [least, most] = [Math.min(...values), Math.max(...values)].map((one) =>
      format(one, scenario.measure),
    )
    const spread = isSliced(scenario) ? '' : ` [${least} to ${most}]`
    return `${contender} ${format(value, scenario.measure)}${spread}${ratio}`
  })
  return `${scenario.name.padEnd(50)} ${cells.join('   ')}`
}

function isSelected({ name }: { readonly name: string }): boolean {
  if (options.skip !== '' && name.includes(options.skip)) return false
  return options.only.split('|').some((text) => name.includes(text))
}

const rounds = Number(options.rounds)
const results: Record<string, Record<string, readonly number[]>> = {}
process.stdout.write(
  'Medians, and ratios of medians and of best rounds; deliveries, publishes and bytes per second of the server’s CPU time; the load on another core.\n',
)
for (const scenario of SCENARIOS.filter(isSelected)) {
  const method = isSliced(scenario)
    ? measureSlices
    : scenario.load.includes('--settle')
      ? measureIdle
      : measure
  const figures = await method(scenario, rounds)
  results[scenario.name] = Object.fromEntries(figures)
  process.stdout.write(`${row(scenario, figures)}\n`)
}
for (const { name, run } of [...HISTORY_SCENARIOS, ...PRESENCE_SCENARIOS].filter(isSelected)) {
  const report = await run(Number(options.scale))
  results[name] = valuesOf(report)
  process.stdout.write(`${name}\n${formatReport(report)}`)
}
if (options.json !== '') writeFileSync(options.json, `${JSON.stringify(results, null, 2)}\n`)
