import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { SignedOutError } from '../../../../../web/client/index.ts'
import { channelStore } from '../../../../../web/bindings/store/channel-store.ts'
import { TEXTS } from '../../../../../web/bindings/store/error-text.ts'
import type { SessionOptions } from '../../../../../web/bindings/store/session-options.ts'
import { RECHECK_MS, Session } from '../../../../../web/bindings/store/session.ts'
import { sessionBed, settled, tokenOf } from '../../../../support/client/session-bed.ts'

function mount(more: object = {}) {
  const bed = sessionBed()
  const options = { ...bed.options, user: 'ann', ...more }
  const session = new Session(options)
  onTestFinished(() => session.close())
  session.resume()
  const show = () => {
    const store = channelStore(session.client, 'room', {})
    store.subscribe(() => undefined)
    return store.snapshot
  }
  return { ...bed, options, session, client: session.client, show }
}

const LIVE = { status: 'live', error: undefined }

test.each<[object, string]>([
  [{}, 'needs user'],
  [{ user: { id: 1 } }, 'user.id'],
  [{ user: true }, 'user.id'],
  [{ user: 'ann', authorize: tokenOf('ann') }, 'must be a route'],
  [{ user: 'ann', authorize: '/a', token: '/b' }, 'takes the place of token'],
  [{ user: 'ann', token: '/b', askWhenDenied: true }, 'use authorize'],
  [{ user: 'ann', token: tokenOf('ann') }, 'must be a route'],
  [{ user: 'ann', token: Promise.resolve('') }, 'must be a route'],
])('rejects the options %j', (options, text) => {
  expect(() => new Session({ url: '/ws', ...options } as SessionOptions)).toThrow(text)
})

test.each<[object, object, boolean]>([
  [{ user: null }, { user: 'ann' }, true],
  [{ user: undefined }, { user: 'ann' }, true],
  [{ user: 42 }, { user: '42' }, true],
  [{}, { token: () => '', reconnect: {} }, true],
  [{}, { user: 'bob' }, false],
  [{}, { user: null }, false],
  [{}, { user: undefined }, true],
  [{ user: 0 }, { user: 1 }, false],
  [{ user: null, anonymous: true }, { user: 'ann' }, false],
  [{}, { url: '/other' }, false],
  [{}, { codec: 'json' }, false],
])('from %j to %j, the client stays: %s', (before, after, fits) => {
  const { session, options } = mount(before)
  expect(session.fits({ ...options, ...after })).toBe(fits)
})

test.each([
  [{}, []],
  [{ lazy: false }, ['jwt:ann']],
])('with %j and no use, the connections are %j', async (options, users) => {
  const { server } = mount(options)
  await settled()
  expect(server.users).toEqual(users)
})

test('a first command connects, and waits for the login', async () => {
  expect(await mount().client.publish('room', 'a')).toBe(0)
})

test('a session that is never mounted cannot connect', async () => {
  const { options } = sessionBed()
  await expect(new Session({ ...options, user: 'ann' }).client.connect()).rejects.toThrow('idle')
  expect(options.token).not.toHaveBeenCalled()
})

test.each([
  [null, { loading: false, error: TEXTS.signedOut }],
  [undefined, { loading: true, error: undefined }],
])(
  'with the user %s, subscriptions wait for a sign-in, and messages do not',
  async (user, state) => {
    const { session, client, options, show, printed } = mount({ user })
    const [room, plain] = [show(), client.subscribe('news')]
    await expect(client.publish('room', 'a', { retry: true })).rejects.toThrow('idle')
    expect(room()).toMatchObject(state)
    expect(options.token).not.toHaveBeenCalled()
    session.update({ ...options, user: 'ann' })
    session.resume()
    await plain.ready
    await expect.poll(room).toMatchObject(LIVE)
    expect(printed).toEqual([])
  },
)

test('a visitor may get another subject with each token', async () => {
  const { client, cookie, server, show } = mount({ user: undefined, anonymous: true })
  await expect.poll(show()).toMatchObject(LIVE)
  cookie.user = 'guest'
  await client.refreshToken().catch(() => undefined)
  await expect.poll(() => server.members('room')).toEqual(['jwt:guest'])
})

test('a missing url is printed once', () => {
  const { show, printed } = mount({ url: undefined })
  expect(show()().error).toBe(TEXTS.noConnection)
  expect(printed).toEqual([expect.stringContaining('needs url')])
})

test('resuming undoes a pause, but not a disconnect by the application', async () => {
  const { session, client } = mount()
  await client.connect()
  for (const status of ['online', 'idle']) {
    session.pause()
    await settled()
    expect(client.state.status).toBe('idle')
    session.resume()
    await settled()
    expect(client.state.status).toBe(status)
    client.disconnect()
  }
})

describe.each([
  ['a token', {}],
  ['a token in band', { tokenInBand: true }],
  ['a cookie', { token: undefined }],
])('%s of another user', (_name, options) => {
  test.each(['first login', 'reconnect'])('sends nothing at the %s', async (when) => {
    const { client, cookie, server, show, printed } = mount(options)
    if (when === 'reconnect') await client.connect()
    cookie.user = 'bob'
    // A token is kept across a mere outage, and a revoked cookie is not tried again.
    if ('token' in options) server.closeAll()
    else server.revoke()
    await settled()
    const room = show()
    await expect(client.publish('room', 'a', { retry: true })).rejects.toMatchObject({
      mayBePublished: false,
    })
    await expect.poll(room).toMatchObject({ error: TEXTS.otherUser })
    expect([server.published, server.users]).toEqual([[], []])
    expect(printed).toEqual([expect.stringMatching(/^warn: User mismatch.*"ann".*"bob"/)])
    cookie.user = 'ann'
    room().retry()
    await expect.poll(room).toMatchObject(LIVE)
  })
})

test.each([
  ['ann', true],
  ['bob', false],
])(
  "with a token for %s, the upgrade has the subscriptions of Ann's page: %s",
  async (user, has) => {
    const offered: string[] = []
    class WebSocket extends EventTarget {
      constructor(_url: string, protocols: string[]) {
        super()
        offered.push(...protocols)
      }
      close() {}
    }
    mount({ WebSocket, token: () => tokenOf(user) }).show()
    await expect.poll(() => offered).toContain('resp3')
    expect(offered.some((name) => name.startsWith('try.'))).toBe(has)
  },
)

test('no message follows the refreshed token of another user', async () => {
  const { client, cookie, server } = mount()
  const senders = new Set<string>()
  server.onPublish('room', ({ user }) => void senders.add(user))
  await client.publish('room', 'a')
  cookie.user = 'bob'
  client.refreshToken().catch(() => undefined)
  for (let step = 0; step < 100; step++) {
    client.publish('room', 'b').catch(() => undefined)
    await Promise.resolve()
  }
  await expect.poll(() => client.state).toMatchObject({ cause: { name: 'other-user' } })
  expect([...senders]).toEqual(['jwt:ann'])
})

test.each([
  [401, TEXTS.signedOut, 'focus'],
  [403, TEXTS.noAccess, 'subscription'],
])('after %i, it shows %j until the next %s', async (status, error, trigger) => {
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const page = new EventTarget()
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page))
  vi.stubGlobal('fetch', async () => new Response('', { status }))
  const { client, show } = mount({ token: '/token' })
  const room = show()
  await expect.poll(room).toMatchObject({ error, loading: false })
  vi.stubGlobal('fetch', async () => new Response(tokenOf('ann')))
  const act = () => (trigger === 'focus' ? page.dispatchEvent(new Event('focus')) : show())
  act()
  expect(client.state.status).toBe('idle')
  vi.advanceTimersByTime(RECHECK_MS)
  act()
  await expect.poll(room).toMatchObject(LIVE)
})

test('a sign-out that a refresh reveals disconnects at once', async () => {
  const { client, options } = mount()
  await client.connect()
  options.token.mockImplementation(() => {
    throw new SignedOutError()
  })
  await client.refreshToken().catch(() => undefined)
  expect(client.state).toMatchObject({ status: 'idle', cause: { name: 'signed-out' } })
})

test.each([
  [500, 'warn'],
  [404, 'error'],
])('%i is retried, and printed once with console.%s', async (status, level) => {
  let calls = 0
  vi.stubGlobal(
    'fetch',
    async () => new Response(tokenOf('ann'), { status: calls++ < 3 ? status : 200 }),
  )
  const { show, printed } = mount({ token: '/token' })
  await expect.poll(show()).toMatchObject(LIVE)
  expect(printed).toEqual([expect.stringContaining(level + ': The token route (POST /token)')])
})

test.each([
  ['ws://test/respcast?key=secret', 'ws://test/respcast/ws'],
  ['ws://test/respcast/ws/', 'ws://test/respcast/ws'],
  ['http://test/respcast', undefined],
])('if %s never answers, the console names %s, once', async (url, usual) => {
  const { server, show, printed, client } = mount({ url })
  server.stop()
  let attempts = 0
  client.on('state', ({ status }) => status === 'connecting' && attempts++)
  show()
  await expect.poll(() => attempts).toBeGreaterThan(2)
  expect(printed).toEqual(usual ? [expect.stringMatching(`^[^?]*set url to ${usual}$`)] : [])
})

test('a custom path that has answered gets no advice in an outage', async () => {
  const { server, show, printed, client } = mount({ url: 'ws://test/socket' })
  await expect.poll(show()).toMatchObject(LIVE)
  server.stop()
  await expect.poll(() => client.state.cause?.code).toBe(1006)
  expect(printed).toEqual([])
})

test.each([false, true])(
  'an undefined user keeps the session, but not its token (anonymous: %s)',
  async (anonymous) => {
    const { session, options, server, cookie, show } = mount({ anonymous })
    const room = show()
    await settled()
    for (const [user, subject, users] of [
      [undefined, 'visitor', anonymous ? ['jwt:visitor'] : []],
      ['ann', 'ann', ['jwt:ann']],
    ]) {
      expect([
        session.fits({ ...options, user }),
        session.fits({ ...options, user: 'bob' }),
      ]).toEqual([true, false])
      cookie.user = subject
      session.update({ ...options, user })
      session.resume()
      await settled()
      expect([server.users, room().error]).toEqual([users, undefined])
    }
    expect(room()).toMatchObject(LIVE)
  },
)

test.each([
  [{ token: '/api/token' }, undefined],
  [{ token: undefined, authorize: '/api/token' }, '{"channels":["room"]}'],
  [{ token: '/api/token', appDefaults: true }, '{"channels":["room"]}'],
])('with %j, the route gets tokenHeaders', async (route, body) => {
  const fetch = vi.fn<() => Promise<Response>>(async () => new Response(tokenOf('ann')))
  const { show } = mount({ ...route, tokenHeaders: () => ({ 'x-csrf': 'a', absent: undefined }) })
  vi.stubGlobal('fetch', fetch)
  await expect.poll(show()).toMatchObject(LIVE)
  const [[, init]] = fetch.mock.calls
  expect([init.headers['x-csrf'], 'absent' in init.headers, init.body]).toEqual(['a', false, body])
})

test.each([
  [{ token: undefined, authorize: () => tokenOf('ann') }, '/respcast/ws', 1],
  [{ appDefaults: true }, '/respcast/ws', 1],
  [{}, '/respcast', Uint8Array.of(49)],
])('with %j, a relative URL leads to %s, and a message is %j', async (more, url, data) => {
  const urls = []
  const { server } = sessionBed()
  vi.stubGlobal('location', { href: 'http://test/' })
  class WebSocket extends server.WebSocket {
    constructor(address, protocols) {
      super(address, protocols)
      urls.push(new URL(address, 'ws://test').pathname)
    }
  }
  const { client } = mount({ url: '/respcast', codec: undefined, WebSocket, ...more })
  const seen = []
  await client.subscribe('room', (message) => seen.push(message.data)).ready
  server.publish('room', '1')
  await settled()
  expect([urls, seen]).toEqual([[url], [data]])
})

test('with authorize, a server that has never answered gets advice once', async () => {
  const { server, show, printed, client } = mount({
    token: undefined,
    authorize: () => tokenOf('ann'),
  })
  server.stop()
  show()
  let failures = 0
  client.on('state', ({ status }) => status === 'waiting' && failures++)
  await expect.poll(() => failures).toBeGreaterThan(1)
  expect(printed).toEqual([expect.stringContaining('ws: true')])
})

test('a provider without a login is told so', async () => {
  const sockets = []
  class WebSocket extends EventTarget {
    close() {}
    constructor() {
      super()
      sockets.push(this)
    }
  }
  const { show, printed } = mount({ token: undefined, WebSocket })
  show()
  await expect.poll(() => sockets).toHaveLength(1)
  sockets[0].dispatchEvent(new Event('open'))
  sockets[0].dispatchEvent(
    Object.assign(new Event('close'), { code: 4408, reason: 'auth-timeout||' }),
  )
  expect(printed).toEqual([expect.stringContaining('neither authorize nor token')])
})

test.each([{ user: 'ann' }, { user: undefined, anonymous: true }])(
  'with %j, a session that ends does not go on as a guest',
  async (more) => {
    const { client, options, show } = mount(more)
    const view = show()
    await settled()
    options.token.mockReturnValue(tokenOf('guest~1', { respcast_status: { guest: 'secret' } }))
    await client.refreshToken().catch(() => undefined)
    await settled()
    expect([view().error, client.identity.user]).toEqual([TEXTS.signedOut, 'jwt:ann'])
  },
)
