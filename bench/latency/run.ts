/**
 * The main benchmark: latency at fixed publish rates, and each server's capacity. Each run starts all servers anew, and they alternate
 * trial by trial. The tables show the median and range of the runs.
 *
 * `npm run bench -- latency [--only LOADS --servers NAMES --runs N --seconds S --against DIR --json FILE --chart FILE]`. Separate loads and server
 * names with `|`. `--against` adds the build in another directory, and `--chart` draws latency against rate as SVG.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { makeCertificates } from '../../test/support/network/certificates.ts'
import { select, selectServers } from '../contenders.ts'
import { drawChart } from './chart.ts'
import { buildGenerator } from './generator.ts'
import { LOADS } from './loads.ts'
import { measureLoad, type Result } from './measure.ts'
import { formatResults } from './report.ts'

const SERVERS = [
  'Respcast',
  'Valkey',
  'NATS',
  'Nchan',
  'Socket.IO',
  'plain ws',
  'gateway',
  'Respcast, TLS',
  'Valkey, TLS',
  'plain ws, TLS',
]

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    servers: { type: 'string', default: '' },
    runs: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '1' },
    against: { type: 'string', default: '' },
    json: { type: 'string', default: '' },
    chart: { type: 'string', default: '' },
  },
})

const folder = mkdtempSync(join(tmpdir(), 'openload-'))
const certificates = await makeCertificates()
try {
  const servers = selectServers(certificates.server, options, SERVERS)
  const settings = { binary: buildGenerator(folder), seconds: Number(options.seconds) }
  const results: Record<string, Result[]> = {}
  process.stdout.write(`Node.js ${process.version}. Rates are messages per second.\n\n`)
  for (const load of select(LOADS, options.only)) {
    const measured: Result[] = []
    for (let run = 0; run < Number(options.runs); run++) {
      measured.push(...(await measureLoad(load, servers, settings)))
    }
    results[load.name] = measured
    process.stdout.write(formatResults(load, measured))
  }
  if (options.json !== '') writeFileSync(options.json, `${JSON.stringify(results, null, 2)}\n`)
  if (options.chart !== '') writeFileSync(options.chart, drawChart(results))
} finally {
  certificates.remove()
  rmSync(folder, { recursive: true })
}
