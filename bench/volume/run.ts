/**
 * Time, memory growth and the longest stall of another client, for each operation, ready-made route and console list. Each row runs at a
 * usual size and at ten times that, on a new server with a 256 MB heap and the default limits. "Wait" is the other client's longest round
 * trip, and "stall" the most CPU time that the measured process spent within one. One call precedes each row, and loads the server's validator.
 *
 * `npm run bench -- volume [--only TEXT --gateway --scales 1,10 --against DIR --library DIR]`. `--only` takes several texts, separated by `|`.
 * `--gateway` puts the server in front of Valkey. `--against` measures the build in another directory instead, and `--library` takes only
 * the backend library from one.
 */
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { markdownTable } from '../table.ts'
import { measure, type Result } from './measure.ts'
import { ROWS } from './rows.ts'

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    gateway: { type: 'boolean', default: false },
    scales: { type: 'string', default: '1,10' },
    against: { type: 'string', default: join(import.meta.dirname, '../..') },
    library: { type: 'string' },
  },
})

const COLUMNS: Record<string, keyof Result> = {
  'time, ms': 'timeMs',
  'CPU, ms': 'cpuMs',
  'memory, MB': 'growthMb',
  'wait, ms': 'waitMs',
  'stall, ms': 'stallMs',
}

const setup = {
  root: resolve(options.against),
  library: resolve(options.library ?? options.against),
  isGateway: options.gateway,
}
const rows = ROWS.filter(({ name }) => options.only.split('|').some((text) => name.includes(text)))
if (rows.length === 0) throw new Error(`no row matches --only ${options.only}`)

const shown = (values: readonly (number | undefined)[]): string =>
  values
    .map((value) => (value === undefined ? 'failed' : Math.round(value).toLocaleString('en-US')))
    .join(' / ')

process.stdout.write(markdownTable(['', 'size', ...Object.keys(COLUMNS)], []))
const failures: string[] = []
for (const row of rows) {
  const sizes = options.scales.split(',').map((scale) => Math.ceil(row.size * Number(scale)))
  const results: (Result | undefined)[] = []
  for (const size of sizes) {
    const failed = (error: Error): undefined =>
      void failures.push(`${row.name}, ${size} ${row.unit}: ${error.message}`)
    results.push(await measure(setup, row, size).catch(failed))
  }
  const cells = Object.values(COLUMNS).map((key) => shown(results.map((result) => result?.[key])))
  console.log(`| ${[row.name, `${shown(sizes)} ${row.unit}`, ...cells].join(' | ')} |`)
}
for (const failure of failures) console.error(failure)
// The library may still be retrying against a server that died.
process.exit(failures.length > 0 ? 1 : 0)
