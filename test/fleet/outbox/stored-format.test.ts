import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { OUTBOX_FORMAT, SCHEMA_SQL } from '../../../server/net/outbox/schema.ts'
import { startRelay, usePostgres } from '../../support/outbox/bed.ts'
import { ROOT } from '../../support/process.ts'

const FOLDER = join(ROOT, 'test/compatibility/outbox')
const fileOf = (format, name) => readFileSync(join(FOLDER, `${format}`, name), 'utf8')

const newDatabase = usePostgres()

test('the schema is that of its format', () => {
  expect(SCHEMA_SQL).toBe(fileOf(OUTBOX_FORMAT, 'schema.sql'))
})

test.each(readdirSync(FOLDER))(
  'the calls that format %s has stored are relayed',
  async (format) => {
    const { url, query, drained } = await newDatabase(fileOf(format, 'schema.sql'))
    const relay = await startRelay(url)
    const page = await relay.page('ann')
    const users = ['rechecked', 'signed-out', 'rechecked-in-sql', 'signed-out-in-sql']
    const removed = await Promise.all([
      ...users.map((user) => relay.page(user, 'private')),
      ...['room:1', 'lobby'].map((channel) => relay.page('bob', channel)),
    ])

    const restore = Object.entries(JSON.parse(fileOf(format, 'tables.json'))).map(
      ([name, rows]) => `delete from respcast.${name};
      insert into respcast.${name} overriding system value
      select * from json_populate_recordset(null::respcast.${name}, $rows$${JSON.stringify(rows)}$rows$);`,
    )
    await query(`${restore.join('')} alter table respcast.outbox alter id restart 1000`)
    await drained()
    await query(`select respcast.publish(name, 'secret') from unnest('{private,room:1,lobby}'::text[]) as name;
    update respcast.dead_letters set call = replace(call, 'null', '"news"');
    select respcast.retry(id) from respcast.dead_letters`)

    await expect
      .poll(() => page.messages)
      .toEqual([
        'text é\0',
        'bytes',
        '{"event":"added","data":{"id":1}}',
        '{"id": 2}',
        '{"event" : "added", "data" : 3}',
        'corrected',
      ])
    expect(removed.flatMap(({ messages }) => messages)).toEqual([])
  },
)
