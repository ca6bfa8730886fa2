/**
 * Two gateways in front of Valkey under an open-loop load, with and without history, beside Socket.IO with its Redis Streams adapter. The
 * setups alternate, each run starts them anew, and the tables show the median and range of the runs.
 *
 * `npm run bench -- fleet [--only LOADS --servers NAMES --runs N --seconds S --rate N --against DIR]`. Separate names with `|`. `--rate` replaces
 * each load's messages per second, and `--against` adds the build in another directory.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { select } from '../contenders.ts'
import { buildGenerator } from '../latency/generator.ts'
import { median } from '../statistics.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { withDeployment, type Cost, type Deployment, type FleetLoad } from './measure.ts'
import { setups } from './setups.ts'

const LOADS: readonly FleetLoad[] = [
  { name: 'inbox', channels: 2_000, subscribers: 2_000, rate: 5_000 },
  { name: 'rooms', channels: 200, subscribers: 2_000, rate: 1_000 },
  // Messages leave by age instead of by count, as they do with many quiet channels.
  { name: 'sparse', channels: 15_000, subscribers: 15_000, rate: 2_000, limits: 'age 2' },
]

/** More than the default `count`, so that each measured message also removes one. */
const WARM_UP_PER_CHANNEL = 110
const WARM_UP_SECONDS = 5
const BURSTS = 3

interface Result extends Pick<Deployment, 'kilobytes'> {
  readonly steady: Cost
  readonly bursts: readonly Cost[]
}

const COLUMNS: Readonly<Record<string, (result: Result) => number | undefined>> = {
  "Subscribers' server, µs": ({ steady }) => steady.microseconds[1],
  'Other server, µs': ({ steady }) => steady.microseconds[2],
  'Valkey, µs': ({ steady }) => steady.microseconds[0],
  'Total, µs': ({ steady }) => steady.microseconds.reduce((sum, one) => sum + one),
  'p50, ms': ({ steady }) => steady.p50Ms,
  'p99, ms': ({ steady }) => steady.p99Ms,
  'Saturated: messages per CPU second of Valkey': ({ bursts }) =>
    median(bursts.map(({ published, cpu, seconds }) => published / cpu / seconds)),
  'Saturated: total, µs': ({ bursts }) =>
    median(bursts.map(({ microseconds }) => microseconds.reduce((sum, one) => sum + one))),
  'Server, kB per client': ({ kilobytes }) => kilobytes[1],
  'Valkey, kB per client': ({ kilobytes }) => kilobytes[0],
}

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    servers: { type: 'string', default: '' },
    runs: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '8' },
    rate: { type: 'string', default: '' },
    against: { type: 'string', default: '' },
  },
})

async function measure(deployment: Deployment, { channels, limits }: FleetLoad): Promise<Result> {
  for (let left = limits ? 0 : WARM_UP_PER_CHANNEL * channels; left > 0;) {
    left -= (await deployment.burst()).published
  }
  const bursts: Cost[] = []
  while (bursts.length < BURSTS) bursts.push(await deployment.burst())
  await deployment.restoreRoles()
  await deployment.steady(WARM_UP_SECONDS)
  const steady = await deployment.steady(Number(options.seconds))
  return { steady, bursts, kilobytes: deployment.kilobytes }
}

const folder = mkdtempSync(join(tmpdir(), 'openload-'))
try {
  const binary = buildGenerator(folder)
  process.stdout.write(`Node.js ${process.version}. CPU time is per published message.\n\n`)
  for (const usual of select(LOADS, options.only)) {
    const load = { ...usual, rate: Number(options.rate) || usual.rate }
    const entrants = select(setups(options.against), options.servers).map((setup) => {
      return { setup, results: [] as Result[] }
    })
    for (let run = 0; run < Number(options.runs); run++) {
      for (const { setup, results } of entrants) {
        results.push(await withDeployment(binary, setup, load, (one) => measure(one, load)))
      }
    }
    const rows = entrants.map(({ setup, results }) => [
      setup.name,
      ...Object.values(COLUMNS).map((read) =>
        medianAndRange(
          results.flatMap((result) => read(result) ?? []),
          3,
        ),
      ),
    ])
    const head = [`${load.name} at ${load.rate}/s`, ...Object.keys(COLUMNS)]
    process.stdout.write(`${markdownTable(head, rows)}\n`)
  }
} finally {
  rmSync(folder, { recursive: true })
}
