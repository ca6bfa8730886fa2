/**
 * Looks at a server with 100,000 token sessions without sockets, as operators and the console do, while another client sends PING.
 *
 *     node --max-semi-space-size=8 bench/inspection.ts [sessions]
 */
import { connect } from 'node:net'
import type { Connection } from '../server/net/transport/connection.ts'
import { connectRaw } from '../test/support/wire/resp-client.ts'
import { startServer } from '../test/support/server.ts'
import { pingDuring } from './pinger.ts'
import { connectSessions } from './sessions.ts'

const COMMANDS = [
  'INFO',
  'RESPCAST TOP',
  'RESPCAST USAGE',
  'RESPCAST CHANNEL news',
  'RESPCAST CLIENTS',
  'CLIENT LIST',
  'CLIENT KILL ID 999999999',
  'CLIENT KILL USER default MAXAGE 9999',
]

const END = 'the-end\r\n'

const server = await startServer({ directives: { maxclients: '1000000' } })
const bystander = await connectRaw(server.port)
const admin = connect(server.port, '127.0.0.1')
const connections: Connection[] = []
await connectSessions(server, connections, Number(process.argv[2] ?? 100_000), async (at) => ({
  token: await server.mint(`user-${at}`, { channels: ['news'] }),
  channels: ['news'],
}))

/** Keeps nothing of the answer: that would take the server's time. */
function ask(line: string): Promise<void> {
  return new Promise((resolve) => {
    let tail = ''
    admin.removeAllListeners('data').on('data', (chunk: Buffer) => {
      tail = (tail + chunk.subarray(-END.length).toString('latin1')).slice(-END.length)
      if (tail === END) resolve()
    })
    admin.write(`${line}\r\nECHO ${END}`)
  })
}

const scrape = async (): Promise<string> =>
  (await fetch(`http://127.0.0.1:${server.adminPort}/metrics`)).text()

// The first request loads the client of HTTP.
await fetch(`http://127.0.0.1:${server.adminPort}/readyz`)
console.log(`/metrics: ${await pingDuring(bystander, scrape)}`)
for (const line of COMMANDS) console.log(`${line}: ${await pingDuring(bystander, () => ask(line))}`)

for (const connection of connections) connection.peerClosed()
admin.destroy()
bystander.destroy()
await server.stop()
