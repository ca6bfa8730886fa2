/**
 * Measures finding and disconnecting a user in the console, with three gateways in front of Valkey, and what that does to the latency of
 * other clients.
 *
 *     npm run measure -- console-fleet [--connections 10000] [--rounds 15] [--shots folder]
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { WebSocket } from 'ws'
import { launchChromium } from '../../test/browser/chromium.ts'
import { ADMIN, openConsole, type ConsolePage } from '../../test/browser/console-page.ts'
import {
  connectRaw,
  connectWebSocket,
  encodeCommand,
  type RawWebSocket,
} from '../../test/support/wire/resp-client.ts'
import { askNode } from '../../test/support/topologies/ask-node.ts'
import { GatewayProcess } from '../../test/support/topologies/gateway.ts'
import { startStandalone } from '../../test/support/topologies/standalone.ts'
import { nowMs, sleep, spread } from './figures.ts'

const NAMES = ['one', 'two', 'three']
const UNLIMITED = ['--ws-max-connections-per-ip', '0', '--http-connection-rate-per-ip', '0']
const PROBE_MS = 5
const QUIET_MS = 10_000
const BATCH = 100

const { values: options } = parseArgs({
  options: {
    connections: { type: 'string', default: '10000' },
    rounds: { type: 'string', default: '15' },
    shots: { type: 'string' },
  },
})
const count = Number(options.connections)
const subjectOf = (at: number): string => `user-${String(at).padStart(6, '0')}`

const upstream = await startStandalone({ program: 'valkey-server' })
const gateways = await Promise.all(
  NAMES.map((name) =>
    GatewayProcess.start({
      warmsUp: true,
      upstream: upstream.url,
      directives: ['--node-name', name, '--user', ...ADMIN, ...UNLIMITED],
    }),
  ),
)
const gatewayOf = (at: number): GatewayProcess => gateways[at % gateways.length] as GatewayProcess
const browser = await launchChromium()

async function connectUser(at: number) {
  const token = await gatewayOf(at).mint(subjectOf(at))
  const socket = await connectWebSocket(gatewayOf(at).wsUrl, { token })
  await socket.takeAccepted(`jwt:${subjectOf(at)}`)
  await socket.subscribe(`room:${at % 500}`, 1, 3)
  return socket
}

/** Publishes to Valkey at a fixed rate, and times the arrival at a subscriber on each gateway. */
async function startProbe() {
  let latencies: number[] = []
  const subscribers = await Promise.all(
    gateways.map(async (gateway) => {
      const socket = new WebSocket(gateway.wsUrl)
      const token = await gateway.mint('probe')
      socket.once('open', () => {
        socket.send(encodeCommand('AUTH', 'jwt', token))
        socket.send(encodeCommand('SUBSCRIBE', 'probe'))
      })
      socket.on('message', (data: Buffer) => {
        for (const [, sentMs] of data.toString().matchAll(/at=([\d.]+)/g)) {
          latencies.push(nowMs() - Number(sentMs))
        }
      })
      return socket
    }),
  )
  const publisher = await connectRaw(upstream.node.port)
  const timer = setInterval(() => publisher.command('PUBLISH', 'probe', `at=${nowMs()}`), PROBE_MS)
  return {
    async during(work: () => Promise<unknown>): Promise<string> {
      latencies = []
      await work()
      return spread(latencies)
    },
    stop(): void {
      clearInterval(timer)
      publisher.destroy()
      for (const socket of subscribers) socket.terminate()
    },
  }
}

/** Searches the connection list for a user, and kills the connection. @returns The time until the row showed, and from then until the socket closed. */
async function findAndKill({ page }: ConsolePage, at: number, closed: Promise<unknown>) {
  const startMs = nowMs()
  await page.getByRole('searchbox').fill(subjectOf(at))
  const row = page.locator('[role=row][data-key]').filter({ hasText: subjectOf(at) })
  await row.waitFor()
  const foundMs = nowMs()
  await row.getByRole('checkbox').check()
  await page.getByRole('button', { name: 'Kill 1' }).click()
  await page.getByTestId('confirm').click()
  await closed
  return { findMs: foundMs - startMs, killMs: nowMs() - foundMs }
}

try {
  const users: RawWebSocket[] = []
  for (let from = 0; from < count; from += BATCH) {
    const size = Math.min(BATCH, count - from)
    users.push(
      ...(await Promise.all(Array.from({ length: size }, (_, at) => connectUser(from + at)))),
    )
  }
  const probe = await startProbe()
  await sleep(QUIET_MS)
  console.log(`latency without a console: ${await probe.during(() => sleep(QUIET_MS))}`)

  // The same commands without a browser, which would compete with the gateways for the CPU.
  const operator = gatewayOf(0)
  const byCommands = await probe.during(async () => {
    for (let at = 0; at < Number(options.rounds); at++) {
      const clients = ['RESPCAST', 'FLEET', 'RESPCAST', 'CLIENTS', 'COUNT', '666']
      await askNode(operator, ...clients)
      await askNode(operator, ...clients, 'MATCH', subjectOf(at))
      await askNode(operator, 'CLIENT', 'KILL', 'JWT-SUB', subjectOf(at))
      await sleep(1_000)
    }
  })
  console.log(`latency with the console's commands alone: ${byCommands}`)

  const times: { findMs: number; killMs: number }[] = []
  // The last users are beyond the rows that the list loads, so the gateways have to search.
  let victim = count
  for (const [at, gateway] of gateways.entries()) {
    const tab = await openConsole(browser, gateway)
    await tab.logIn()
    await tab.waitFor('status', 'Online')
    await sleep(1_000)
    let openMs = 0
    const latency = await probe.during(async () => {
      const startMs = nowMs()
      await tab.goTo('connections')
      await tab.page.locator('[role=row][data-key]').first().waitFor()
      openMs = nowMs() - startMs
      for (let round = 0; round < Number(options.rounds) / gateways.length; round++) {
        victim--
        times.push(await findAndKill(tab, victim, users[victim]!.closed))
        await sleep(1_000)
      }
    })
    console.log(
      `console of ${NAMES[at]}: list opens in ${openMs.toFixed(0)} ms, latency ${latency}`,
    )
    if (options.shots !== undefined) {
      await tab.page.getByRole('searchbox').fill('')
      await sleep(1_000)
      await tab.page.screenshot({ path: join(options.shots, `connections-${NAMES[at]}.png`) })
    }
    await tab.page.close()
  }
  console.log(`find: ${spread(times.map(({ findMs }) => findMs))}`)
  console.log(`kill: ${spread(times.map(({ killMs }) => killMs))}`)
  console.log(`both: ${spread(times.map(({ findMs, killMs }) => findMs + killMs))}`)
  probe.stop()
  for (const socket of users) socket.destroy()
} finally {
  await browser.close()
  await Promise.all(gateways.map((gateway) => gateway.stop()))
  await upstream.stop()
}
