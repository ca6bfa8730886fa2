/**
 * Opens very many WebSockets to one process, each with a token of its own, holds them for a minute, publishes to them and revokes
 * them, while another client sends PING.
 *
 * `npm run bench -- crowd [WEBSOCKETS]`, 100,000 by default. `ulimit -Hn` has to allow as many.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../test/support/network/free-port.ts'
import { connectRaw } from '../test/support/wire/resp-client.ts'
import { paceLoad, withTokens } from './load.ts'
import { pingDuring } from './pinger.ts'
import { LOAD_CPU, startRespcast } from './servers.ts'
import { freshTokens } from './tokens.ts'

const count = Number(process.argv[2] ?? 100_000)
const tokens = withTokens(freshTokens('HS256', count))
execFileSync('taskset', ['-acp', LOAD_CPU, String(process.pid)])
const server = await startRespcast(
  await freePort(),
  await freePort(),
  join(import.meta.dirname, '..'),
)
const [admin, bystander] = [await connectRaw(server.port), await connectRaw(server.port)]
// The load answers no pings: each is sent one, and has time.
await admin.assertReply(
  ['CONFIG', 'SET', 'ws-ping-interval', '25', 'ws-pong-timeout', '3600'],
  '+OK\r\n',
)
const load = paceLoad('respcast ws', server, [
  '--subs',
  String(count),
  '--pipeline',
  '1',
  ...tokens,
])

async function step(name: string, work: () => Promise<unknown>): Promise<void> {
  console.log(`${name.padEnd(24)} ${await pingDuring(bystander, work, server.pid)}`)
}

try {
  await step(`open ${count}`, () => load.run(0))
  await step('hold', () => sleep(60_000))
  await step('publish 10 messages', async () => {
    const { deliveries, rss_kb_peak: peak } = await load.run(10)
    console.log(`${deliveries} deliveries; at most ${(peak / 1024).toFixed(0)} MB resident`)
  })
  await step('TOKEN REVOKE ALL', async () => {
    admin.command('TOKEN', 'REVOKE', 'ALL')
    // It may take longer than `takeLine` waits.
    let reply = ''
    while (!(reply += admin.takeAll()).endsWith('\r\n')) await sleep(10)
    console.log(`sessions cut ${reply.trim()}`)
  })
  await step('close their sockets', () => sleep(10_000))
} finally {
  load.stop()
  await server.stop()
}
