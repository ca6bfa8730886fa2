// Records the fixture of the outbox's current format: node test/compatibility/record/outbox.ts
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createOutbox } from '../../../server/backend/index.ts'
import { OUTBOX_FORMAT, SCHEMA_SQL } from '../../../server/net/outbox/schema.ts'
import { ROOT } from '../../support/process.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { connectDatabase, Postgres } from '../../support/topologies/postgres.ts'
import { writeJson } from './recording.ts'

const folder = join(ROOT, 'test/compatibility/outbox', `${OUTBOX_FORMAT}`)
// This fails for a format that has its fixture.
mkdirSync(folder)

const postgres = await Postgres.start()
const url = await postgres.createDatabase()
const client = await connectDatabase(url)
await client.query(SCHEMA_SQL)

// A relay stores its keys, and a dead letter.
await client.query("select respcast.publish(null, 'corrected')")
const relay = await GatewayProcess.start({ outbox: url })
const isSetAside = async () =>
  (await client.query('select from respcast.dead_letters')).rowCount > 0
await waitUntil('the dead letter', isSetAside)
await relay.stop()

const outbox = createOutbox({
  write: (_, call) => client.query('select respcast.send($1)', [call]),
})
const { publish, emit, recheck, recheckChannel, signOut } = outbox.in(client)
await publish('news', 'text é\0')
await publish('news', new TextEncoder().encode('bytes'))
await emit('news', 'added', { id: 1 })
await recheck('rechecked', { reason: 'left' })
await signOut('signed-out', { message: 'Bye' })
await recheckChannel('room:*', { pattern: true })
await client.query(`
  select respcast.publish('news', jsonb_build_object('id', 2));
  select respcast.emit('news', 'added', '3');
  select respcast.recheck('rechecked-in-sql');
  select respcast.sign_out('signed-out-in-sql');
  select respcast.recheck_channel('lobby')`)

const tables = {}
for (const name of ['state', 'outbox', 'dead_letters'])
  tables[name] = (
    await client.query(`select json_agg(each) from respcast.${name} as each`)
  ).rows[0].json_agg
writeFileSync(join(folder, 'schema.sql'), SCHEMA_SQL)
writeJson(join(folder, 'tables.json'), tables)
await client.end()
await postgres.stop()
