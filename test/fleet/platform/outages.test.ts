import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { createBackend, defineChannels } from '../../../server/backend/index.ts'
import { tokenRequest } from '../../support/application/declared.ts'
import { connectPages } from '../../support/client/fallback-client.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { startInstance } from '../../support/platform/platform.ts'
import { startRouter } from '../../support/platform/router.ts'
import { VARIABLES } from '../../support/platform/variables.ts'
import { settled } from '../../support/application/rooms-application.ts'
import { Node } from '../../support/topologies/node.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { variants } from '../../support/variants.ts'

const CHANNELS = { plain: 'user:all', history: 'room:1' }
const KINDS = ['plain', 'history', 'presence']
/** Longer than the shortest outage that gateways report. */
const FAULT_MS = 2500

const setConfig = (name, value) => (world) => world.valkey.ask('CONFIG', 'SET', name, value)
const stop = ({ gateway }) => gateway.stop()
const start = (world) => world.deploy()

/** `pending` has the kinds that cannot be delivered during the fault. With `hasNoGap`, the history stays complete. */
const FAULTS = {
  'Redis is full': {
    async begin({ valkey }) {
      await valkey.ask('CONFIG', 'SET', 'maxmemory', '25mb')
      await valkey.ask('SETRANGE', 'sessions', '30000000', 'x')
    },
    end: ({ valkey }) => valkey.ask('DEL', 'sessions'),
    pending: ['history'],
  },
  'Redis is down, and returns empty': {
    begin: ({ valkey }) => valkey.kill(),
    end: ({ valkey }) => valkey.start(),
    pending: KINDS,
  },
  'Redis is a read-only replica': {
    begin: async ({ valkey }) => valkey.ask('REPLICAOF', '127.0.0.1', `${await freePort()}`),
    end: ({ valkey }) => valkey.ask('REPLICAOF', 'NO', 'ONE'),
    pending: KINDS,
  },
  'Redis rejects writes': {
    begin: setConfig('min-replicas-to-write', '1'),
    end: setConfig('min-replicas-to-write', '0'),
    pending: ['history', 'presence'],
  },
  'Redis is emptied': { begin: ({ valkey }) => valkey.ask('FLUSHALL') },
  'Redis is out of connections': {
    async begin(world) {
      world.held = await LineConnection.open(world.valkey.port)
      await world.held.ask('CONFIG', 'SET', 'maxclients', '1')
      await world.held.ask('CLIENT', 'KILL', 'USER', 'default')
    },
    end: ({ held }) => held.ask('CONFIG', 'SET', 'maxclients', '100'),
    pending: KINDS,
  },
  'the gateway is killed': { begin: ({ gateway }) => gateway.kill(), end: start, pending: KINDS },
  'the gateway is restarted': { begin: stop, end: start, pending: KINDS },
  'a server with history-save is restarted': {
    isStandalone: true,
    begin: stop,
    end: start,
    pending: KINDS,
    hasNoGap: true,
  },
  "only the backend's gateway loses Redis": {
    async begin(world) {
      const link = (world.link = await TcpProxy.start(world.valkey.port))
      onTestFinished(() => link.stop())
      const { port } = await world.start({ REDIS_URL: `redis://127.0.0.1:${link.port}` })
      world.publishAt(`http://127.0.0.1:${port}`)
      // A problem directly after its start would count as part of the start.
      await sleep(1000)
      await link.stop()
    },
    end: ({ link }) => link.accept(),
    hasNoGap: true,
  },
}

/** An application with a database of rows, on a platform. */
async function startWorld(isStandalone = false, variables = {}) {
  const valkey = await Node.start()
  onTestFinished(() => valkey.stop())
  const router = await startRouter()
  const env = {
    ...VARIABLES,
    ...variables,
    RESPCAST_CONF_HISTORY: 'room:*',
    RESPCAST_CONF_PRESENCE: 'room:*',
    ...(isStandalone
      ? { RESPCAST_CONF_DIR: folderWith() }
      : { REDIS_URL: `redis://127.0.0.1:${valkey.port}` }),
  }
  const channels = defineChannels({
    'user:{id}': { subscribe: () => true },
    'room:{id}': { history: true, presence: true, subscribe: () => true },
  })
  const backendAt = (url) => createBackend({ url, env, channels, timeoutMs: 60_000 })
  const backend = backendAt(router.url)
  let publisher = backend
  const route = backend.tokenRoute({ user: ({ headers }) => headers.get('user') })
  const database = []

  function show(client) {
    for (const event of ['error', 'denied', 'state']) client.on(event, () => undefined)
    onTestFinished(() => client.close())
    const page = { client, presence: { handle: client.presence(CHANNELS.history) } }
    for (const [kind, name] of Object.entries(CHANNELS)) {
      const view = (page[kind] = { rows: new Set(), heard: [], loads: 0, gaps: 0 })
      const take = ({ data }) => view.heard.push(data) && view.rows.add(data)
      view.handle = client.subscribe(name, take, {
        onStale: () => Object.assign(view, { rows: new Set(database), loads: view.loads + 1 }),
        on: { gap: () => view.gaps++ },
      })
    }
    return page
  }

  const world = {
    valkey,
    backend,
    start: (more) => startInstance({ ...env, ...more }),
    publishAt: (url) => (publisher = backendAt(url)),
    async deploy() {
      world.gateway = await world.start()
      router.target = world.gateway.port
    },
    /** Two tabs of a user. Each connects when it is shown. */
    tabs: (user, transport = 'WebSocket') =>
      connectPages(transport, `ws://127.0.0.1:${router.port}/ws`, {
        authorize: async (asked) => (await route(tokenRequest(asked.channels, user))).text(),
        reconnect: { baseMs: 50, maxMs: 500 },
        lazy: true,
      }).map((client) => () => show(client)),
    /** Stores a row, and publishes it. @returns The kinds for which that succeeded. */
    async write(row, timeoutMs = 60_000) {
      database.push(row)
      const kinds = Object.keys(CHANNELS)
      const results = await Promise.allSettled(
        kinds.map((kind) => publisher.publish(CHANNELS[kind], row, { timeoutMs })),
      )
      return kinds.filter((_, at) => results[at].status === 'fulfilled')
    },
    async expectCurrent(pages, users) {
      const rows = new Set(database)
      const stateOf = (page) => [
        KINDS.map((kind) => page[kind].handle.status).join(),
        page.plain.rows,
        page.history.rows,
        new Set([...page.presence.handle.members.values()].map(({ subject }) => subject)),
      ]
      await settled(() => pages.map(stateOf)).toEqual(
        pages.map(() => ['live,live,live', rows, rows, new Set(users)]),
      )
    },
  }
  await world.deploy()
  return world
}

test.each(variants(Object.keys(FAULTS), (name) => name.startsWith('Redis is down')))(
  'statuses are true, pages end equal to the database, and a ban holds: %s',
  { timeout: 180_000 },
  async (name) => {
    const { begin, end, pending = [], isStandalone, hasNoGap } = FAULTS[name]
    const world = await startWorld(isStandalone)
    const [ann, cy] = [world.tabs('ann'), world.tabs('cy', 'shared WebSocket')]
    const pages = [ann[0](), world.tabs('bob', 'SSE')[0](), cy[0]()]
    const away = ann[1]()
    await world.backend.ban('eve')
    await world.write('before')
    await world.expectCurrent([...pages, away], ['ann', 'bob', 'cy'])
    away.client.disconnect()

    await begin(world)
    const statuses = () => pages.flatMap((page) => pending.map((kind) => page[kind].handle.status))
    await settled(statuses).not.toContain('live')
    const { history } = pages[0]
    const { loads } = history
    pages.push(cy[1](), world.tabs('dan')[0]())
    const banned = world.tabs('eve')[0]()
    const [published] = await Promise.all([world.write('during', FAULT_MS), sleep(FAULT_MS)])
    await settled(statuses).not.toContain('live')
    const isTrue = ({ handle, rows }) => handle.status === 'pending' || rows.has('during')
    for (const kind of published)
      await settled(() => pages.map((page) => isTrue(page[kind]))).not.toContain(false)
    if (end) expect(history.loads).toBe(loads)

    await end?.(world)
    const users = ['ann', 'bob', 'cy', 'dan']
    await world.expectCurrent(pages, users)
    await settled(() => history.loads).toBeGreaterThan(1)
    await away.client.connect()
    pages.push(away)
    await world.expectCurrent(pages, users)
    await world.write('after')
    await world.expectCurrent(pages, users)
    if (hasNoGap) expect([history.gaps, away.history.gaps]).toEqual([0, 0])
    await settled(() => banned.client.state.status).toBe('denied')
    expect([...banned.plain.heard, ...banned.history.heard]).toEqual([])
  },
)

test(
  "after an outage, a rolling restart and a page's own disconnect resume without a reload",
  { timeout: 180_000 },
  async () => {
    const world = await startWorld()
    const page = world.tabs('ann')[0]()
    await world.expectCurrent([page], ['ann'])
    const fault = FAULTS['Redis is full']
    await fault.begin(world)
    await settled(() => page.history.handle.status).toBe('pending')
    await sleep(FAULT_MS)
    await fault.end(world)
    await settled(() => page.history.loads).toBe(2)

    const old = world.gateway
    await world.deploy()
    await old.stop()
    await world.write('deployed')
    await world.expectCurrent([page], ['ann'])
    page.client.disconnect()
    await world.write('away')
    await page.client.connect()
    await world.expectCurrent([page], ['ann'])
    expect(page.history).toMatchObject({ heard: ['deployed', 'away'], loads: 2, gaps: 0 })
  },
)

test('pages reload if the only gateway began to drain before its successor was ready', async () => {
  const world = await startWorld(false, { RESPCAST_CONF_DRAIN_GRACE_SECONDS: '60' })
  const page = world.tabs('ann')[0]()
  await world.expectCurrent([page], ['ann'])
  void world.gateway.stop()
  // Its next check-in reports the drain.
  await sleep(1500)
  await world.deploy()
  await expect.poll(() => page.history.loads, { timeout: 60_000 }).toBeGreaterThan(1)
  await world.expectCurrent([page], ['ann'])
}, 180_000)
