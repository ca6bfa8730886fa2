/** Floods from one address against the files of `respcast init`, in front of a Valkey that the application uses too. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { createBackend, defineChannels } from '../../../server/backend/index.ts'
import { openPage, tokenRequest } from '../../support/application/declared.ts'
import { argvOf } from '../../support/core/settings.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { respcast } from '../../support/process.ts'
import { Node } from '../../support/topologies/node.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import { opener } from '../../support/wire/opened.ts'
import { connectWebSocket } from '../../support/wire/resp-client.ts'
import { variant, variants } from '../../support/variants.ts'

/** Small enough for every flood to fill Redis 7.0 too. */
const MAXMEMORY = 22 * 1_048_576
const STATE = 's'.repeat(500)
const NEARLY_FULL = 'the upstream is nearly full'

const open = opener()
const yes = () => true
const range = (length) => Array.from({ length }, (_, at) => at)

async function start(directives = {}, policy = 'noeviction') {
  const settings = argvOf({ maxmemory: `${MAXMEMORY}`, 'maxmemory-policy': policy })
  const upstream = await Node.start({ directives: settings })
  onTestFinished(() => upstream.stop())
  const cwd = folderWith()
  await respcast(open, ['init', '--history', 'room:*', '--presence', 'room:*'], { cwd }).ended
  const port = String(await freePort())
  // A flooding client's pong waits behind its commands, so a slow gateway would disconnect it.
  const flags = {
    port: '0',
    'admin-port': '0',
    'http-port': port,
    'ws-ping-interval': '0',
    ...directives,
  }
  const argv = argvOf({ ...flags, upstream: `redis://127.0.0.1:${upstream.port}` })
  const server = respcast(open, ['respcast.conf', ...argv], { cwd })
  const url = `http://127.0.0.1:${port}`
  await eventually(async () => (await fetch(`${url}/readyz`)).status).toBe(200)
  const env = { ...parseEnv(readFileSync(join(cwd, 'backend.env'), 'utf8')), RESPCAST_URL: url }
  const channels = defineChannels({
    'room:{id}': { guests: true, history: true, presence: true, subscribe: yes, publish: yes },
    'ticker:{id}': { guests: true, subscribe: yes },
  })
  const backend = createBackend({ env, channels, timeoutMs: 60_000 })
  const route = backend.tokenRoute({ user: ({ headers }) => headers.get('user') })

  const redis = new Redis(upstream.port)
  const application = { writes: 0, failures: 0, peakShare: 0 }
  const write = async () => {
    await redis.set('session', STATE).catch(() => application.failures++)
    const used = /used_memory:(\d+)/.exec(await redis.info('memory'))[1]
    application.peakShare = Math.max(application.peakShare, used / MAXMEMORY)
    application.writes++
  }
  let writing = write()
  const timer = setInterval(() => void (writing = writing.then(write)), 20)
  onTestFinished(async () => {
    clearInterval(timer)
    await writing
    redis.disconnect()
  })

  /** A connection that sends commands without waiting. `send` returns their replies. */
  const connect = async (user, names) => {
    const token = await (await route(tokenRequest(names, user))).text()
    const socket = await connectWebSocket(`ws://127.0.0.1:${port}/ws`, { token })
    onTestFinished(() => socket.destroy())
    const send = async (commands) => {
      for (const command of [...commands, ['ECHO', 'done']]) socket.command(...command)
      let replies = ''
      const isDone = () => (replies += socket.takeAll()).includes('$4\r\ndone\r\n')
      await expect.poll(() => isDone() || socket.isClosed, { timeout: 100_000 }).toBe(true)
      expect(isDone(), 'the gateway replied before it closed the connection').toBe(true)
      return replies
    }
    return { names, send, socket }
  }
  return { application, backend, connect, redis, route, server, url, write }
}

const subscribe = (names) => names.map((name) => ['SUBSCRIBE', name])
const states = (names, ...options) =>
  names.map((name) => ['PRESENCE', 'SET', name, STATE, ...options])
const ownRooms = (page) => range(100).map((at) => `room:${page}-${at}`)

/** The names of each of 200 pages, and the rounds of commands that all of them send at once. */
const FLOODS = {
  'joins 100 rooms with 500 bytes of state': [
    ownRooms,
    (names) => names.flatMap((name) => [...subscribe([name]), ...states([name])]),
  ],
  'joins rooms, sets states, then gives them a TTL, and publishes': [
    ownRooms,
    (names) => subscribe(names.slice(0, 65)),
    (names) => states(names.slice(0, 65)),
    (names) => states(names.slice(0, 65), 'PX', '600000'),
    (names) => names.slice(0, 20).map((name) => ['XPUBLISH', name, name, 'm'.repeat(2_000)]),
  ],
  'follows and watches rooms with long names': [
    (page) => ownRooms(page).map((name) => name.padEnd(100, 'n')),
    (names) =>
      names.flatMap((name) => [
        ['XSUBSCRIBE', 'STREAMS', name, '$'],
        ['PRESENCE', 'WATCH', name],
      ]),
  ],
  'subscribes to long names without presence, in transactions': [
    (page) => range(100).map((at) => `ticker:${page}-${at}-`.padEnd(200, 'n')),
    (names) => [['MULTI'], ...subscribe(names), ['EXEC']],
    (names) => names.map((name) => ['SSUBSCRIBE', name]),
  ],
}

async function flood({ connect }, userOf, [namesOf, ...rounds]) {
  const pages = []
  for (const page of range(200)) pages.push(await connect(userOf(page), namesOf(page)))
  let replies = ''
  for (const round of rounds)
    replies += (await Promise.all(pages.map(({ names, send }) => send(round(names))))).join('')
  return { pages, isRejected: replies.includes(NEARLY_FULL) }
}

test.each(variants(Object.keys(FLOODS)))(
  'a flood of guests that %s affects neither the application nor a user',
  async (name) => {
    const site = await start()
    const { pages, isRejected } = await flood(site, () => '', FLOODS[name])
    expect(isRejected).toBe(true)

    const { client } = openPage(site.url, site.route, 'ann')
    const seen = []
    await client.subscribe('room:ann', ({ data }) => seen.push(data)).ready
    const room = client.presence('room:ann')
    await room.setState(STATE)
    await eventually(() => room.members?.get('jwt:ann')?.state).toBe(STATE)
    for (const _attempt of range(2)) await site.backend.publish('room:ann', 'a', { id: 'a' })
    await client.publish('room:ann', 'b')
    await eventually(() => seen).toEqual(['a', 'b'])
    await site.write()
    expect(site.application.failures).toBe(0)
    expect(site.application.peakShare).toBeLessThan(1)
    expect(site.server.output()).toContain('command rejected: the upstream is nearly full')

    const guest = openPage(site.url, site.route, '').client.subscribe('room:late', () => {})
    for (const { socket } of pages) socket.destroy()
    await guest.ready
  },
)

variant('seven accounts cannot fill the upstream either', async () => {
  const site = await start()
  const userOf = (page) => `user${page % 7}`
  const rounds = [(names) => names.flatMap((name) => [...subscribe([name]), ...states([name])])]
  expect((await flood(site, userOf, [ownRooms, ...rounds])).isRejected).toBe(true)
  await site.write()
  expect(site.application.failures).toBe(0)
})

variant(
  'guests cannot fill an upstream of which the application has most, with one key that expires',
  async () => {
    const site = await start({}, 'volatile-lru')
    for (let at = 0; site.application.peakShare < 0.83; at++) {
      await site.redis.set(`data:${at}`, 'a'.repeat(100_000))
      await site.write()
    }
    await site.redis.set('lock', 'a', 'EX', 3600)
    const { isRejected } = await flood(
      site,
      () => '',
      FLOODS['joins 100 rooms with 500 bytes of state'],
    )
    await site.write()
    expect([isRejected, site.application.failures, await site.redis.get('lock')]).toEqual([
      true,
      0,
      'a',
    ])
    await openPage(site.url, site.route, 'ann').client.subscribe('room:ann', () => {}).ready
  },
)

test('200 guests of one address join, set states and publish', async () => {
  const site = await start({ 'trusted-proxies': '127.0.0.1' })
  const lesson = ['room:class', 'room:help', 'room:quiz']
  const pages = range(200).map(() => openPage(site.url, site.route, '').client)
  const seen = pages.map(() => 0)
  await Promise.all(
    pages.flatMap((page, at) =>
      lesson.map(async (name) => {
        await page.subscribe(name, () => seen[at]++).ready
        await page.presence(name, { countOnly: true }).setState(STATE)
      }),
    ),
  )
  await Promise.all(pages.map((page) => page.publish('room:class', 'hello')))
  await eventually(() => seen).toEqual(pages.map(() => 200))
  expect((await site.backend.members('room:quiz')).members).toHaveLength(200)
  expect(site.server.output()).not.toContain(NEARLY_FULL)
})

test('a user connects and subscribes while guests hold every slot and upstream channel', async () => {
  const limits = { maxclients: '8', 'maxclients-reserve': '2', 'upstream-max-channels': '30' }
  const site = await start(limits)
  const guests = []
  const fill = async () => {
    for (const page of range(7)) {
      guests.push(
        await site.connect(
          '',
          range(10).map((at) => `ticker:${page}-${at}`),
        ),
      )
      await guests[page].send(subscribe(guests[page].names))
    }
  }
  await expect(fill()).rejects.toThrow('503')
  expect(await guests.at(-1).send(subscribe(guests.at(-1).names))).toContain('upstream channels')
  const late = await connectWebSocket(`${site.url.replace('http', 'ws')}/ws`)
  late.command('AUTH', 'jwt', await (await site.route(tokenRequest([], ''))).text())
  expect((await late.closed).code).toBe(4429)
  const { client } = openPage(site.url, site.route, 'ann')
  await Promise.all(range(20).map((at) => client.subscribe(`ticker:ann-${at}`, () => {}).ready))
  expect((await guests[0].socket.closed).code).toBe(4429)
  expect(guests.filter(({ socket }) => socket.isClosed)).toHaveLength(1)
})
