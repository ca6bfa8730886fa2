import { describe, expect, test } from 'vitest'
import { ONE_WAY_MS, roundTrips } from '../../support/client/round-trips.ts'
import { verifyLater } from '../../support/token/verify-later.ts'
import { finished, pass, sleep, World } from './world.ts'

const ten = (template) => Array.from({ length: 10 }, (_, at) => `${template}:${at}`)
const live = (views) => () => views.every(({ status }) => status === 'live')
const open = (page, ...names) => names.map((name) => page.open(name))
const enter = (page, name) => [page.open(name), page.client.presence(name)]
const load = (world, options) => world.page('ann', { reconnect: { delayMs: () => 0 }, ...options })
const tokenFor = async (world, channels) => (await finished(world.post('ann', { channels }))).text

const PATTERN = { route: { grants: () => ({ subscribe: ['doc:free*'] }) } }
const READER = 'role:reader off resetchannels &doc:free* +subscribe +@stream +presence'
const ROLE = { route: { grants: () => ({ roles: ['reader'] }) }, directives: { user: READER } }
const DEFAULT_ROLE = { directives: { user: READER, 'jwt-default-roles': 'reader' } }

function slowWorld(options, hasTry = true) {
  return Object.assign(new World(options), { hasTry, delayMs: () => ONE_WAY_MS })
}

/** Runs a step on a page that is live with one channel of each kind. */
const onPage = (step) => async (world) => {
  const page = load(world)
  const views = [...open(page, 'doc:a', 'order:a'), ...enter(page, 'room:a')]
  await roundTrips(live(views))
  return step(page, world, views)
}
const onLoad = (names) => (world) => roundTrips(live(open(load(world), ...names)))
const oneMore = (...names) => onPage((page) => roundTrips(live(open(page, ...names))))

const sendAll = (names) =>
  onPage(({ client }) =>
    roundTrips(Promise.all(names.map((name) => client.publish(name, 1, { retry: true })))),
  )

/** Counts from the moment when the page learns of it. */
const after = (event, idleMs = 0) =>
  onPage(async (_page, world, views) => {
    await pass(idleMs / 1000)
    void event(world)
    await pass(ONE_WAY_MS / 1000)
    return roundTrips(live(views))
  })

const recheckChannel = (world) => world.hosts[0].recheckChannel('doc:a')

/** The round trips with this server, and with one that lacks `TRY`; then the token requests, which are the same with both. */
const ROWS = [
  ['a page load with history', 3, 4, 1, onLoad(ten('doc'))],
  ['a page load without history', 3, 5, 1, onLoad(ten('order'))],
  ['a page load with both', 3, 5, 1, onLoad([...ten('doc'), ...ten('order')])],
  ['a page load with presence', 3, 5, 1, (world) => roundTrips(live(enter(load(world), 'room:1')))],
  [
    'a page load with a denied channel',
    3,
    5,
    1,
    (world) => {
      world.forbidden.add('ann doc:0')
      return roundTrips(live(open(load(world), ...ten('doc')).slice(1)))
    },
  ],
  [
    'a page load with a token at hand',
    2,
    3,
    1,
    async (world) => {
      const token = await tokenFor(world, ten('order'))
      return roundTrips(live(open(load(world, { token }), ...ten('order'))))
    },
  ],
  [
    'a page load too large for the upgrade',
    4,
    4,
    1,
    onLoad(ten(`doc`).map((name) => name.padEnd(180, 'x'))),
  ],
  [
    'a page load under a low argument limit',
    4,
    4,
    1,
    onLoad(ten('doc')),
    { directives: { 'ws-max-arguments': '8' } },
  ],
  [
    'a page load with shared tabs',
    4,
    4,
    1,
    (world) => roundTrips(live(open(load(world, { share: 'tabs' }), 'doc:1'))),
  ],
  ['one more channel with history', 2, 4, 2, oneMore('doc:1')],
  ['one more channel without history', 2, 5, 2, oneMore('order:1')],
  ['twenty more channels', 2, 5, 2, oneMore(...ten('doc'), ...ten('order'))],
  ['one more room', 2, 5, 2, onPage((page) => roundTrips(live(enter(page, 'room:1'))))],
  [
    'a channel that is opened again',
    1,
    2,
    1,
    onPage(async (page) => {
      await finished(page.views.get('order:a').unsubscribe())
      return roundTrips(live(open(page, 'order:a')))
    }),
  ],
  ['a channel that a pattern covers', 1, 2, 1, oneMore('doc:free'), PATTERN],
  ['a channel beside a pattern', 2, 4, 2, oneMore('doc:1'), PATTERN],
  ['a channel that a role covers', 1, 2, 1, oneMore('doc:free'), ROLE],
  ['a channel that a default role covers', 1, 2, 1, oneMore('doc:free'), DEFAULT_ROLE],
  ['a channel beside a role', 3, 4, 2, oneMore('doc:1'), ROLE],
  ['a first publish', 3, 3, 2, onPage(({ client }) => roundTrips(client.publish('form:1', 1)))],
  ['a first publish with retry', 3, 3, 2, sendAll(['form:1'])],
  [
    'twenty publishes with retry to new channels',
    3,
    3,
    2,
    sendAll([...ten('form'), ...ten('form')]),
  ],
  ['a reconnect', 2, 4, 1, after((world) => world.cut())],
  ['a recheck', 3, 5, 2, after((world) => world.hosts[0].recheck('ann'))],
  ['a recheck of a channel', 3, 3, 2, after(recheckChannel, ONE_WAY_MS)],
  ['a recheck of a channel that has just opened', 3, 3, 2, after(recheckChannel)],
]

describe.each(ROWS)('%s', (_name, count, countWithoutTry, requests, run, options) => {
  test.each([
    ['by default', count, true, false],
    ['with background verification', count, true, true],
    ['without TRY', countWithoutTry, false, false],
  ])('%s takes %d round trips', async (_mode, expected, hasTry, isLater) => {
    if (isLater) verifyLater()
    const world = slowWorld(options, hasTry)
    expect([await run(world), world.tokens.length]).toEqual([expected, requests])
  })
})

/** Each happens to a live page, which then opens more channels. */
const MISHAPS = {
  'the server rejects the token': (world) => (world.jwt = { ...world.jwt, secret: 'b'.repeat(32) }),
  'the route denies a channel': (world) => world.forbidden.add('ann doc:1'),
  'the route fails': (world) => (world.intercept = () => ({ status: 500 })),
  'a callback throws': (world) =>
    (world.lookup = (name) => name === 'doc:1' && Promise.reject(new Error('down'))),
  'the route is slow': (world) => (world.lookup = () => sleep(4900)),
  'the user has signed out': (_world, page) => (page.user = undefined),
  'another user has signed in': (_world, page) => (page.user = 'bob'),
  'the next server has another secret': (world) => (world.stop(), world.start('b'.repeat(32))),
}

describe.each(Object.keys(MISHAPS))('if %s', (name) => {
  const traces = onPage(async (page, world) => {
    MISHAPS[name](world, page)
    page.client.on('error', () => undefined)
    const views = open(page, 'doc:1', 'order:1')
    page.client.presence('room:1', { countOnly: true })
    page.client.presence('room:1')
    await pass(20)
    const { aclLog, counters } = world.core
    const found = {
      statuses: [page.client.state.status, ...views.map(({ statuses }) => [...statuses])],
      denied: aclLog.list().map(({ reason, object }) => `${reason} ${object}`),
      errors: [...counters.errors.keys()].filter((code) => code !== 'NOHISTORY'),
      logged: new Set(world.log.lines.map(({ msg }) => msg)),
    }
    const denials = aclLog.denied.channel + aclLog.denied.command
    await world.end()
    return [found, denials]
  })

  test.each([
    ['declared channels', {}, false],
    ['a role and background verification', ROLE, true],
  ])('not waiting leaves no trace, with %s', async (_mode, options, isLater) => {
    if (isLater) verifyLater()
    const [expected, mostDenials] = await traces(slowWorld(options, false))
    const [found, denials] = await traces(slowWorld(options))
    expect(found).toEqual(expected)
    expect(denials).toBeLessThanOrEqual(mostDenials)
  })
})

test.each(['upgrade', 'AUTH'])('follows changes while the %s is in flight', async (login) => {
  const world = slowWorld()
  const page = load(world)
  if (login === 'AUTH') await finished(page.client.connect())
  const left = [...open(page, 'doc:1', 'doc:2', 'order:1'), page.client.presence('room:2')]
  page.client.presence('room:1', { countOnly: true })
  await pass(1.5)
  for (const view of left) void view.unsubscribe()
  const [again, room] = [page.open('doc:2'), page.client.presence('room:1')]
  await pass(5)
  world.publish('doc:2', 'once')
  await pass(1)
  const [{ subscriptions }] = world.core.clients.all()
  expect([again.messages, room.status, subscriptions.total]).toEqual([['once'], 'live', 2])
})

test('resumes a channel that is declared without history if the server has a rule', async () => {
  const world = slowWorld({ directives: { history: 'order:*' } })
  const view = load(world).open('order:1')
  expect(await roundTrips(live([view]))).toBe(4)
  world.cut()
  world.publish('order:1', 'missed')
  await pass(5)
  expect(view.messages).toEqual(['missed'])
})

test.each([
  ['without history', 'order:1', 'NOHISTORY'],
  ['with history', 'doc:1', undefined],
])('a late subscriber with from learns that a channel is %s', async (_kind, name, prefix) => {
  const page = load(slowWorld())
  await roundTrips(live(open(page, name)))
  const { ready } = page.client.subscribe(name, { from: 'start' })
  expect(await finished(ready.catch((error) => error.prefix))).toBe(prefix)
})
