/**
 * A reconnect storm: 10,000 clients connect to a newly started server at once.
 *
 * In the scenario `storm`, each logs in, resumes a channel and joins a room, while 1,000 others receive messages. In `login`, each logs in
 * and subscribes. The servers alternate, and the tables show the median and range of the runs.
 *
 * `npm run bench -- storm [--only SCENARIOS --servers NAMES --runs N --clients N --against DIR --directive LINE --rsa]`. Separate scenarios
 * and server names with `|`. `--against` adds the build in another directory, and `--directive` adds a line to Respcast's configuration.
 * `--rsa` uses an RSA-2048 certificate instead of ECDSA P-256.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { makeCertificates, RSA } from '../../test/support/network/certificates.ts'
import { compile } from '../c-program.ts'
import { select, selectServers } from '../contenders.ts'
import { buildGenerator } from '../latency/generator.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { measureStorm, SCENARIOS, type Storm } from './measure.ts'

const SERVERS = ['Respcast', 'gateway', 'plain ws', 'Socket.IO with recovery']

const COLUMNS: Readonly<Record<string, (storm: Storm) => number | undefined>> = {
  'CPU per client, µs': (storm) => storm.cpuMicroseconds,
  'All live, s': (storm) => storm.seconds,
  "Others' p99, ms": (storm) => storm.others?.p99Ms,
  Retries: (storm) => storm.retries,
  'TLS sessions resumed': (storm) => storm.resumed,
  'Generator, cores': (storm) => storm.generatorBusy,
}

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    servers: { type: 'string', default: '' },
    runs: { type: 'string', default: '3' },
    clients: { type: 'string', default: '10000' },
    against: { type: 'string', default: '' },
    directive: { type: 'string', multiple: true, default: [] },
    rsa: { type: 'boolean', default: false },
  },
})

const folder = mkdtempSync(join(tmpdir(), 'storm-'))
const certificates = await makeCertificates(options.rsa ? RSA : undefined)
try {
  buildGenerator(folder)
  compile('storm/storm.c', folder)
  const usual = [...SERVERS, ...SERVERS.map((name) => `${name}, TLS`)]
  const servers = selectServers(certificates.server, options, usual)
  const settings = {
    folder,
    clients: Number(options.clients),
    others: 1_000,
    directives: options.directive,
  }
  process.stdout.write(`Node.js ${process.version}\n\n`)
  for (const scenario of select(SCENARIOS, options.only)) {
    const results = servers.map((server) => ({ server, storms: [] as Storm[] }))
    for (let run = 0; run < Number(options.runs); run++) {
      for (const { server, storms } of results) {
        try {
          storms.push(await measureStorm(server, scenario, settings))
        } catch (error) {
          process.stdout.write(`${server.name} failed: ${(error as Error).message}\n`)
          process.exitCode = 1
        }
      }
    }
    const rows = results.map(({ server, storms }) => [
      server.name,
      ...Object.values(COLUMNS).map((read) =>
        medianAndRange(storms.flatMap((storm) => read(storm) ?? [])),
      ),
    ])
    process.stdout.write(`${markdownTable([scenario.name, ...Object.keys(COLUMNS)], rows)}\n`)
  }
} finally {
  certificates.remove()
  rmSync(folder, { recursive: true })
}
