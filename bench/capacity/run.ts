/**
 * A share of a million pages' work, on gateways in front of three Valkey primaries: single publishes with ids to inboxes that expire, page
 * loads with an inbox and five watched rooms, and rechecks. Each gateway gets what one of 40 would. The *data primary* has history, presence
 * and ids. Builds alternate, and all processes share the machine's cores. The last table is the sizing that follows for this build.
 *
 * `npm run bench -- capacity [option ...]`
 *
 *   --only NAME      `busy`: all work at a saturated data primary. `mix`: at one with time to spare. `kinds`: each kind of work alone.
 *   --beside DIR     Also measures the server that is built in another directory. May be repeated.
 *   --together       Runs the builds at the same time, so that a drift of the machine's speed cancels out of their ratio.
 *   --gateways N     2
 *   --pages N        1000 that are open.
 *   --seconds N      5 for each load, and as the age of the history.
 *   --runs N         3
 *   --io-threads N   1, as Valkey's default.
 *   --replicas       Gives each primary a replica.
 */
import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { median, pairedRatio } from '../statistics.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { startFleet } from './fleet.ts'
import { Meter } from './meter.ts'
import { prepare, ROUNDS, ROWS, TARGET, type Results, type Workload } from './rounds.ts'
import { sizingTable } from './sizing.ts'

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    beside: { type: 'string', multiple: true, default: [] },
    together: { type: 'boolean', default: false },
    gateways: { type: 'string', default: '2' },
    pages: { type: 'string', default: '1000' },
    seconds: { type: 'string', default: '5' },
    runs: { type: 'string', default: '3' },
    'io-threads': { type: 'string', default: '1' },
    replicas: { type: 'boolean', default: false },
  },
})
if (options.only !== undefined && !(options.only in ROUNDS))
  throw new Error(`--only takes one of ${Object.keys(ROUNDS).join(', ')}`)

const [gateways, seconds, pages] = [options.gateways, options.seconds, options.pages].map(Number)
const share = gateways / TARGET.gateways
const rates = {
  messages: TARGET.messages * share,
  loads: TARGET.loads * share,
  rechecks: TARGET.rechecks * share,
}
// The default limit lasts ten seconds at the target.
const workload: Workload = { rates, pages, seconds, maxIds: rates.messages * 10 }
const fleetOptions = {
  gateways,
  ioThreads: Number(options['io-threads']),
  hasReplicas: options.replicas,
  age: seconds,
  maxIds: workload.maxIds,
}

const others = options.beside.map((dir) => resolve(dir))
const builds: { meter: Meter; samples: Results[] }[] = []
const stops: (() => unknown)[] = []
try {
  for (const root of [join(import.meta.dirname, '../..'), ...others]) {
    const meter = new Meter(await startFleet(root, fleetOptions, (stop) => stops.push(stop)), pages)
    stops.push(() => meter.close())
    builds.push({ meter, samples: [await prepare(meter, workload)] })
  }
  for (const [name, round] of Object.entries(ROUNDS)) {
    for (let run = 0; (options.only ?? name) === name && run < Number(options.runs); run++) {
      const measure = async ({ meter, samples }: (typeof builds)[0]): Promise<unknown> =>
        samples.push(await round(meter, workload))
      if (options.together) await Promise.all(builds.map(measure))
      else for (const build of builds) await measure(build)
    }
  }
} finally {
  for (const stop of stops.toReversed()) await stop()
}

const valuesOf = (samples: readonly Results[], label: string): number[] =>
  samples.flatMap((results) => results[label] ?? [])
const own = builds[0].samples
const labels = [...new Set(own.flatMap((results) => Object.keys(results)))]
const rows = labels.map((label) => [
  label,
  ...builds.map(({ samples }) => medianAndRange(valuesOf(samples, label), 3)),
])
console.log(markdownTable(['', 'this build', ...others.map((dir) => basename(dir))], rows))
for (const [at, dir] of others.entries()) {
  const [ours, theirs] = [own, builds[at + 1].samples].map((each) => valuesOf(each, ROWS.busy))
  if (ours.length > 0)
    console.log(`Saturated, against ${basename(dir)}: ${pairedRatio(ours, theirs)}\n`)
}
if (options.only === undefined) {
  const medians = labels.map((label) => [label, median(valuesOf(own, label))])
  console.log(sizingTable(Object.fromEntries(medians), TARGET.pages * share))
}
