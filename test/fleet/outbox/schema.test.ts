import { expect, test } from 'vitest'
import { SCHEMA_SQL } from '../../../server/net/outbox/schema.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { startRelay, usePostgres } from '../../support/outbox/bed.ts'
import { commandHere } from '../../support/process.ts'
import { DATABASE_PASSWORD, queryOnce } from '../../support/topologies/postgres.ts'

const newDatabase = usePostgres()

/** Creates a role with the tests' password. @returns Its URL. */
async function roleIn({ url, query }, name: string): Promise<string> {
  await query(`create role ${name} login password '${DATABASE_PASSWORD}'`)
  return url.replace('//postgres:', `//${name}:`)
}

test('the printed SQL can run again and at the same time, and keeps the calls', async () => {
  const { query } = await newDatabase('')
  const { code, output } = await commandHere(['outbox', 'schema'])
  expect(code).toBe(0)
  // Migration tools take these for parameters.
  expect(output).not.toMatch(/[?%`]|:\w/)
  await Promise.all([query(output), query(output), query(output)])
  await query("select respcast.publish('news', 'kept')")
  await query(output)
  expect(await query('select from respcast.outbox')).toHaveLength(1)
})

test('servers create a missing schema', async () => {
  const { url, query } = await newDatabase('')
  await expect(query("select respcast.recheck('ann')")).rejects.toThrow('"respcast" does not exist')
  const [relay, other] = await Promise.all([startRelay(url), startRelay(url)])
  await Promise.all([relay.polled(), other.polled()])
  expect(relay.log() + other.log()).not.toContain('is not relayed')
  expect(await query('select format from respcast.state')).toEqual([{ format: 1 }])
})

test('a server that may not create it names the migration, and continues after it', async () => {
  const database = await newDatabase('')
  const relay = await startRelay(await roleIn(database, 'limited'))
  const page = await relay.page('ann')
  await expect.poll(relay.log).toMatch(/schema respcast is missing.*respcast outbox schema/)
  await database.query(`${SCHEMA_SQL}; select respcast.publish('news', 'hello')`)
  await expect.poll(relay.log).toMatch(/permission denied for schema respcast.*needs the grants/)

  // Without the right to delete, it would publish the row again and again.
  await database.query(`grant usage on schema respcast to limited;
    grant select, update on all tables in schema respcast to limited`)
  await expect.poll(relay.log).toContain('permission denied for table outbox')
  expect(page.messages).toEqual([])
  await database.query('grant delete on respcast.outbox to limited')
  await expect.poll(() => page.messages).toEqual(['hello'])
})

test.each([
  ['', 'the same tables'],
  ['alter table respcast.outbox rename to calls', 'other tables'],
  ['alter table respcast.outbox rename created_at to at', 'other columns'],
])('a newer format is left alone: %s, %s', async (change) => {
  const { url, query } = await newDatabase()
  await query(`select respcast.recheck('ann'); update respcast.state set format = 2; ${change}`)
  const relay = await startRelay(url)
  await expect.poll(relay.log).toMatch(/has format 2, and this server reads 1.*Upgrade Respcast/)
  expect(await query('select batches, keys from respcast.state')).toEqual([
    { batches: '0', keys: [] },
  ])
})

test("it grants nothing to other roles, and the guide's grants are enough", async () => {
  const database = await newDatabase(`alter default privileges grant all on tables to public;
    alter default privileges grant all on schemas to public; ${SCHEMA_SQL}`)
  const [app, relayUrl] = [await roleIn(database, 'app'), await roleIn(database, 'relay')]
  const attempts = ["select respcast.recheck('ann')", 'select from respcast.state for update']
  for (const sql of attempts) await expect(queryOnce(app, sql)).rejects.toThrow('permission denied')

  await database.query(namedBlock('docs/guides/outbox.md', 'grants.sql'))
  const page = await (await startRelay(relayUrl)).page('ann', 'team:support:tickets')
  await queryOnce(app, 'select respcast.recheck(null)')
  await queryOnce(app, namedBlock('docs/guides/outbox.md', 'publish.sql'))
  await expect.poll(() => page.messages).toEqual(['{"id": 7}'])
  await database.drained()
  for (const sql of ['select respcast.release()', 'select call from respcast.outbox'])
    await expect(queryOnce(app, sql)).rejects.toThrow('permission denied')
})
