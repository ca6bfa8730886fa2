/** Floods under default settings, in front of a Valkey that the application uses too. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { createBackend, defineChannels } from '../../../server/backend/index.ts'
import { openPage, startApplication, tokenRequest } from '../../support/application/declared.ts'
import { startInstance } from '../../support/platform/platform.ts'
import { VARIABLES } from '../../support/platform/variables.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import { startSharedRedis } from '../../support/upstream/shared-redis.ts'
import { connectWebSocket } from '../../support/wire/resp-client.ts'
import { variant, variants } from '../../support/variants.ts'

const MB = 1_048_576
const NO_LOSS = { failedWrites: 0, evictedKeys: 0 }
const NEARLY_FULL = 'the upstream is nearly full'

const yes = () => true
const range = (length) => Array.from({ length }, (_, at) => at)
const channels = defineChannels({
  'room:{id}': { guests: true, history: true, presence: true, subscribe: yes, publish: yes },
})

// No pings: a flooding client's pong waits behind its commands, so a slow gateway would disconnect it.
const SERVERS = {
  async attach(upstream) {
    const site = await startApplication(channels, {
      directives: { upstream, 'jwt-secret': VARIABLES.RESPCAST_JWT_SECRET, 'ws-ping-interval': 0 },
    })
    await eventually(() => site.respcast.history('room:0')).toBeDefined()
    return { backend: site.respcast, route: site.route, url: `${site.origin}/respcast/ws` }
  },
  async '--platform'(upstream) {
    const { port } = await startInstance({
      ...VARIABLES,
      REDIS_URL: upstream,
      RESPCAST_CONF_HTTP_BIND: '127.0.0.1',
      RESPCAST_CONF_WS_PING_INTERVAL: '0',
      RESPCAST_CONF_HISTORY: 'room:* sender yes',
      RESPCAST_CONF_PRESENCE: 'room:*',
    })
    const url = `http://127.0.0.1:${port}`
    const { RESPCAST_PASSWORD: password, RESPCAST_JWT_SECRET: secret } = VARIABLES
    const backend = createBackend({ url, password, jwt: { secret }, channels, timeoutMs: 60_000 })
    await eventually(() => backend.history('room:0')).toBeDefined()
    const route = backend.tokenRoute({ user: ({ headers }) => headers.get('user') })
    return { backend, route, url: `${url}/ws` }
  },
}

/** Publishes to a thousand rooms, from this many callers at once. */
async function floodHistory({ backend }, count, bytes, callers) {
  const payload = 'm'.repeat(bytes)
  let next = 0
  const caller = async () => {
    while (next < count) await backend.publish(`room:${next++ % 1_000}`, payload)
  }
  await Promise.all(range(callers).map(caller))
}

const join = (name) => [
  ['SUBSCRIBE', name],
  ['PRESENCE', 'SET', name, 's'.repeat(500)],
]

/** Each guest sends commands for 50 rooms of its own, without waiting. @returns Their replies. */
async function floodGuests({ route, url }, count, commandsFor = join) {
  const guest = async (page) => {
    const names = range(50).map((at) => `room:${page}-${at}-`.padEnd(60, 'n'))
    const token = await (await route(tokenRequest(names, ''))).text()
    const socket = await connectWebSocket(url.replace('http', 'ws'), { token })
    onTestFinished(() => socket.destroy())
    for (const command of names.flatMap(commandsFor)) socket.command(...command)
    socket.command('ECHO', 'done')
    let replies = ''
    await eventually(() => (replies += socket.takeAll()).includes('$4\r\ndone\r\n')).toBe(true)
    return replies
  }
  return (await Promise.all(range(count).map(guest))).join('')
}

async function expectUserServed({ backend, route, url }) {
  const { client } = openPage(url, route, 'ann')
  const seen = []
  await client.subscribe('room:ann', ({ data }) => seen.push(data)).ready
  await client.presence('room:ann').setState('here')
  for (const _attempt of range(2)) await backend.publish('room:ann', 'a', { id: 'a' })
  await client.publish('room:ann', 'b')
  await eventually(() => seen).toEqual(['a', 'b'])
  expect((await backend.history('room:ann')).messages).toHaveLength(2)
}

const CASES = Object.keys(SERVERS).flatMap((server) =>
  ['noeviction', 'volatile-lru'].flatMap((policy) =>
    [50, 85].map((percent) => [server, policy, percent]),
  ),
)

test.each(
  variants(
    CASES,
    ([server, policy, percent]) =>
      server === 'attach' && policy === 'volatile-lru' && percent === 85,
  ),
)(
  'with %s and %s, an application at %i percent loses nothing to guests, history and ids',
  async (server, policy, percent) => {
    const redis = await startSharedRedis(onTestFinished, 16 * MB, policy)
    await redis.fillTo(percent / 100)
    const site = await SERVERS[server](redis.url)
    const losses = await redis.lossesDuring(async () => {
      expect(await floodGuests(site, 80)).toContain(NEARLY_FULL)
      await floodHistory(site, 8_000, 10, 200)
      await floodHistory(site, 2_500, 4_000, 20)
      await expectUserServed(site)
    })
    expect(losses).toEqual(NO_LOSS)
  },
)

variant('an application that has grown since the last poll loses nothing to a flood', async () => {
  const redis = await startSharedRedis(onTestFinished, 16 * MB, 'volatile-lru')
  const site = await SERVERS.attach(redis.url)
  await redis.fillTo(0.85)
  expect(await redis.lossesDuring(() => floodHistory(site, 2_500, 4_000, 20))).toEqual(NO_LOSS)
})

test('beside an application at 92 percent, guests are rejected and a user goes on', async () => {
  const redis = await startSharedRedis(onTestFinished, 16 * MB)
  await redis.fillTo(0.92)
  const site = await SERVERS['--platform'](redis.url)
  const losses = await redis.lossesDuring(async () => {
    const replies = await floodGuests(site, 30)
    expect([replies.includes(NEARLY_FULL), replies.includes('$9\r\nsubscribe')]).toEqual([
      true,
      false,
    ])
    await expectUserServed(site)
  })
  expect(losses).toEqual(NO_LOSS)
})

test('guests who publish to public rooms evict no private history', async () => {
  const redis = await startSharedRedis(onTestFinished, 16 * MB)
  const site = await SERVERS.attach(redis.url)
  await site.backend.publish('room:private', 'secret')
  const replies = await floodGuests(site, 10, (name) => [['PUBLISH', name, 'm'.repeat(10_000)]])
  expect(replies).toContain('guests have filled their part')
  expect((await site.backend.history('room:private')).messages).toHaveLength(1)
})

test('history leaves room in an upstream whose INFO lacks maxmemory', async () => {
  const redis = await startSharedRedis(onTestFinished, 30 * MB, 'volatile-lru')
  await redis.fillTo(0.4)
  const relay = createServer((client) => {
    const server = connect(redis.valkey.port, '127.0.0.1').setEncoding('latin1')
    server.on('data', (text) =>
      client.write(text.replace('\nmaxmemory:', '\nundefined:'), 'latin1'),
    )
    client.pipe(server).on('error', () => client.destroy())
    client.on('error', () => server.destroy())
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void relay.close())
  const site = await SERVERS.attach(`redis://127.0.0.1:${relay.address().port}`)
  expect(await redis.lossesDuring(() => floodHistory(site, 3_000, 10_000, 20))).toEqual(NO_LOSS)
})
