/**
 * Server CPU time and wire bytes per delivery of 2 kB of JSON, with and without `ws-permessage-deflate`. The settings alternate, each on
 * a new server after a warm-up. The table shows the median and range of the runs.
 *
 * `npm run bench -- compression [--runs N --seconds S --against DIR]`. `--against` adds the build in another directory.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { freePort } from '../../test/support/network/free-port.ts'
import { LOAD_CPU, startRespcast } from '../servers.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { measure, type Load, type Result } from './measure.ts'

/** Far below saturation, where batched writes would hide the cost of a delivery. */
const LOADS: readonly Load[] = [
  { subscribers: 100, rate: 50 },
  { subscribers: 1, rate: 500 },
]

const { values: options } = parseArgs({
  options: {
    runs: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '4' },
    against: { type: 'string', default: '' },
  },
})

async function trial(root: string, load: Load, setting: 'no' | 'yes'): Promise<Result> {
  const directives = [`ws-permessage-deflate ${setting}`]
  const server = await startRespcast(await freePort(), await freePort(), root, 0, directives)
  try {
    return await measure(server, load, Number(options.seconds))
  } finally {
    await server.stop()
  }
}

type Pair = Record<'off' | 'on', Result>

const COLUMNS: Record<string, (pair: Pair) => number> = {
  'CPU µs, off': ({ off }) => off.cpuMicros,
  'CPU µs, on': ({ on }) => on.cpuMicros,
  'on / off': ({ off, on }) => on.cpuMicros / off.cpuMicros,
  'bytes, off': ({ off }) => off.wireBytes,
  'bytes, on': ({ on }) => on.wireBytes,
}

const builds = [{ name: 'Respcast', root: join(import.meta.dirname, '../..') }]
if (options.against !== '') builds.push({ name: 'other build', root: options.against })

execFileSync('taskset', ['-acp', LOAD_CPU, `${process.pid}`])
process.stdout.write(`Node.js ${process.version}. Results are per delivery.\n\n`)
const rows: string[][] = []
for (const load of LOADS) {
  const results = builds.map((build) => ({ ...build, pairs: [] as Pair[] }))
  for (let run = 0; run < Number(options.runs); run++) {
    for (const { root, pairs } of results) {
      pairs.push({ off: await trial(root, load, 'no'), on: await trial(root, load, 'yes') })
    }
  }
  for (const { name, pairs } of results) {
    const cells = Object.values(COLUMNS).map((column) => medianAndRange(pairs.map(column), 3))
    rows.push([name, `${load.subscribers}`, `${load.rate}`, ...cells])
  }
}
process.stdout.write(
  markdownTable(['build', 'subscribers', 'messages/s', ...Object.keys(COLUMNS)], rows),
)
