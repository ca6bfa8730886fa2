import { describe, expect, test } from 'vitest'
import { loginText, TEXTS } from '../../../web/bindings/store/error-text.ts'
import { finished, pass, sleep, World } from './world.ts'

const names = (count, template = 'order') =>
  Array.from({ length: count }, (_, at) => `${template}:${at + 1}`)
const statusesOf = (...pages) => [
  ...new Set(pages.flatMap(({ views }) => [...views.values()].map(({ status }) => status))),
]
const throwing = (only) => (name) =>
  (only ?? name) === name && Promise.reject(new Error('no database'))
const OTHER_SECRET = 'b'.repeat(32)

/** Ann's page with some channels. */
async function start(channels = ['doc:1'], options = {}, clientOptions = {}) {
  const world = new World(options)
  const page = world.page('ann', clientOptions)
  const views = channels.map((name) => page.open(name))
  await pass(1)
  return { world, page, views, view: views[0], backend: world.hosts[0], client: page.client }
}

const REMOVALS = {
  recheck: (backend) => backend.recheck('ann'),
  recheckChannel: (backend) => backend.recheckChannel('doc:1'),
  signOut: (backend) => backend.signOut('ann'),
  removeMember: (backend) => backend.removeMember('doc:1', 'ann'),
}

describe.each(Object.keys(REMOVALS))('%s', (name) => {
  test.each([0.3, 2, 9.9])(
    'works %d s before the commit, also against a modified client',
    async (seconds) => {
      const { world, views, backend } = await start(['doc:1', 'doc:2'])
      await finished(REMOVALS[name](backend))
      await pass(seconds)
      const { text: token } = await finished(world.post('ann', { channels: ['doc:1'] }))
      world.forbidden.add('ann doc:1')
      const modified = world.page('ann', { token }).open('doc:1')
      await pass(20 - seconds)
      expect([...views, modified].map(({ status }) => status)).toEqual(['denied', 'live', 'live'])
      world.stop()
      world.start()
      await pass(39)
      const replayed = world.page('ann', { token }).open('doc:1')
      await pass(0.5)
      world.publish('doc:1', 'secret')
      await pass(1)
      expect([...modified.messages, ...replayed.messages]).toEqual([])
    },
  )

  test('from a clock that is 3 s behind covers the live token, and reports the difference', async () => {
    const world = new World({ skewsMs: [0, -3000] })
    world.minters = [world.hosts[0]]
    const view = world.page('ann').open('doc:1')
    await pass(0.2)
    world.forbidden.add('ann doc:1')
    expect(await finished(REMOVALS[name](world.hosts[1]))).toMatchObject({
      sessions: 1,
      warning: expect.stringContaining('3 s behind'),
    })
    await pass(3)
    expect(view.statuses).toEqual(['live', 'pending', 'denied'])
  })
})

test('a user who is invited in a transaction gets the channel', async () => {
  const { world, page, backend } = await start()
  world.forbidden.add('ann doc:2')
  const view = page.open('doc:2')
  await finished(backend.recheck('ann'))
  await pass(2)
  expect(view.status).toBe('denied')
  world.forbidden.clear()
  await pass(18)
  expect(view.status).toBe('live')
})

test('a backend whose clock is minutes behind loses no channel to settling', async () => {
  const { view, backend } = await start(['doc:1'], { skewsMs: [-300_000] })
  expect((await finished(backend.recheck('ann'))).warning).toContain('300 s behind')
  await pass(120)
  expect(view.statuses).toEqual(['live', 'pending', 'live'])
})

test.each([true, false])(
  'pages ask again after a restart, spread over time (clean: %s)',
  async (isClean) => {
    const world = new World()
    const pages = names(20, 'user').map((user) => world.page(user))
    for (const page of pages) page.open('doc:1')
    await pass(1)
    world.stop(isClean)
    world.forbidden.add('user:1 doc:1')
    await pass(2)
    world.start()
    await pass(1.8)
    expect([statusesOf(...pages), world.calls.length]).toEqual([['live'], 20])
    await pass(20)
    expect([statusesOf(pages[0]), statusesOf(...pages.slice(1))]).toEqual([['denied'], ['live']])
    expect(
      new Set(pages.map(({ requests }) => Math.floor(requests[1].atMs / 1000))).size,
    ).toBeGreaterThan(7)
  },
)

test('a mere reconnect asks for nothing', async () => {
  const { world, view } = await start()
  world.cut()
  await pass(60)
  expect([view.status, world.calls]).toEqual(['live', ['doc:1']])
})

describe.each([
  ['extends tokens', () => undefined],
  [
    'gets only the names',
    (body) => {
      delete body.token
    },
  ],
  ['rejects other fields', (body) => body.token && { status: 400 }],
])('with a route that %s', (_kind, intercept) => {
  test('only the new channel waits while callbacks throw', async () => {
    const { world, page, view } = await start(['order:1'])
    Object.assign(world, { intercept, lookup: throwing() })
    const opened = page.open('order:2')
    await pass(3)
    expect(opened.status).toBe('pending')
    world.lookup = () => undefined
    await pass(10)
    expect([view.statuses, opened.statuses]).toEqual([['live'], ['live']])
  })

  test('a lookup that starts to throw keeps its channel until the expiry, and the others are renewed', async () => {
    const { world, views } = await start(names(2))
    Object.assign(world, { intercept, lookup: throwing('order:1') })
    await pass(895)
    expect(views[0].statuses).toEqual(['live'])
    await pass(60)
    expect(views.map(({ statuses }) => statuses)).toEqual([['live', 'pending'], ['live']])
  })
})

test('opening 60 rows one by one runs 60 callbacks, also if some are denied', async () => {
  const { world, page } = await start([])
  world.forbidden.add('ann order:7')
  for (const name of names(60)) {
    page.open(name)
    await pass(0.3)
  }
  expect([world.calls, statusesOf(page)]).toEqual([names(60), ['live', 'denied']])
})

test('of 31 channels, only the one that throws is checked again', async () => {
  const { world, page } = await start(names(30))
  Object.assign(world, { calls: [], lookup: throwing('order:31') })
  page.open('order:31')
  await pass(60)
  expect(world.calls.length).toBeGreaterThan(3)
  expect(new Set(world.calls)).toEqual(new Set(['order:31']))
})

test('a page that keeps navigating still refreshes early', async () => {
  const { page } = await start()
  for (const name of names(39)) {
    await pass(20)
    page.open(name)
  }
  expect(page.requests.filter(({ check }) => check === true)).toHaveLength(1)
})

test('40 rechecked pages return through a slow pool, which also serves the application', async () => {
  const world = new World()
  const pages = names(40, 'user').map((user) => world.page(user))
  for (const page of pages) for (const name of names(9)) page.open(name)
  await pass(1)
  const freeMs = Array.from({ length: 10 }, () => 0)
  let longestMs = 0
  world.lookup = () => {
    freeMs.push(Math.max(freeMs.shift(), Date.now()) + 500)
    longestMs = Math.max(longestMs, freeMs.at(-1) - Date.now())
    return sleep(freeMs.at(-1) - Date.now())
  }
  world.calls = []
  await finished(Promise.all(pages.map(({ user }) => world.hosts[0].recheck(user))))
  await pass(90)
  const histories = pages.flatMap(({ views }) =>
    [...views.values()].map(({ statuses }) => statuses.join()),
  )
  expect(new Set(histories)).toEqual(new Set(['live,pending,live']))
  // Each name once, and once more when the recheck has settled.
  expect(world.calls.length).toBeLessThanOrEqual(2 * 360)
  // The pool runs the budget's 32 callbacks ten at a time.
  expect(longestMs).toBeLessThanOrEqual(Math.ceil(32 / 10) * 500)
})

test.each([false, true])('Retry-After is honored (online: %s)', async (isOnline) => {
  const world = new World()
  const page = world.page('ann')
  if (isOnline) await pass(1)
  world.intercept = () => ({ status: 503, headers: { 'retry-after': '20' } })
  page.requests = []
  for (const name of names(19)) {
    page.open(name)
    await pass(1)
  }
  expect(page.requests).toHaveLength(1)
  world.intercept = () => undefined
  await pass(25)
  expect(statusesOf(page)).toEqual(['live'])
})

describe.each([
  { status: 419 },
  { status: 422 },
  { status: 400 },
  { status: 200, text: '<html>Sign in' },
])('a session that ends with %j', (response) => {
  test('is shown after a recheck, costs few requests, and the page returns with the session', async () => {
    const { world, page, client, view, backend } = await start()
    world.intercept = () => response
    await finished(backend.recheck('ann'))
    await pass(20)
    expect(loginText(client.state)).toBe(TEXTS.signedOut)
    expect(page.requests.length).toBeLessThanOrEqual(5)
    world.intercept = () => undefined
    await pass(25)
    expect(view.status).toBe('live')
  })

  test('denies a new channel until then, and keeps the live one', async () => {
    const { world, page, view } = await start()
    world.intercept = () => response
    const opened = page.open('doc:2')
    await pass(30)
    world.intercept = () => undefined
    await pass(25)
    expect([view.statuses, opened.statuses]).toEqual([['live'], ['denied', 'live']])
  })
})

test.each([
  ['opens a channel', ({ page }) => void page.open('doc:2')],
  ['is rechecked', ({ backend }) => finished(backend.recheck('ann'))],
  ['refreshes its token', () => pass(800)],
])("Ann's tab is told of Bob's sign-in when it %s", async (_when, act) => {
  const started = await start()
  const { page, client } = started
  page.user = 'bob'
  await act(started)
  await pass(60)
  expect(client.state).toMatchObject({ status: 'denied', cause: { name: 'other-user' } })
  await expect(client.publish('form:1', 1, { retry: true })).rejects.toMatchObject({
    code: 'ERR_DENIED',
  })
  expect(client.identity.user).toBe('jwt:ann')
  await finished(client.connect())
  expect(client.identity.user).toBe('jwt:bob')
})

test('a channel waits for a secret that the server gets minutes after the application', async () => {
  const { world, page, view } = await start()
  world.jwt.secret = OTHER_SECRET
  const opened = page.open('doc:2')
  const { ready } = opened
  await pass(300)
  expect([view.statuses, opened.status]).toEqual([['live'], 'pending'])
  world.stop()
  world.start(OTHER_SECRET)
  await finished(ready)
  expect(statusesOf(page)).toEqual(['live'])
})

test('quick restarts deny nothing, even if each has another secret', async () => {
  const { world, view } = await start()
  for (const letter of 'cdefg') {
    world.stop()
    world.start((world.jwt.secret = letter.repeat(32)))
    await pass(1.5)
    expect(view.status).toBe('live')
  }
})

test('a token that arrives during a handshake is used', async () => {
  const { world, page, client } = await start()
  const gate = new EventTarget()
  world.lookup = () => new Promise((resolve) => gate.addEventListener('open', resolve))
  const opened = page.open('doc:2')
  await pass(1)
  client.on(
    'state',
    ({ status }) => status === 'connecting' && gate.dispatchEvent(new Event('open')),
  )
  world.cut()
  await pass(2)
  expect([opened.statuses, world.calls]).toEqual([['live'], ['doc:1', 'doc:2']])
})

test('a channel beyond the limit gets the room that is made during its request', async () => {
  const { world, page, view } = await start(names(256))
  world.lookup = () => sleep(4000)
  world.intercept = () => void view.unsubscribe()
  const opened = page.open('doc:1')
  await pass(10)
  expect(opened.statuses).toEqual(['live'])
})

test('a channel that is reopened during a request without it is not lost to that token', async () => {
  const { world, page, view } = await start()
  world.lookup = () => sleep(2000)
  void view.unsubscribe()
  page.open('doc:2')
  await pass(1)
  const reopened = page.open('doc:1')
  await pass(5)
  expect(reopened.statuses).toEqual(['live'])
})

describe('guests', () => {
  test('each have one id, across tokens and reloads, and only their own templates', async () => {
    const world = new World({ guests: true, directives: { 'ws-max-connections-per-user': '32' } })
    const pages = Array.from({ length: 40 }, () => world.page(null))
    for (const page of pages) page.open('score:1')
    await pass(1)
    const ids = pages.map(({ client }) => client.identity.user)
    expect(new Set(ids).size).toBe(40)
    const [page, ...others] = pages
    for (const { client } of others) client.close()
    page.open('score:2')
    page.open('doc:1')
    await pass(1000)
    expect([...page.views.values()].map(({ statuses }) => statuses.join())).toEqual([
      'live',
      'live',
      'denied',
    ])
    expect(world.calls).not.toContain('doc:1')
    const reloaded = world.page(null, {}, page.storage)
    await pass(1)
    expect([page, reloaded].map(({ client }) => client.identity.user)).toEqual([ids[0], ids[0]])
  })

  test('can sign in, and do not become guests again when the session ends', async () => {
    const world = new World({ guests: true })
    const page = world.page(null)
    page.open('score:1')
    await pass(1)
    page.user = 'ann'
    page.open('doc:1')
    await pass(1)
    expect([page.client.identity.user, statusesOf(page)]).toEqual(['jwt:ann', ['live']])
    page.user = null
    await finished(world.hosts[0].recheck('ann'))
    await pass(1)
    expect(loginText(page.client.state)).toBe(TEXTS.signedOut)
  })
})

test("a ban with a recheck's message is a ban", async () => {
  const { client, backend } = await start()
  await finished(backend.ban('ann', { message: 'permissions changed' }))
  await pass(10)
  expect(client.state).toMatchObject({
    status: 'denied',
    cause: { name: 'revoked', text: 'permissions changed' },
  })
})

describe.each(['close', 'unsubscribe'])('recheckChannel with ws-revocation %s', (mode) => {
  test('asks only the holders, and those who keep the channel miss nothing', async () => {
    const { world, view, backend } = await start(['doc:1'], {
      directives: { 'ws-revocation': mode },
    })
    const [bob, eve] = ['bob', 'eve'].map((user) => world.page(user))
    const [lost, other] = [bob.open('doc:1'), eve.open('doc:2')]
    await pass(1)
    world.forbidden.add('bob doc:1')
    for (const data of [1, 2, 3, 4, 5]) {
      await finished(backend.recheckChannel('doc:1'))
      world.publish('doc:1', data)
      await pass(0.03 * data)
    }
    await pass(70)
    expect([view.messages, lost.messages, lost.status]).toEqual([[1, 2, 3, 4, 5], [], 'denied'])
    expect(view.statuses).not.toContain('denied')
    expect([other.statuses, eve.requests.length]).toEqual([['live'], 1])
  })
})

describe.each([
  ['recheckChannel', (backend, name) => backend.recheckChannel(name)],
  ['removeMember and a new invitation', (backend, name) => backend.removeMember(name, 'ann')],
])('after %s, a page with an older token', (_name, revoke) => {
  test('opens the channel', async () => {
    const { page, backend } = await start()
    await finished(revoke(backend, 'doc:2'))
    const opened = page.open('doc:2')
    await finished(opened.ready)
    expect(opened.statuses).toEqual(['live'])
  })

  test.each([false, true])('publishes to it, once and in order (retry: %s)', async (retry) => {
    const { world, client, backend } = await start(['doc:1'], { directives: { history: 'form:*' } })
    await finished(revoke(backend, 'form:1'))
    const sent = Array.from({ length: 30 }, (_, at) => at)
    await finished(
      Promise.all(
        sent.map((at) => sleep(at * 7).then(() => client.publish('form:1', at, { retry }))),
      ),
    )
    const { messages } = await finished(backend.history('form:1'))
    expect(messages.map(({ payload }) => Number(payload)).toReversed()).toEqual(sent)
    world.forbidden.add('ann form:1')
    await finished(revoke(backend, 'form:1'))
    await expect(finished(client.publish('form:1', 0, { retry }))).rejects.toMatchObject({
      prefix: 'NOPERM',
    })
  })
})

test('removeMember takes a granted name that looks like a pattern', async () => {
  const { world, view, backend } = await start(['doc:algebra'])
  const { text: token } = await finished(world.post('ann', { channels: ['doc:a*'] }))
  const page = world.page('ann', { token })
  await pass(1)
  await finished(backend.removeMember('doc:a*', 'ann'))
  await expect(finished(page.open('doc:a*').ready)).rejects.toMatchObject({ prefix: 'NOPERM' })
  expect(view.statuses).toEqual(['live'])
})

const MODES = [
  ['its own connection', {}],
  ['a shared connection', { share: 'tabs' }],
]

test.each(MODES)(
  'recheckChannel disturbs no other channel of a page with %s',
  async (_, options) => {
    const { world, client, views, backend } = await start(['room:1', ...names(9)], {}, options)
    const [room, ...others] = views
    const { state } = client
    const gaps = []
    for (const view of others) view.addEventListener('gap', () => gaps.push(view.name))
    for (const status of ['live', 'denied']) {
      if (status === 'denied') world.forbidden.add('ann room:1')
      await finished(backend.recheckChannel('room:1'))
      for (const view of others) world.publish(view.name, status)
      await pass(1)
      expect(room.status).toBe(status)
      await pass(60)
    }
    expect(client.state).toBe(state)
    expect(gaps).toEqual([])
    for (const view of others)
      expect([view.statuses, view.messages]).toEqual([['live'], ['live', 'denied']])
  },
)

describe.each(MODES)('while the lookup of doc:1 fails, on %s', (_, options) => {
  const CALLS = {
    recheckChannel: (backend, name) => backend.recheckChannel(name),
    removeMember: (backend, name) => backend.removeMember(name, 'ann'),
  }

  async function failing() {
    const started = await start(['doc:1', 'doc:2'], {}, options)
    started.world.lookup = throwing('doc:1')
    return started
  }

  describe.each(Object.keys(CALLS))('after %s', (call) => {
    test('an allowed doc:2 returns at once, and doc:1 when it can', async () => {
      const { world, views, backend } = await failing()
      await finished(CALLS[call](backend, 'doc:2'))
      await pass(1.5)
      expect(views.map(({ status }) => status)).toEqual(['pending', 'live'])
      await pass(70)
      expect(views.map(({ status }) => status)).toEqual(['pending', 'live'])
      world.lookup = () => undefined
      await pass(11)
      expect(views.map(({ status }) => status)).toEqual(['live', 'live'])
      expect(views.flatMap(({ statuses }) => statuses)).not.toContain('denied')
    })

    test('a forbidden doc:2 is denied at once, and doc:1 stays', async () => {
      const { world, views, backend } = await failing()
      world.forbidden.add('ann doc:2')
      await finished(CALLS[call](backend, 'doc:2'))
      await pass(1.5)
      expect(views.map(({ status }) => status)).toEqual(['live', 'denied'])
    })

    test('doc:1 stays if the lookup of doc:2 fails too', async () => {
      const { world, views, backend } = await failing()
      world.lookup = throwing()
      await finished(CALLS[call](backend, 'doc:2'))
      await pass(30)
      expect(views.map(({ status }) => status)).toEqual(['live', 'pending'])
    })

    test('a publish to the channel succeeds', async () => {
      const { client, backend } = await failing()
      await finished(client.publish('form:1', 1))
      await finished(CALLS[call](backend, 'form:1'))
      await pass(1)
      expect(await finished(client.publish('form:1', 2))).toBe(0)
    })
  })

  test('doc:1 stays if doc:2 is closed, which no token changes', async () => {
    const { views, backend } = await failing()
    await finished(backend.closeChannel('doc:2'))
    await pass(30)
    expect(views[0].status).toBe('live')
  })
})

test('the pages of a large room reach the token route at 500 a second after its recheck', async () => {
  const world = new World()
  const pages = Array.from({ length: 300 }, (_, at) => world.page(`user${at}`))
  for (const page of pages) page.open('doc:1')
  await pass(5)
  await finished(world.hosts[0].recheckChannel('doc:1'))
  const asked = () => pages.filter(({ requests }) => requests.length > 1).length
  await pass(0.4)
  expect(asked()).toBeLessThanOrEqual(200)
  await pass(1)
  expect([asked(), statusesOf(...pages)]).toEqual([300, ['live']])
})

test.each([1, 2, 3, 4])(
  'a tab with a token function regains its rechecked channel beside a tab with authorize (seed %i)',
  async (seed) => {
    const world = new World({ seed })
    const token = async () => (await world.post('ann', { channels: names(2) })).text
    const views = []
    for (const [at, options] of [{ token }, {}].entries()) {
      views.push(world.page('ann', { share: 'tabs', ...options }).open(`order:${at + 1}`))
      await pass(3)
    }
    await finished(world.hosts[0].recheckChannel('order:1'))
    await pass(30)
    expect(views.map(({ status }) => status)).toEqual(['live', 'live'])
  },
)

test('removeMember takes a declared name with a * segment, and fails unless it is marked as literal', async () => {
  const { world, view, backend } = await start(['doc:algebra'])
  const { text: token } = await finished(world.post('ann', { channels: ['doc:*'] }))
  const page = world.page('ann', { token })
  await pass(1)
  await expect(finished(backend.removeMember('doc:*', 'ann'))).rejects.toMatchObject({
    argument: 'channel',
    retry: false,
  })
  await expect(finished(page.open('doc:*').ready)).rejects.toMatchObject({ prefix: 'NOPERM' })
  await finished(backend.removeMember('doc:*', 'ann', { pattern: false }))
  expect(view.statuses).toEqual(['live'])
})
