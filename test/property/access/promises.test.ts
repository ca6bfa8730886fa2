// The five promises of docs/start/node.md, under late commits, differing clocks, failing callbacks, a tenant that hangs, restarts and a modified client.

import { expect, onTestFinished, test, vi } from 'vitest'
import { Settling } from '../../../server/token/revoke/settling.ts'
import { CallbackBudget } from '../../../server/library/channels/callback-budget.ts'
import { Lane } from '../../../server/library/channels/callback-lane.ts'
import { Registry } from '../../../web/client/registry/registry.ts'
import { scaled } from '../../support/model/scale.ts'
import { finished, pass, sleep, World } from './world.ts'

const USERS = ['ann', 'bob']
const SHARED = ['doc:1', 'doc:2', 'order:1', 'order:2']
/** Those of a user whom no recheck concerns. */
const OWN = ['doc:7', 'doc:8', 'order:7', 'order:8']

/** The default, and one probe every 10 s for each family that hangs. */
const MOST_RUNNING = 32 + 2 * 5

/** The ceiling, beside a tenant that hangs. */
const MOST_WITH_TENANT = 96

const ago = (ms) => (Date.now() - (ms ?? 0)) / 1000

/** @returns The violations, each beginning with its promise. */
async function play(seed, plant) {
  const world = new World({
    seed,
    plant,
    skewsMs: [[0], [0, -3000], [3000, 0], [-2000, 2000], [4000]][seed % 5],
    directives: { 'ws-revocation': seed % 2 ? 'close' : 'unsubscribe' },
    route: { grants: () => ({ lifetimeSeconds: seed % 3 ? 900 : 120 }) },
  })
  const { dice, forbidden } = world
  world.delayMs = () => dice.pick([1, 1, 10, 30, 200])
  const violations = new Set()
  /** When each membership was last rechecked. */
  const changedMs = new Map()
  /** When the last fault and the last loss of connections end. */
  const until = { fault: 0, cut: 0 }
  const pages = [...USERS, 'ann', 'eve'].map((user) => world.page(user))
  for (const name of SHARED) forbidden.add(`eve ${name}`)
  forbidden.add('eve doc:8')

  const hearer =
    (user) =>
    ({ channel, data: sentMs }) => {
      const key = `${user} ${channel}`
      if (forbidden.has(key) && sentMs - (changedMs.get(key) ?? 0) > 60_000)
        violations.add(`leak: ${key}`)
    }

  function navigate(page = dice.pick(pages)) {
    const name = dice.pick(page.user === 'eve' ? OWN : SHARED)
    void page.views.get(name)?.unsubscribe()
    if (!page.views.delete(name)) page.open(name, hearer(page.user))
  }

  async function change() {
    const [user, name, host] = [dice.pick(USERS), dice.pick(SHARED), dice.pick(world.hosts)]
    const key = `${user} ${name}`
    if (!world.core || ago(changedMs.get(key)) < 25) return
    const isInvited = forbidden.has(key)
    changedMs.set(key, Date.now())
    setTimeout(() => forbidden[isInvited ? 'delete' : 'add'](key), dice.pick([0, 300, 2000, 9900]))
    const calls = [
      () => host.recheck(user),
      () => host.signOut(user),
      () => host.removeMember(name, user),
      () => host.recheckChannel(name),
    ]
    await finished(calls[isInvited ? 0 : dice.below(4)]())
  }

  const clients = []
  /** Replays or extends any earlier token, perhaps another user's, and never refreshes. */
  async function misbehave() {
    const tokens = world.tokens.filter(({ user }) => !/^(hung|zoe)/.test(user))
    if (tokens.length === 0) return
    let { user, token } = dice.pick(tokens.slice(dice.oneIn(2) ? -4 : 0))
    if (dice.oneIn(2)) {
      if (dice.oneIn(4)) user = 'eve'
      const { status, text } = await world.post(user, {
        channels: SHARED,
        token,
        check: dice.pick([[], true, undefined]),
      })
      if (status !== 200) return
      token = text
    }
    const page = world.page(user, { token })
    for (const name of SHARED) page.open(name, hearer(user))
    if (clients.push(page.client) > 16) clients.shift().close()
  }

  const healthy = () => sleep(dice.pick([1, 5, 100]))
  function fail() {
    if (ago(until.fault) <= 0) return
    const ms = dice.pick([1000, 6000, 40_000])
    const end = sleep(ms)
    const part = dice.pick(['', 'doc', '1', '7'])
    const lookups = (fault) =>
      (world.lookup = (name) => (name.includes(part) ? fault() : healthy()))
    until.fault = Date.now() + ms
    dice.pick([
      () => lookups(() => Promise.reject(new Error('no database'))),
      () => lookups(() => end),
      () => lookups(() => sleep(4000)),
      () => (world.intercept = () => ({ status: 502 })),
    ])()
    void end.then(() => Object.assign(world, { lookup: healthy, intercept: () => undefined }))
    const channels = Array.from({ length: 30 }, (_, at) => `doc:1${at}`)
    if (dice.oneIn(2)) for (const user of ['x', 'y', 'z']) void world.post(user, { channels })
  }

  /** The callbacks of one name hang for 80 users. Another user then asks for another name. */
  function hangTenant() {
    if (ago(until.fault) < 25) return
    const ms = dice.pick([6000, 20_000])
    const end = sleep(ms).then(() => void (world.lookup = healthy))
    const { mostRunning } = world
    until.fault = Date.now() + ms + 1000
    void sleep(ms + 1000).then(() => {
      if (world.mostRunning > MOST_WITH_TENANT) violations.add(`overload: ${world.mostRunning}`)
      world.mostRunning = mostRunning
    })
    world.lookup = (name) => (name === 'order:hung' ? end : healthy())
    for (let at = 0; at < 80; at++) void world.post(`hung${at}`, { channels: ['order:hung'] })
    void sleep(dice.below(ms)).then(async () => {
      const startMs = Date.now()
      const { status } = await world.post('zoe', { channels: ['order:zoe'] })
      if (status !== 200 || ago(startMs) > 1) violations.add(`held up: ${status}`)
    })
  }

  function disconnect() {
    if (!world.core) return
    const ms = dice.pick([0, 0, 300, 4000])
    until.cut = Date.now() + ms
    if (ms === 0) return world.cut()
    world.stop(dice.oneIn(2))
    setTimeout(() => world.start(), ms)
  }

  function observe() {
    for (const name of [...SHARED, ...OWN]) world.publish(name, Date.now())
    const isCalm = ago(until.fault) > 45 && ago(until.cut) > 10
    for (const { user, views, client } of pages) {
      for (const [name, view] of views) {
        const key = `${user} ${name}`
        if (view.status === 'live') view.validMs = client.identity.expiresAtMs
        else if (user === 'eve' && ago(view.validMs) < -7 && ago(until.cut) > 10)
          violations.add(`lost: ${key}`)
        const wrong = forbidden.has(key) ? 'live' : 'denied'
        if (
          view.status === wrong &&
          (!changedMs.has(key) || (isCalm && ago(changedMs.get(key)) > 20))
        )
          violations.add(`disagrees: ${key} is ${wrong}`)
      }
    }
  }

  async function run(steps, actions) {
    for (let step = 0; step < steps; step++) {
      await dice.pick(actions)()
      await pass(dice.pick([0, 0.01, 0.05, 0.3, 1, 2, 4]))
      observe()
    }
  }

  world.lookup = healthy
  for (const page of [...pages, ...pages, ...pages]) navigate(page)
  const usual = [
    navigate,
    navigate,
    navigate,
    () => void misbehave(),
    () => dice.oneIn(2) && change(),
  ]
  await run(50, [...usual, hangTenant])
  await run(150, [...usual, () => dice.pick([fail, fail, hangTenant, disconnect])()])
  while (ago(until.fault) < 70 || ago(Math.max(until.cut, ...changedMs.values())) < 70)
    await run(5, [() => void misbehave(), () => {}])

  if (world.mostRunning > MOST_RUNNING) violations.add(`overload: ${world.mostRunning} callbacks`)
  for (const { user, views } of pages)
    for (const [name, { status }] of views)
      if (status !== (forbidden.has(`${user} ${name}`) ? 'denied' : 'live'))
        violations.add(`stuck: ${user} ${name} is ${status}`)
  await finished(Promise.all(pages.map(({ client }) => client.refreshToken())))
  await pass(3)
  world.calls = []
  const opened = pages.map((page) => page.open('doc:new'))
  await pass(3)
  if (world.calls.length !== pages.length || opened.some(({ status }) => status !== 'live'))
    violations.add(`cost: ${world.calls.join()}`)
  await world.end()
  return [...violations]
}

test.each(Array.from({ length: scaled(15) }, (_, at) => at + 1))(
  'the five promises hold (seed %i)',
  async (seed) => {
    expect(await play(seed)).toEqual([])
  },
)

/** Changes what the route learns of the token that a page sends. */
const reading = (change) => (issuer) => ({
  ...issuer,
  read: (text) => issuer.read(text).then((token) => token && change(token, issuer)),
})

// oxlint-disable-next-line unbound-method -- the planted fault calls it with its own `this`
const { move } = Registry.prototype

const replacing = (owner, method, fault) => (issuer) => {
  const spy = vi.spyOn(owner.prototype, method).mockImplementation(fault)
  onTestFinished(() => spy.mockRestore())
  return issuer
}

test.each([
  [
    'an extended token gets a new iat',
    'leak',
    reading((token, issuer) => ({
      ...token,
      extend: (grants) => issuer.token(token.payload.sub, grants),
    })),
  ],
  ['no token is extended', 'cost', reading(() => undefined)],
  ['no grant is copied', 'lost', reading((token) => ({ ...token, grants: {} }))],
  ['no token is provisional', 'leak', replacing(Settling, 'provisional', () => undefined)],
  [
    'the budget admits everything',
    'overload',
    replacing(CallbackBudget, 'take', async () => () => {}),
  ],
  [
    'the budget has no extra slots',
    'held up',
    replacing(Lane, 'addTo', function (census) {
      census.regular += this.running.length
      census.unproven = Infinity
    }),
  ],
  [
    'the client does not repeat a failed request',
    'stuck',
    replacing(Registry, 'move', function (entry, phase) {
      move.call(this, entry, phase)
      if (phase === 'blocked') entry.waits = undefined
    }),
  ],
])('the property fails if %s', async (_fault, promise, plant) => {
  let found
  for (let seed = 1; seed <= 40 && !found; seed++)
    found = (await play(seed, plant)).find((each) => each.startsWith(promise))
  expect(found).toBeDefined()
})
