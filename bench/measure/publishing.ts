/**
 * Prints results about the publish hook, XPUBLISH and XREAD: `npm run measure -- publishing [TEXT]`, those whose
 * name has TEXT. Everything runs on loopback and shares the cores. The hook's endpoint runs in the process of the load.
 */
import { once } from 'node:events'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { systemClock } from '../../server/foundation/base/clock.ts'
import { mintToken } from '../../server/access/token/mint.ts'
import { connectRaw, type RawClient } from '../../test/support/wire/resp-client.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../../test/support/server.ts'
import { askNode, textOf } from '../../test/support/topologies/ask-node.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { GatewayProcess } from '../../test/support/topologies/gateway.ts'
import { startStandalone } from '../../test/support/topologies/standalone.ts'
import { nowMs, sleep, spread } from './figures.ts'

const PAYLOAD = 'm'.repeat(200)

type Command = () => string[]

let ids = 0
const publish =
  (channel: string): Command =>
  () => ['PUBLISH', channel, PAYLOAD]
const xpublish: Command = () => ['XPUBLISH', `id-${ids++}`, 'plain', PAYLOAD]

async function session(port: number, sub: string): Promise<RawClient> {
  const token = await mintToken(
    TEST_SECRET,
    {
      iss: TEST_ISSUER,
      aud: TEST_AUDIENCE,
      sub,
      claim: 'respcast',
      lifetimeSeconds: 3_600,
      grants: { channels: ['*'] },
    },
    systemClock,
  )
  const client = await connectRaw(port)
  await client.assertReply(['AUTH', 'jwt', token], '+OK\r\n')
  return client
}

async function many<T>(count: number, make: (at: number) => Promise<T>): Promise<T[]> {
  const made: T[] = []
  for (let at = 0; at < count; at++) made.push(await make(at))
  return made
}

/** @returns The milliseconds until the reply, which must be a count. */
async function roundTrip(client: RawClient, command: Command): Promise<number> {
  const beganMs = nowMs()
  client.command(...command())
  const reply = await client.takeLine()
  if (!reply.startsWith(':')) throw new Error(reply)
  return nowMs() - beganMs
}

/** One command at a time, after a warm-up. */
async function latency(client: RawClient, command: Command): Promise<string> {
  return spread((await many(8_000, () => roundTrip(client, command))).slice(3_000))
}

/** Each client sends one command at a time. @returns Messages per CPU second of each process. */
async function throughput(clients: RawClient[], command: Command, pids: number[]): Promise<string> {
  const run = (each: number) =>
    Promise.all(clients.map((one) => many(each, () => roundTrip(one, command))))
  await run(300)
  const before = pids.map(cpuSeconds)
  await run(1_000)
  const rates = pids.map((pid, at) => (clients.length * 1_000) / (cpuSeconds(pid) - before[at]!))
  return rates.map((rate) => Math.round(rate)).join(' and ')
}

function residentMb(pid: number): number {
  return Math.round(
    Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) / 1024,
  )
}

/** A standalone server whose hook for `fast` answers at once, and for `dead` never. */
async function withHooks(use: (server: GatewayProcess) => Promise<void>): Promise<void> {
  const endpoint = createServer((request, response) => {
    request.resume().on('end', () => request.url === '/fast' && response.writeHead(204).end())
  })
  await once(endpoint.listen({ port: 0, host: '127.0.0.1', backlog: 1_024 }), 'listening')
  const origin = `http://127.0.0.1:${(endpoint.address() as AddressInfo).port}`
  const secret = join(mkdtempSync(join(tmpdir(), 'respcast-bench-')), 'secret')
  writeFileSync(secret, `whsec_${randomBytes(32).toString('base64')}`, { mode: 0o600 })
  const hooks = ['fast', 'dead'].flatMap((name) => ['--publish-hook', name, `${origin}/${name}`])
  const server = await GatewayProcess.start({
    warmsUp: true,
    directives: [...hooks, '--publish-hook-secret-file', secret],
  })
  rmSync(dirname(secret), { recursive: true })
  try {
    await use(server)
  } finally {
    await server.stop()
    endpoint.close().closeAllConnections()
  }
}

async function fastHook({ port, pid }: GatewayProcess): Promise<void> {
  const clients = await many(32, (at) => session(port, `${at}`))
  for (const channel of ['plain', 'fast']) {
    const rate = await throughput(clients, publish(channel), [pid])
    console.log(
      `hook, channel ${channel}: ${await latency(clients[0]!, publish(channel))}; ${rate} per CPU second`,
    )
  }
}

async function deadHook({ port, pid }: GatewayProcess): Promise<void> {
  const bystander = await session(port, 'bystander')
  const clients = await many(5_000, (at) => session(port, `${at}`))
  const paced = async (): Promise<string> =>
    spread(await many(4_000, () => sleep(2).then(() => roundTrip(bystander, publish('plain')))))
  await latency(bystander, publish('plain'))
  console.log(`dead hook, idle: ${residentMb(pid)} MB; another channel: ${await paced()}`)
  // The same publishers on a channel without a hook show what their traffic costs by itself.
  for (const [channel, reply, rounds] of [
    ['plain', ':', 2],
    ['dead', '-TRYAGAIN', 5],
  ] as const) {
    const load = { isOver: false, replies: 0 }
    const loops = clients.map(async (client, at) => {
      await sleep(at / 2)
      while (!load.isOver) {
        const period = sleep(2_000 + (at % 1_000))
        client.command(...publish(channel)())
        if (!(await client.takeLine()).startsWith(reply)) throw new Error('an unexpected reply')
        load.replies++
        await period
      }
    })
    for (let round = 1; round <= rounds; round++) {
      const [beganMs, cpu, replies] = [nowMs(), cpuSeconds(pid), load.replies]
      const latencies = await paced()
      const seconds = (nowMs() - beganMs) / 1_000
      const rate = `${Math.round((load.replies - replies) / seconds)} replies a second`
      const share = `${Math.round((100 * (cpuSeconds(pid) - cpu)) / seconds)} % of a core`
      console.log(
        `5,000 publishers to ${channel}: ${residentMb(pid)} MB, ${rate}, ${share}; another channel: ${latencies}`,
      )
    }
    load.isOver = true
    await Promise.all(loops)
  }
}

async function withGateway(
  use: (gateway: GatewayProcess, upstream: { port: number; pid: number }) => Promise<void>,
): Promise<void> {
  const upstream = await startStandalone()
  const gateway = await GatewayProcess.start({
    warmsUp: true,
    upstream: upstream.url,
    directives: ['--history', 'room:*'],
  })
  try {
    await use(gateway, upstream.nodes[0]!)
  } finally {
    await gateway.stop()
    await upstream.stop()
  }
}

const MEASUREMENTS: Readonly<Record<string, () => Promise<void>>> = {
  'fast hook': () => withHooks(fastHook),
  'dead hook': () => withHooks(deadHook),
  xpublish: () =>
    withGateway(async ({ port, pid }, upstream) => {
      const direct = await connectRaw(upstream.port)
      console.log(`PUBLISH at the upstream itself: ${await latency(direct, publish('plain'))}`)
      const clients = await many(32, (at) => session(port, `${at}`))
      for (const command of [publish('plain'), xpublish]) {
        const rates = await throughput(clients, command, [pid, upstream.pid])
        console.log(
          `${command()[0]} at a gateway: ${await latency(clients[0]!, command)}; ${rates} per CPU second of gateway and upstream`,
        )
      }
      const key = '{respcast:default:data}:ids'
      const bytes = await askNode(upstream, 'MEMORY', 'USAGE', key, 'SAMPLES', '0')
      const total = await askNode(upstream, 'HGET', key, 'total')
      console.log(
        `an id takes ${Math.round(Number(bytes) / Number(textOf(total)))} bytes of the upstream`,
      )
    }),
  xread: () =>
    withGateway(async ({ port, pid }) => {
      const idle = async (): Promise<string> => {
        await sleep(15_000)
        const before = cpuSeconds(pid)
        await sleep(20_000)
        return `${((cpuSeconds(pid) - before) * 5).toFixed(2)} % of a core`
      }
      const clients = await many(1_000, () => connectRaw(port))
      console.log(`1,000 idle connections: ${await idle()}`)
      for (const [at, client] of clients.entries())
        client.command('XREAD', 'BLOCK', '0', 'STREAMS', `room:${at}`, '$')
      console.log(`1,000 blocked XREADs: ${await idle()}`)
      if (clients.some((client) => client.takeAll() !== '')) throw new Error('a read has ended')
    }),
}

for (const [name, measure] of Object.entries(MEASUREMENTS)) {
  if (name.includes(process.argv[2] ?? '')) await measure()
}
process.exit(0)
