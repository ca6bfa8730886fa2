/**
 * Ends 100,000 token sessions without sockets at once, in one of the ways that there are, while another client sends PING.
 *
 *     node --max-semi-space-size=8 bench/mass-revocation.ts all|channel|role|ceiling|issuer|expiry [sessions]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Connection } from '../server/net/transport/connection.ts'
import { connectRaw } from '../test/support/wire/resp-client.ts'
import { startServer } from '../test/support/server.ts'
import { pingDuring } from './pinger.ts'
import { connectSessions, nextTurn, reply } from './sessions.ts'

const [way = '', sessions = '100000'] = process.argv.slice(2)

/** The second in which all tokens end, if that is the way: after the last has logged in. */
const endSeconds = Math.ceil(Date.now() / 1000 + 5 + Number(sessions) / 5_000)

const WAYS = new Map([
  ['all', ['TOKEN', 'REVOKE', 'ALL']],
  ['channel', ['TOKEN', 'REVOKE', 'CHANNEL', 'news', 'PERSIST']],
  ['role', ['ACL', 'SETUSER', 'role:reader', 'resetchannels']],
  ['ceiling', ['ACL', 'DELUSER', 'bound']],
  ['issuer', ['CONFIG', 'SET', 'jwt-audience', 'another']],
  ['expiry', ['PING']],
])

const order = WAYS.get(way)
if (!order) throw new Error(`name one of ${[...WAYS.keys()].join(', ')}`)
const server = await startServer({
  directives: {
    maxclients: '1000000',
    'token-expiry-grace': '0',
  },
})
const [admin, bystander] = [await connectRaw(server.port), await connectRaw(server.port)]
await reply(admin, 'ACL', 'SETUSER', 'bound', 'on', 'allchannels', '+@all')
await reply(admin, 'CONFIG', 'SET', 'jwt-ceiling', 'bound')
await reply(admin, 'ACL', 'SETUSER', 'role:reader', 'resetchannels', '&news', '+subscribe')
const connections: Connection[] = []
await connectSessions(server, connections, Number(sessions), async (at) => {
  const lifetimeSeconds = way === 'expiry' ? endSeconds - Math.floor(Date.now() / 1000) : 3_600
  const more = { jti: `jti-${at}`, lifetimeSeconds }
  return { token: await server.mint(`user-${at}`, { roles: ['reader'] }, more), channels: ['news'] }
})
if (way === 'expiry') await sleep(endSeconds * 1000 - Date.now())

const startMs = performance.now()
let cutMs = 0
const untilGone = async (): Promise<void> => {
  for (const { client } of connections) while (!client.closed) await nextTurn()
  cutMs = performance.now() - startMs
  while (server.core.tokens.size > 0) await nextTurn()
}
const took = await pingDuring(bystander, async () => {
  admin.command(...order)
  await untilGone()
  await admin.takeUntil('\r\n')
})
console.log(`${way}: last one cut after ${cutMs.toFixed(0)} ms; all forgotten after ${took}`)
for (const connection of connections) connection.peerClosed()
admin.destroy()
bystander.destroy()
await server.stop()
