/**
 * Times each feature through each interface, on small and large inputs: the median time until the caller has its result, in ms. Up to 50
 * publishes are in flight at once. The embedded server runs in this process, and the others are a separate one. The outbox has its own benchmark.
 *
 * `npm run bench -- interfaces [--only TEXT --runs 9 --gateway --against DIR]`. `--only` takes several texts, separated by `|`. `--gateway` puts
 * the separate server in front of Valkey, and leaves out the embedded one. `--against` measures the server and library of another build.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { freePort } from '../../test/support/network/free-port.ts'
import { SECRET } from '../../test/support/token/tokens.ts'
import { median } from '../statistics.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { withBed, type Bed } from '../volume/bed.ts'
import { Line, times } from '../volume/line.ts'
import { commandLine, http, library, page, resp, type Caller } from './callers.ts'
import { FEATURES, KEPT, ROOM_SIZES, type Feature } from './features.ts'

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    runs: { type: 'string', default: '9' },
    gateway: { type: 'boolean', default: false },
    against: { type: 'string', default: join(import.meta.dirname, '../..') },
  },
})

const root = resolve(options.against)
const RULES = { history: 'room:* count 10000 age 3600 bytes 16mb', presence: 'lobby:*' }

/** Publishes the kept messages and fills the rooms. */
async function fill({ backend }: Bed, connect: () => Line): Promise<void> {
  const admin = connect()
  for (const { channel, count, bytes } of KEPT)
    await admin.repeat(count, () => ['PUBLISH', channel, 'x'.repeat(bytes)])
  for (const size of ROOM_SIZES) {
    await times(size, 50, async (at) => {
      const line = connect()
      const token = await backend.token(`user-${at}`, { channels: [`lobby:${size}`] })
      await line.ask('HELLO', '3', 'AUTH', 'jwt', token)
      line.send('SUBSCRIBE', `lobby:${size}`)
      await line.ask('PING')
    })
  }
}

async function embedded(bed: Bed): Promise<Caller> {
  const { attach } = await import(join(root, 'dist/server/embed.js'))
  const [server, port] = [createServer(), await freePort()]
  const issuer = { 'jwt-issuer': 'bench', 'jwt-audience': 'bench', 'jwt-secret': SECRET.toString() }
  const directives = { ...RULES, ...issuer, port, dir: bed.folder('embedded') }
  const respcast = await attach(server, { directives, signals: false })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  await fill(bed, () => new Line(port))
  return { ...library(respcast), close: () => respcast.close().then(() => server.close()) }
}

/** The first runs warm up. */
async function cellOf(feature: Feature, caller: Caller): Promise<string> {
  const runs = Number(options.runs)
  const results: number[] = []
  while (results.length < (caller.isProcess ? 1 : 2) * runs) {
    const startMs = performance.now()
    const running = feature.run(caller)
    if (running === undefined) return ''
    await running
    results.push(performance.now() - startMs)
  }
  return medianAndRange([median(results.slice(-runs))])
}

const directives = Object.entries(RULES).map((words) => words.join(' '))
await withBed({ root, library: root, isGateway: options.gateway }, directives, async (bed) => {
  await fill(bed, () => bed.connect())
  const callers = {
    RESP: await resp(bed),
    WebSocket: await page(bed, 'websocket'),
    SSE: await page(bed, 'sse'),
    HTTP: await http(bed),
    Library: library(bed.backend),
    ...(!options.gateway && { Embedded: await embedded(bed) }),
    'Command line': commandLine(bed),
  }
  process.stdout.write(markdownTable(['ms', ...Object.keys(callers)], []))
  for (const feature of FEATURES) {
    if (!options.only.split('|').some((text) => feature.name.includes(text))) continue
    const cells = [feature.name]
    for (const caller of Object.values(callers)) cells.push(await cellOf(feature, caller))
    console.log(`| ${cells.join(' | ')} |`)
  }
  for (const caller of Object.values(callers)) await caller.close?.()
})
