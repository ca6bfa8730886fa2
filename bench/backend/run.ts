/**
 * Publishes from one backend process with many concurrent callers: `respcast/backend` beside node-redis, standalone and on a gateway.
 *
 * `npm run bench -- backend [--callers 200] [--bytes 200] [--rounds 5] [--seconds 3] [--only Standalone|Gateway] [--against <checkout>]`
 *
 * `--against` adds the library and server of another build. CPU time includes all threads, but not a gateway's Valkey. It needs Linux,
 * `taskset` and Valkey.
 */
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { freePort } from '../../test/support/network/free-port.ts'
import { ROOT } from '../../test/support/process.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { startGateway, startRedis, startRespcast, type BenchServer } from '../servers.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { BACKEND_DIRECTIVES, startCallers, type Callers } from './callers.ts'

const { values } = parseArgs({
  options: {
    callers: { type: 'string', default: '200' },
    bytes: { type: 'string', default: '200' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '3' },
    only: { type: 'string' },
    against: { type: 'string' },
  },
})

async function start(setup: string, root: string): Promise<BenchServer> {
  const [port, httpPort] = [await freePort(), await freePort()]
  if (setup === 'Valkey') return startRedis('valkey-server', port)
  return setup === 'Gateway'
    ? startGateway(port, httpPort, root, await freePort(), BACKEND_DIRECTIVES)
    : startRespcast(port, httpPort, root, 0, BACKEND_DIRECTIVES)
}

async function measure(setup: string, kind: string, root = ROOT): Promise<string[]> {
  const server = await start(setup, root)
  const settings = {
    kind,
    library: join(root, 'dist/server/backend.js'),
    port: server.port,
    url: `http://127.0.0.1:${server.httpPort}`,
    callers: Number(values.callers),
    bytes: Number(values.bytes),
  }
  let backend: Callers | undefined
  const samples: number[][] = []
  try {
    backend = await startCallers(settings)
    const pids = [backend.pid, server.pid]
    for (let round = 0; round <= Number(values.rounds); round++) {
      const [startMs, before] = [performance.now(), pids.map(cpuSeconds)]
      const count = await backend.publishFor(Number(values.seconds))
      const [own, served] = pids.map((pid, at) => ((cpuSeconds(pid) - before[at]) * 1e6) / count)
      // Round 0 warms up.
      if (round > 0)
        samples.push([(count * 1000) / (performance.now() - startMs), own, served, own + served])
    }
  } finally {
    await backend?.stop()
    await server.stop()
  }
  const client =
    kind === 'library'
      ? `respcast/backend${root === ROOT ? '' : ', other build'}`
      : `node-redis, ${kind}`
  return [
    setup,
    client,
    ...[0, 1, 2, 3].map((at) =>
      medianAndRange(
        samples.map((each) => each[at]),
        3,
      ),
    ),
  ]
}

const rows: string[][] = []
for (const setup of values.only ? [values.only] : ['Standalone', 'Gateway']) {
  rows.push(await measure(setup, 'library'), await measure(setup, 'XPUBLISH'))
  if (values.against) rows.push(await measure(setup, 'library', resolve(values.against)))
}
if (!values.only) rows.push(await measure('Valkey', 'PUBLISH'))
console.log(`Node.js ${process.version}, ${values.callers} callers, ${values.bytes} bytes\n`)
console.log(
  markdownTable(
    ['Server', 'Client', 'Publishes/s', 'Backend CPU, µs', 'Server CPU, µs', 'Both, µs'],
    rows,
  ),
)
