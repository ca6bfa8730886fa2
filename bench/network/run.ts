/**
 * The APIs that the manual teaches, over a network with latency and in front of Valkey, beside Socket.IO and node-redis.
 *
 * `npm run bench -- network [--only PARTS] [--runs 3] [--seconds 5] [--against DIR] [--screenshots DIR]`. Separate parts with `|`:
 *
 * - `round-trips`: a page's load, new channels, publishes, presence, a recheck and a reconnect, in Chromium
 * - `upstream`: CPU time and commands for each message of 200 callers, in runs of `--seconds`
 * - `memory`: Valkey's memory for each remembered id
 * - `cursor`: the lag of a cursor between two React pages. `--screenshots` saves the second page.
 *
 * `--against` adds another built checkout. It needs Linux, `taskset`, Valkey and Chromium.
 */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { ROOT } from '../../test/support/process.ts'
import { select } from '../contenders.ts'
import { cursorTable } from './cursor.ts'
import { idMemoryTable } from './id-memory.ts'
import { respcastOf, SOCKET_IO, type Build } from './products.ts'
import { roundTripTable } from './round-trips.ts'
import { upstreamTable } from './upstream.ts'

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    runs: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '5' },
    against: { type: 'string' },
    screenshots: { type: 'string' },
  },
})
const [runs, seconds] = [Number(values.runs), Number(values.seconds)]
if (!(runs > 0 && seconds > 0)) throw new Error('--runs and --seconds must be positive numbers')

const parts = select(
  [
    { name: 'round-trips', table: () => roundTripTable(products, runs) },
    { name: 'upstream', table: () => upstreamTable(builds, runs, seconds) },
    { name: 'memory', table: () => idMemoryTable(builds) },
    { name: 'cursor', table: () => cursorTable(products, runs, values.screenshots) },
  ],
  values.only,
)
const builds: Build[] = [{ name: 'Respcast', root: ROOT }]
if (values.against) builds.push({ name: 'Other build', root: resolve(values.against) })
const products = [...builds.map(respcastOf), SOCKET_IO]
console.log(`Node.js ${process.version}. Cells show the median and range of ${runs} runs.\n`)
for (const { table } of parts) console.log(await table())
