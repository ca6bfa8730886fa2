import { expect, test } from 'vitest'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { startRelay, usePostgres } from '../../support/outbox/bed.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { untilEnd } from '../../support/until-end.ts'

const newDatabase = usePostgres()

async function start(directives?) {
  const database = await newDatabase()
  const relay = await startRelay(database.url, directives)
  return { ...database, relay, page: await relay.page('ann') }
}

const send = (call) => `respcast.send($call$${JSON.stringify(call)}$call$)`
const between = (call) =>
  `select respcast.publish('news', 'before'); select ${call}; select respcast.publish('news', 'after')`

test.each([
  ["respcast.publish('news', 'it''s \\ \"plain\" 🎉')", 'it\'s \\ "plain" 🎉'],
  ["respcast.publish('news', '')", ''],
  ["respcast.publish('news', jsonb_build_object('id', 7))", '{"id": 7}'],
  ["respcast.publish('news', row_to_json(row(7)))", '{"f1":7}'],
  [`respcast.publish('news', '{"text":"\\u0000"}')`, '{"text":"\\u0000"}'],
  [send({ operation: 'publish', channel: 'news', payload: 'a\0b' }), 'a\0b'],
  [send({ operation: 'publish', channel: 'news', b64payload: btoa('bytes') }), 'bytes'],
  [send({ operation: 'publish', messages: [{ channel: 'news', payload: 'one' }] }), 'one'],
  [`respcast.emit('news', 'added', '{"id":7}')`, '{"event" : "added", "data" : {"id":7}}'],
  ["respcast.emit('news', 'added', to_json(7))", '{"event" : "added", "data" : 7}'],
  ["respcast.emit('news', 'added', to_jsonb(7))", '{"event" : "added", "data" : 7}'],
])('publishes %s', async (call, payload) => {
  const { query, page } = await start()
  await query(between(call))
  await expect.poll(() => page.messages).toEqual(['before', payload, 'after'])
})

test.each([
  ['respcast.send(\'{"operation":\')', 'the call is not valid JSON'],
  ["respcast.send('[1]')", 'the call must be a JSON object'],
  ["respcast.send('{}')", 'operation is required'],
  ["respcast.publish('news', repeat('x', 20000000))", 'must be at most 1000000 bytes'],
  ["respcast.publish(null, 'x')", 'channel is required'],
  ["respcast.publish(repeat('c', 2000), 'x')", 'channel must be at most 1024 bytes'],
  ["respcast.emit('news', '')", 'payload is required'],
  [send({ operation: 'publish', channel: 'news', payload: {} }), 'payload must be a string'],
  [send({ operation: 'publish', channel: 'news', payload: '\ud800' }), 'surrogate'],
  [send({ operation: 'publish', messages: [7] }), 'messages[0] must be an object'],
  [send({ operation: 'recheck', user: 'a\0b' }), 'without whitespace or control characters'],
  ["respcast.recheck('two words')", 'without whitespace or control characters'],
  ["respcast.recheck(repeat('é', 200))", 'must be 1 to 256 bytes'],
  ['respcast.recheck(null)', 'user is required'],
])('sets %s aside, and continues', async (call, error) => {
  const { query, drained, relay, page } = await start()
  await query(between(call))
  await expect.poll(() => page.messages).toEqual(['before', 'after'])
  await drained()
  expect(await query('select id, error from respcast.dead_letters')).toEqual([
    { id: '2', error: expect.stringContaining(error) },
  ])
  await expect.poll(relay.metrics).toContain('respcast_outbox_errors_total{kind="set_aside"} 1')
  expect(relay.log()).toMatch(/"id":"2".*set aside in respcast.dead_letters/)
  // The page has missed a change.
  await expect.poll(() => page.pushes).toContain('outage')
})

test("sets aside a message to a gateway's own channels", async () => {
  const { url } = await untilEnd(startStandalone())
  const { query, page } = await start({ upstream: url })
  await query(between("respcast.publish('{respcast:default}:control', 'x')"))
  await expect.poll(() => page.messages).toEqual(['before', 'after'])
  await expect.poll(() => query('select id from respcast.dead_letters')).toEqual([{ id: '2' }])
})

test.each([
  ["respcast.recheck('ann')", []],
  ["respcast.sign_out('jwt:ann', 'Bye')", []],
  ["respcast.recheck_channel('news')", []],
  ["respcast.recheck_channel('ne*', true)", []],
  ["respcast.sign_out('ann', repeat('x', 2000000))", ['message must be at most 1024 bytes']],
  [send({ operation: 'recheck', user: 'ann', reason: 7 }), ['reason must be a string']],
])('%s removes the reader before the next message', async (call, errors) => {
  const { query, drained, relay, page } = await start()
  await query(between(call))
  await drained()
  await expect.poll(() => page.isClosed || page.pushes.includes('unsubscribe')).toBe(true)
  expect(page.messages).not.toContain('after')
  expect((await query('select * from respcast.dead_letters')).map(({ error }) => error)).toEqual(
    errors,
  )
  // A new token works.
  const again = await relay.page('ann')
  await query("select respcast.publish('news', 'again')")
  await expect.poll(() => again.messages).toEqual(['again'])
})

test('a channel that looks like a pattern is rechecked literally, and set aside', async () => {
  const { query, drained, relay } = await start()
  const [literal, other] = [await relay.page('bob', 'room:*'), await relay.page('cy', 'room:1')]
  await query(`select respcast.recheck_channel('room:*');
    select respcast.publish('room:*', 'secret'), respcast.publish('room:1', 'public')`)
  await drained()
  await expect.poll(() => other.messages).toEqual(['public'])
  expect(literal.messages).toEqual([])
  const [{ error }] = await query('select error from respcast.dead_letters')
  expect(error).toContain('looks like a pattern')
})

test.each([
  [{ operation: 'ban', user: 'bob' }, '\\"ban\\" is not an operation'],
  [{ operation: 'publish', channel: 'news', payload: '', id: 'a' }, 'id is not an argument'],
  [{ operation: 'publish', messages: [{ chanel: 'news' }] }, 'messages[0].chanel is not an'],
  [{ operation: 'recheck', user: 'bob', beforeMs: 1 }, 'beforeMs is not an argument'],
  [{ operation: 'recheck', user: 2 ** 60 }, 'user must be a string'],
  [{ operation: 'recheckChannel', channel: 'a*', pattern: 'yes' }, 'pattern must be a boolean'],
])('%j holds the outbox until its row is deleted', async (call, cause) => {
  const { query, relay, page } = await start()
  await query(between(send(call)))
  await expect.poll(relay.log).toContain(`call 2 is not understood: ${cause}`)
  expect(await relay.metrics()).toContain('respcast_outbox_held 1')
  await expect.poll(() => page.messages).toEqual(['before'])
  expect(await query('select id from respcast.outbox')).toEqual([{ id: '2' }, { id: '3' }])

  await query('delete from respcast.outbox where id = 2')
  await expect.poll(() => page.messages).toEqual(['before', 'after'])
  await expect.poll(relay.metrics).toContain('respcast_outbox_held 0')
  expect(relay.log().match(/is not relayed/g)).toHaveLength(1)
})

test("the guide's SQL retries a corrected dead letter", async () => {
  const { query, drained, page } = await start()
  await query("select respcast.publish(null, 'late')")
  await drained()
  await query(`update respcast.dead_letters set call = replace(call, 'null', '"news"')`)
  await query(namedBlock('docs/guides/outbox.md', 'retry.sql'))
  await expect.poll(() => page.messages).toEqual(['late'])
  expect(await query('select from respcast.dead_letters')).toEqual([])
  await expect(query('select respcast.retry(1)')).rejects.toThrow('there is no dead letter 1')
})

test('large calls arrive in order, over several batches', async () => {
  const { query, relay } = await start()
  const page = await relay.page('bob', 'small')
  await query(`select respcast.publish('large', repeat('x', 999000)), respcast.publish('small', n::text)
    from generate_series(1, 20) as n`)
  await expect
    .poll(() => page.messages.map(Number))
    .toEqual(Array.from({ length: 20 }, (_, at) => at + 1))
  expect(await query('select from respcast.dead_letters')).toEqual([])
})

test('it relays without publish ids', async () => {
  const { query, page } = await start({ 'http-idempotency-window': '0' })
  await query("select respcast.publish('news', 'hello')")
  await expect.poll(() => page.messages).toEqual(['hello'])
})
