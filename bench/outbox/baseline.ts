// A server with a simple relay beside it, in one process: 100 rows at a time, one publish after the other, and a poll every 300 ms.
// Those are the defaults of Centrifugo's PostgreSQL consumer. It is not Centrifugo.
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectDatabase } from '../../test/support/topologies/postgres.ts'

const { attach } = await import(new URL('../../dist/server/embed.js', import.meta.url).href)

const { url, directives } = JSON.parse(process.argv[2])
const server = createServer()
const respcast = await attach(server, { directives })
server.listen(0, '127.0.0.1')
const client = await connectDatabase(url)

for (;;) {
  await client.query('begin')
  await client.query('select pg_advisory_xact_lock(1)')
  const { rows } = await client.query('select * from respcast.outbox order by id limit 100')
  for (const { id, call } of rows) {
    const { channel, payload } = JSON.parse(call)
    await respcast.publish(channel, payload, { id })
  }
  const ids = rows.map(({ id }) => id)
  if (ids.length > 0) await client.query('delete from respcast.outbox where id = any($1)', [ids])
  await client.query('commit')
  if (rows.length < 100) await sleep(300)
}
