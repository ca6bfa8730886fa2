/**
 * The main benchmark: latency at fixed publish rates, and each server's capacity.
 *
 * `npm run bench -- latency [--only LOADS --servers NAMES --seconds S --against DIR --json FILE --chart FILE]`. Separate loads and server
 * names with `|`. `--against` adds the build in another directory, and `--chart` draws latency against rate as SVG.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { makeCertificates } from '../../support/certificates.ts'
import { isInstalled } from '../servers.ts'
import { drawChart } from './chart.ts'
import { contenders, type Contender } from './contenders.ts'
import { buildGenerator } from './generator.ts'
import { LOADS } from './loads.ts'
import { measureLoad, type Result } from './measure.ts'
import { formatResults } from './report.ts'

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    servers: { type: 'string', default: '' },
    seconds: { type: 'string', default: '1' },
    against: { type: 'string', default: '' },
    json: { type: 'string', default: '' },
    chart: { type: 'string', default: '' },
  },
})

function select<T extends { readonly name: string }>(all: readonly T[], names: string): T[] {
  if (names === '') return [...all]
  return names.split('|').map((name) => {
    const found = all.find((one) => one.name === name)
    if (found) return found
    throw new Error(`unknown name "${name}", expected: ${all.map((one) => one.name).join(' | ')}`)
  })
}

function isAvailable({ name, needs }: Contender): boolean {
  if (needs === undefined || isInstalled(needs)) return true
  process.stderr.write(`${name} is left out: ${needs} is not on PATH\n`)
  return false
}

const folder = mkdtempSync(join(tmpdir(), 'openload-'))
const certificates = await makeCertificates()
try {
  const all = contenders(certificates.server, options.against)
  const servers = select(all, options.servers).filter(isAvailable)
  const settings = { binary: buildGenerator(folder), seconds: Number(options.seconds) }
  const results: Record<string, Result[]> = {}
  process.stdout.write(
    `Node.js ${process.version}. Rates are messages per second, latencies p99.\n\n`,
  )
  for (const load of select(LOADS, options.only)) {
    const measured = await measureLoad(load, servers, settings)
    results[load.name] = measured
    process.stdout.write(formatResults(load, measured))
  }
  if (options.json !== '') writeFileSync(options.json, `${JSON.stringify(results, null, 2)}\n`)
  if (options.chart !== '') writeFileSync(options.chart, drawChart(results))
} finally {
  certificates.remove()
  rmSync(folder, { recursive: true })
}
