// The five promises of docs/start/node.md, under late commits, differing clocks, failing callbacks, a tenant that hangs, restarts and a modified client.
// A third of the seeds go on with repeated calls, a full quota and a lowered `jwt-max-lifetime`.

import { expect, onTestFinished, test, vi } from 'vitest'
import * as settling from '../../../server/access/token/revoke/settling.ts'
import { SubjectIndex } from '../../../server/access/token/revoke/subjects.ts'
import { RevocationTable } from '../../../server/access/token/revoke/table.ts'
import { claimsOf } from '../../../shared/token/decode.ts'
import { CallbackBudget } from '../../../server/backend/channels/callback-budget.ts'
import { Lane } from '../../../server/backend/channels/callback-lane.ts'
import { Registry } from '../../../web/client/registry/registry.ts'
import { scaled } from '../../support/model/scale.ts'
import { variants } from '../../support/variants.ts'
import { finished, pass, sleep, World } from './world.ts'

const USERS = ['ann', 'bob']
const SHARED = ['doc:1', 'doc:2', 'order:1', 'order:2']
/** Those of a user whom no recheck concerns. */
const OWN = ['doc:7', 'doc:8', 'order:7', 'order:8']

/** The default, and as many probes. */
const MOST_RUNNING = 2 * 32

const BUSY_EVERY = 3

/** The largest difference between two clocks, and the longest wait of a denied client for its next attempt. */
const RETURN_SECONDS = 4 + 20

/** The lifetime of tokens in the seeds with a full quota, the records until it is full, and the time for which a record is needed. */
const [SHORT_SECONDS, ROOM, NEEDED_SECONDS] = [120, 16, 120 + 5 + 25]

const ago = (ms) => (Date.now() - (ms ?? 0)) / 1000

/** @returns The violations, each beginning with its promise. */
async function play(seed, plant) {
  const isBusy = seed % BUSY_EVERY === 0
  const skewsMs = [[0], [0, -3000], [3000, 0], [-2000, 2000], [4000]][seed % 5]
  const world = new World({
    seed,
    plant,
    skewsMs,
    directives: {
      'ws-revocation': seed % 2 ? 'close' : 'unsubscribe',
    },
    route: { grants: () => ({ lifetimeSeconds: isBusy ? SHORT_SECONDS : 900 }) },
  })
  const { dice, forbidden } = world
  world.delayMs = () => dice.pick([1, 1, 10, 30, 200])
  const violations = new Set()
  /** When each membership was last rechecked. */
  const changedMs = new Map()
  /** When each user was last signed out by the host whose clock is ahead. That also covers the other host's next tokens. */
  const signedOutMs = new Map()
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

  /** Each concerns a user and a channel of its own, so that no other call hides the loss of its record. */
  const removals = []
  let [isLowered, lastChangeMs] = [false, 0]

  const callsOf = (host, user, name) => ({
    recheck: (options) => host.recheck(user, options),
    signOut: (options) => host.signOut(user, options),
    removeMember: (options) => host.removeMember(name, user, options),
    recheckChannel: (options) => host.recheckChannel(name, options),
  })

  /** @returns False if the quota is full, which it may be only with records that are needed. */
  async function succeeds(call) {
    if (await finished(call).catch(({ code }) => expect(code).toBe('TRYAGAIN') && false))
      return true
    const records = [...world.core.tokens.revocations.list()]
    if (isLowered && records.some(({ atMs }) => ago(atMs) > NEEDED_SECONDS + 6))
      violations.add('full: with records that no token needs')
    return false
  }

  async function change() {
    const [user, name, host] = [dice.pick(USERS), dice.pick(SHARED), dice.pick(world.hosts)]
    const key = `${user} ${name}`
    if (!world.core || ago(changedMs.get(key)) < 25) return
    const isInvited = forbidden.has(key)
    const [atMs, commitMs] = [Date.now(), dice.pick([0, 300, 2000, 9900])]
    const calls = callsOf(host, user, name)
    const kind = isInvited ? 'recheck' : dice.pick(Object.keys(calls))
    if (!(await succeeds(calls[kind]()))) return
    const isAhead = skewsMs[world.hosts.indexOf(host)] > Math.min(...skewsMs)
    if (kind === 'signOut' && isAhead) signedOutMs.set(user, atMs)
    changedMs.set(key, (lastChangeMs = atMs))
    setTimeout(() => forbidden[isInvited ? 'delete' : 'add'](key), atMs + commitMs - Date.now())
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

  /** Removes another user, who gets a provisional token before the commit. At a full quota, the operator lowers the lifetime. */
  async function remove() {
    const [user, name] = [`zoe${Date.now()}`, `doc:${Date.now()}`]
    const mint = async () => (await finished(world.post(user, { channels: [name] }))).text
    const revoked = await mint()
    const beforeMs = Math.ceil(claimsOf(revoked).iat * 1000)
    const call = dice
      .pick(Object.values(callsOf(world.hosts[0], user, name)))
      .bind(null, { beforeMs })
    if (await succeeds(call())) {
      changedMs.set(`${user} ${name}`, Date.now())
      removals.push({ user, name, call, atMs: Date.now(), revoked, provisional: await mint() })
      forbidden.add(`${user} ${name}`)
    } else if (!isLowered) {
      isLowered = true
      expect(world.core.config.set([['jwt-max-lifetime', `${SHORT_SECONDS}`]])).toBeUndefined()
    }
  }

  /** Uses both tokens of a removal. Sometimes a job has just repeated its call, a minute late. */
  async function replay() {
    const recent = removals.filter(({ atMs }) => ago(atMs) < SHORT_SECONDS)
    if (recent.length === 0) return
    const { user, name, call, atMs, revoked, provisional } = dice.pick(recent)
    if (ago(atMs) > 60 && dice.oneIn(4)) for (const _ of [1, 2]) await succeeds(call())
    const pair = [revoked, provisional].map((token) => world.page(user, { token }))
    pair[0].open(name, () => violations.add(`revived: ${user} ${name}`))
    pair[1].open(name, hearer(user))
    await pass(1)
    world.publish(name, Date.now())
    await pass(0.3)
    for (const { client } of pair) client.close()
  }

  /** Rechecks a channel several times in a row, which disturbs no connection and leaves two records. */
  async function toggle() {
    const name = dice.pick(SHARED)
    const before = pages.map(({ client }) => client.state)
    const host = dice.pick(world.hosts)
    for (const _ of [1, 2, 3]) if (!(await succeeds(host.recheckChannel(name)))) return
    const records = [...world.core.tokens.revocations.list()]
    if (records.filter(({ target, scope }) => target === name && !scope).length > 2)
      violations.add(`piles up: ${name}`)
    await pass(0.5)
    const isQuiet = ago(lastChangeMs) > 3
    if (
      isQuiet &&
      pages.some(({ client }, at) => before[at].status === 'online' && client.state !== before[at])
    )
      violations.add(`disturbed: by ${name}`)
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
      if (world.mostRunning > MOST_RUNNING) violations.add(`overload: ${world.mostRunning}`)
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
      const { status, cause } = client.state
      const isSignedOut = status === 'denied' && cause.name === 'revoked'
      if (isSignedOut && ago(signedOutMs.get(user)) < RETURN_SECONDS) continue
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
  if (isBusy) {
    await pass(Math.max(0, 70 - ago(Math.max(until.fault, until.cut))))
    const table = world.core.tokens.revocations
    const quota = table.size + ROOM
    table.usageOf = () => table.size / quota
    await run(150, [...usual, remove, remove, replay, replay, toggle])
    if (!isLowered) violations.add('model: the quota never filled')
  }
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

test.each(
  variants(
    Array.from({ length: scaled(15) }, (_, at) => at + 1),
    (seed) => seed <= scaled(8),
  ),
)('the promises hold (seed %i)', async (seed) => {
  expect(await play(seed)).toEqual([])
})

/** Changes what the route learns of the token that a page sends. */
const reading = (change) => (issuer) => ({
  ...issuer,
  read: (text) => issuer.read(text).then((token) => token && change(token, issuer)),
})

// oxlint-disable-next-line unbound-method -- the planted fault calls it with its own `this`
const { move } = Registry.prototype
// oxlint-disable-next-line unbound-method -- the planted fault calls it with its own `this`
const { endOf } = RevocationTable.prototype

const replacing = (owner, method, fault) => (issuer) => {
  const spy = vi.spyOn(owner.prototype ?? owner, method).mockImplementation(fault)
  onTestFinished(() => spy.mockRestore())
  return issuer
}

test.each(
  variants([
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
    [
      'no token is provisional',
      'leak',
      replacing(settling.Settling, 'provisional', () => undefined),
    ],
    [
      'the budget admits everything',
      'overload',
      replacing(CallbackBudget, 'take', async () => () => {}),
    ],
    [
      'the budget has no shares',
      'held up',
      replacing(Lane, 'shares', function (size) {
        return () => this.count('regular') < size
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
    [
      'a record ends before its tokens',
      'revived',
      replacing(RevocationTable, 'endOf', function (record) {
        const endMs = endOf.call(this, record)
        return endMs < record.expiresAtMs ? endMs - 90_000 : endMs
      }),
      BUSY_EVERY,
    ],
    [
      'a full quota ends no record',
      'full',
      replacing(RevocationTable, 'shortenIfFull', () => {}),
      BUSY_EVERY,
    ],
    [
      "a summary absorbs other channels' rechecks",
      'revived',
      replacing(SubjectIndex, 'absorbedBy', function ({ by, kind, scope }) {
        return by === '' && kind === 'channel' && !scope ? [...this.general] : []
      }),
      BUSY_EVERY,
    ],
    [
      'a repeated call is merged at once',
      'leak',
      replacing(settling, 'isRecent', () => true),
      BUSY_EVERY,
    ],
    [
      'rechecks are not merged',
      'piles up',
      replacing(SubjectIndex, 'repeatsOf', () => []),
      BUSY_EVERY,
    ],
  ]),
)('the property fails if %s', async (_fault, promise, plant, step = 1) => {
  let found
  for (let seed = step; seed <= 40 * step && !found; seed += step)
    found = (await play(seed, plant)).find((each) => each.startsWith(promise))
  expect(found).toBeDefined()
})
