import { expect, onTestFinished, test, vi } from 'vitest'
import { UNKNOWN } from '../../../server/fleet/broker/answer.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { startRelay, usePostgres } from '../../support/outbox/bed.ts'
import { openReader, tokenOf } from '../../support/outbox/reader.ts'
import { commandWith, envOf } from '../../support/programs/command-env.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { connectDatabase, DATABASE_PASSWORD } from '../../support/topologies/postgres.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { untilEnd } from '../../support/until-end.ts'
import { callerAt } from '../../support/upstream/gateway-on.ts'

const newDatabase = usePostgres()

async function doctorAt(relay) {
  const { output } = await commandWith(envOf(relay), 'doctor --json')
  return { output, check: JSON.parse(output).checks.find(({ name }) => name === 'outbox') }
}

async function proxied({ postgres, url }) {
  const proxy = await untilEnd(TcpProxy.start(postgres.port))
  return { proxy, url: url.replace(`:${postgres.port}/`, `:${proxy.port}/`) }
}

test('a wrong password is reported, and the server shows no password', async () => {
  const { url } = await newDatabase()
  const relay = await startRelay(url.replace(DATABASE_PASSWORD, 'wr0ng-secret'))
  await expect
    .poll(relay.log)
    .toMatch(/password authentication failed.*Check the user and password/)
  const { output, check } = await doctorAt(relay)
  expect(check).toMatchObject({ status: 'failed', detail: expect.stringContaining('password') })
  const call = await callerAt(relay)
  const replies = [await call('CONFIG', 'GET', '*'), await call('INFO', 'everything')]
  expect(await call('CONFIG', 'GET', 'outbox')).toEqual(['outbox', '(redacted)'])
  const shown = [output, relay.log(), await relay.metrics(), JSON.stringify(replies)]
  expect(shown.join()).not.toContain('wr0ng-secret')
})

test('a server starts and stays ready without its database, and catches up', async () => {
  const database = await newDatabase()
  const { proxy, url } = await proxied(database)
  await proxy.stop()
  await database.query("select respcast.publish('news', 'first')")
  const relay = await startRelay(url)
  const page = await relay.page('ann')
  await expect.poll(relay.log).toMatch(/ECONNREFUSED.*Check that PostgreSQL runs/)
  expect((await fetch(`${relay.url}/readyz`)).status).toBe(200)
  expect(await relay.metrics()).not.toMatch(/^respcast_outbox_oldest_seconds /m)

  await proxy.accept()
  await expect.poll(() => page.messages).toEqual(['first'])
  await expect.poll(relay.log).toContain('the outbox is relayed again')
  await expect.poll(async () => (await doctorAt(relay)).check.status).toBe('ok')
  expect(relay.log()).not.toContain(DATABASE_PASSWORD)
})

test('a connection that stays silent is replaced, and does not block a stop', async () => {
  const database = await newDatabase()
  const { proxy, url } = await proxied(database)
  const relay = await startRelay(url)
  await relay.polled()
  proxy.hold('down')
  await expect.poll(relay.log, { timeout: 60_000 }).toContain('timeout')
  await relay.gateway.stop()
  proxy.release()
  await expect.poll(() => proxy.connectionCount).toBe(0)
})

test('the metric and doctor report the age of the oldest call', async () => {
  const { url, query } = await newDatabase()
  const locker = await connectDatabase(url)
  onTestFinished(() => locker.end())
  await locker.query('begin; select from respcast.state for update')
  await query(
    "insert into respcast.outbox (call, created_at) values ('', now() - '1 hour'::interval)",
  )
  const relay = await startRelay(url)
  await expect.poll(relay.metrics).toMatch(/^respcast_outbox_oldest_seconds 36\d\d/m)
  expect((await doctorAt(relay)).check).toMatchObject({
    status: 'failed',
    detail: expect.stringMatching(/oldest call is 36\d\d/),
  })
  await locker.query('rollback')
  await expect
    .poll(async () => (await doctorAt(relay)).check)
    .toMatchObject({ status: 'warning', detail: expect.stringContaining('1 invalid call') })
})

test.each(['a call holds the outbox', 'the database is unreachable'])(
  'pages are not live while %s',
  async (cause) => {
    const database = await newDatabase()
    const { proxy, url } = await proxied(database)
    const relay = await startRelay(url, { history: [['kept']] })
    const client = connectBrowser(relay.wsUrl, { token: await tokenOf('ann'), codec: 'json' })
    onTestFinished(() => client.close())
    const seen = []
    const subscriptions = ['plain', 'kept'].map((name) =>
      client.subscribe(name, ({ data }) => void seen.push(data)),
    )
    const statuses = () => subscriptions.map(({ status }) => status)
    await expect.poll(statuses).toEqual(['live', 'live'])

    if (cause.includes('unreachable')) await proxy.stop()
    await database.query(
      `select respcast.send('{"operation":"rename"}'), respcast.publish('kept', '1')`,
    )
    await expect.poll(statuses).toEqual(['pending', 'pending'])
    await relay.core.publish('channel', Buffer.from('plain'), Buffer.from('0'))
    await expect.poll(() => seen).toEqual([0])

    await database.query('delete from respcast.outbox where id = 1')
    if (cause.includes('unreachable')) await proxy.accept()
    await expect.poll(statuses).toEqual(['live', 'live'])
    expect(seen).toEqual([0, 1])
  },
)

test('a revocation that fails holds later messages, and is repeated', async () => {
  const { url, query } = await newDatabase()
  const relay = await startRelay(url)
  const [ann, bob] = [await relay.page('ann'), await relay.page('bob')]
  const full = vi.spyOn(relay.core.tokens.revocations, 'usageOf').mockReturnValue(1)
  await query("select respcast.recheck('bob'); select respcast.publish('news', 'secret')")
  await expect.poll(relay.log).toContain('call 1 failed: TRYAGAIN too many active revocations')
  expect(ann.messages).toEqual([])

  full.mockRestore()
  await expect.poll(() => ann.messages).toEqual(['secret'])
  expect(bob.messages).toEqual([])
})

test('a recheck covers a session on another gateway whose token is from a clock that is ahead', async () => {
  const { url, query } = await newDatabase()
  const upstream = (await untilEnd(startStandalone())).url
  const other = await untilEnd(
    GatewayProcess.start({ upstream, directives: ['--jwt-leeway', '60'] }),
  )
  await startRelay(url, { upstream, 'jwt-leeway': '60' })
  const pageOf = async (user: string) => {
    const token = await other.mint(user, undefined, Date.now() + 50_000)
    const reader = await openReader({ url: other.wsUrl, token }, 'news')
    onTestFinished(() => reader.close())
    return reader
  }
  const [ann, zoe] = [await pageOf('ann'), await pageOf('zoë')]
  await query(`select respcast.recheck(name) from unnest('{bob,bob,zoë}'::text[]) as name;
    select respcast.publish('news', 'secret')`)
  await expect.poll(() => ann.messages).toEqual(['secret'])
  expect(zoe.messages).toEqual([])
})

test('a revocation that is not durable counts as confirmed, and is reported', async () => {
  const { url, query } = await newDatabase()
  const upstream = (await untilEnd(startStandalone())).url
  const relay = await startRelay(url, { upstream, 'upstream-durability': [['replicas 1']] })
  const [ann, bob] = [await relay.page('ann'), await relay.page('bob')]
  await query("select respcast.recheck('bob'); select respcast.publish('news', 'secret')")
  await expect.poll(() => ann.messages).toEqual(['secret'])
  expect(bob.messages).toEqual([])
  expect(await relay.metrics()).toContain('{kind="not_durable"} 1')
})

test.each([
  ['a message that overtook a failed one is repeated after it', 'OOM', [1, 3, 2, 3]],
  ['a repeat after a lost reply is dropped', UNKNOWN, [1, 2, 3]],
])('%s', async (_name, failure, expected) => {
  const { url, query } = await newDatabase()
  const relay = await startRelay(url)
  const page = await relay.page('ann')
  const { broker } = relay.core
  const publishOnce = broker.publishOnce.bind(broker)
  let calls = 0
  vi.spyOn(broker, 'publishOnce').mockImplementation((message, once, done) => {
    if (++calls !== 2 && !(calls === 3 && failure === UNKNOWN))
      return publishOnce(message, once, done)
    if (failure === UNKNOWN) publishOnce(message, once, () => {})
    return void setTimeout(done, 200, failure)
  })
  await query("select respcast.publish('news', n::text) from generate_series(1, 3) as n")
  await expect.poll(() => query('select from respcast.outbox')).toEqual([])
  await expect.poll(() => page.messages.map(Number)).toEqual(expected)
})

test('a server that drains leaves the outbox to the others', async () => {
  const { url, query } = await newDatabase()
  const relay = await startRelay(url, { 'drain-grace-seconds': '600' })
  await relay.polled()
  relay.core.drain.begin()
  await query("select respcast.publish('news', 'hello')")
  await expect.poll(relay.metrics).toMatch(/^respcast_outbox_oldest_seconds (0\.[5-9]|[1-9])/m)
  expect(await relay.metrics()).toContain('respcast_outbox_relayed_total 0')
})

test('a relay that stops reading within a large batch loses its lock', async () => {
  const database = await newDatabase()
  const { proxy, url } = await proxied(database)
  const stalled = await untilEnd(GatewayProcess.start({ outbox: url }))
  const locker = await connectDatabase(database.url)
  onTestFinished(() => locker.end())
  await expect
    .poll(() => database.query('select keys from respcast.state'))
    .not.toEqual([{ keys: [] }])
  // The relay's next batch waits for this lock, and its poll does not.
  await locker.query(`begin; lock respcast.state in exclusive mode`)
  await database.query(
    "select respcast.publish('a', repeat('x', 999000)) from generate_series(1, 4)",
  )
  await expect.poll(() => database.query('select from pg_locks where not granted')).toHaveLength(1)
  stalled.pause()
  proxy.hold('down')
  await locker.query('commit')

  await expect
    .poll(() => database.query('select from respcast.state for update skip locked'))
    .toEqual([])
  await startRelay(database.url)
  await expect
    .poll(() => database.query('select from respcast.outbox'), { timeout: 60_000 })
    .toEqual([])
})
