import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { readSubprotocols } from '../../../../../shared/protocol/subprotocol.ts'
import {
  RespcastError,
  type ConnectOptions,
  type PublishOptions,
  type RespcastClient,
} from '../../../../../web/client/index.ts'
import { bulk, FakeServer, settle } from '../support/fake-server.ts'
import { shareTabsOf } from '../support/fake-tabs.ts'

const PROBE = 'PING respcast-retry'
const NOT_PUBLISHED = '-TRYAGAIN not published'
const UNKNOWN = '-TRYAGAIN unknown whether published'

const tokenOf = (sub: string, jti = 0): string => `h.${btoa(JSON.stringify({ sub, jti }))}.s`

/** A client with `retry`. Each step checks or causes one thing. */
class Scene {
  readonly server: FakeServer
  readonly client: RespcastClient
  /** By payload: the receivers, or the error's prefix or code and whether it may be published. */
  readonly results: Record<string, number | string> = {}
  readonly #ids: string[] = []

  constructor(options: ConnectOptions = {}, server = new FakeServer()) {
    this.server = server
    const token = options.login ? {} : { token: tokenOf('ann') }
    this.client = server.client({ ...token, retry: true, ...options })
  }

  publish(text: string, options?: PublishOptions): void {
    this.client.publish('c', text, options).then(
      (receivers) => (this.results[text] = receivers),
      (error: unknown) => {
        const { prefix, code, mayBePublished } = error as RespcastError
        this.results[text] = `${prefix ?? code} ${mayBePublished}`
      },
    )
  }

  /** Checks the commands since the last call. Ids are numbered, and tokens left out. */
  expectSent(...expected: string[]): void {
    const lines = this.server.socket.commands().map(([name = '', first = '', ...rest]) => {
      if (name === 'AUTH') return name
      if (!name.startsWith('X')) return [name, first, ...rest].join(' ').trim()
      if (!this.#ids.includes(first)) this.#ids.push(first)
      return [name, first, ...rest].map((word) => this.#ids.indexOf(word) + 1 || word).join(' ')
    })
    expect(lines).toEqual(expected)
  }

  async reply(line: string): Promise<void> {
    this.server.socket.receive(`${line}\r\n`)
    await settle()
  }

  /** Answers the probe. `none`: the user may not PING. */
  async window(ms: number | 'none' = 300_000): Promise<void> {
    this.expectSent(PROBE)
    if (ms === 'none') return this.reply("-NOPERM no permissions to run the 'ping' command")
    this.server.socket.push('retry', ms)
    this.server.socket.receive(bulk('respcast-retry'))
    await settle()
  }

  async reconnect(user?: string): Promise<void> {
    await this.server.socket.end()
    await this.server.pass(0)
    await this.server.online(user)
  }
}

/** `a` is in flight, and `b` waits behind it. */
async function inFlight(windowMs: number | 'none' = 300_000, options?: ConnectOptions) {
  const scene = new Scene(options)
  await scene.server.online()
  scene.publish('a')
  scene.publish('b')
  await scene.window(windowMs)
  scene.expectSent(windowMs === 'none' || windowMs === 0 ? 'PUBLISH c a' : 'XPUBLISH 1 c a')
  return scene
}

const afterWait = (line: string) => async (scene: Scene) => {
  await scene.reply(line)
  await scene.server.pass(249)
  scene.expectSent()
  await scene.server.pass(1)
}

/** Failures of an attempt, up to the moment of the next one, and whether they leave its outcome unknown. */
const FAILURES: [string, boolean, (scene: Scene, windowMs?: number | 'none') => Promise<void>][] = [
  ['a hook that is down', false, afterWait(NOT_PUBLISHED)],
  ['a rate limit', false, afterWait('-TOOFAST too many messages')],
  ["a proxy's 429", false, afterWait('-TRYAGAIN HTTP 429')],
  ['a lost upstream', true, afterWait(UNKNOWN)],
  ["a proxy's 504", true, afterWait('-TRYAGAIN HTTP 504')],
  ["a proxy's 500", true, afterWait('-ERR HTTP 500')],
  [
    'a lost connection',
    true,
    async (scene, windowMs) => {
      await scene.reconnect()
      await scene.window(windowMs)
    },
  ],
]

describe('with a window', () => {
  test.each(FAILURES)('resends with the same id after %s', async (name, isUnknown, fail) => {
    const scene = await inFlight()
    await fail(scene)
    // An ERR may mean that the window has changed.
    if (name.endsWith('500')) await scene.window()
    scene.expectSent('XPUBLISH 1 c a')
    await scene.reply('-REJECTED spam')
    scene.expectSent('XPUBLISH 2 c b')
    await scene.reply(':3')
    expect(scene.results).toEqual({ a: `REJECTED ${isUnknown}`, b: 3 })
  })

  test.each(['NOPERM', 'KEYREUSED', 'REJECTED'])(
    'rejects only one message for %s',
    async (code) => {
      const scene = await inFlight()
      await scene.reply(`-${code} HTTP 500`)
      scene.expectSent('XPUBLISH 2 c b')
      expect(scene.results).toEqual({ a: `${code} false` })
    },
  )

  test('resends after a reply timeout, and takes the late reply', async () => {
    const scene = await inFlight()
    await scene.server.pass(30_250)
    scene.expectSent('XPUBLISH 1 c a')
    await scene.reply(':1')
    scene.expectSent()
    await scene.reply(':1')
    scene.expectSent('XPUBLISH 2 c b')
    expect(scene.results).toEqual({ a: 1 })
  })

  test('waits longer after each failure, and starts over after a success', async () => {
    const scene = await inFlight()
    scene.server.randomValue = 0.5
    const waits = [500, 750, 1250, 2250, 4250, 5250, 5250].flatMap((ms) => [ms, ms, ms])
    for (const [at, waitMs] of waits.entries()) {
      await scene.reply(NOT_PUBLISHED)
      if (at >= 3) {
        scene.expectSent('XCHECK 2 c b')
        // A check that is skipped, fails or is disabled changes nothing.
        await scene.reply([':0', NOT_PUBLISHED, "-ERR unknown command 'XCHECK'"][at % 3]!)
      }
      await scene.server.pass(waitMs - 1)
      scene.expectSent()
      await scene.server.pass(1)
      scene.expectSent('XPUBLISH 1 c a')
    }
    await scene.reply(':1')
    await scene.reply(NOT_PUBLISHED)
    await scene.server.pass(500)
    scene.expectSent('XPUBLISH 2 c b', 'XPUBLISH 2 c b')
    expect(scene.results).toEqual({ a: 1 })
  })

  test.each([
    ['offline', (server: FakeServer) => server.pass(8000)],
    ['asleep', async (server: FakeServer) => server.clock.stepWall(8000)],
  ])('gives up before the window ends while %s', async (_name, wait) => {
    const scene = await inFlight(10_000)
    scene.server.isOffline = true
    await scene.server.socket.end()
    await wait(scene.server)
    scene.client.retry()
    await settle()
    expect(scene.results).toEqual({ a: 'ERR_TIMEOUT true' })
    await scene.server.online()
    await scene.window(10_000)
    scene.expectSent('XPUBLISH 2 c b')
  })

  test.each(['none', 0, 1000] as const)(
    'does not resend to a gateway whose window is %s',
    async (windowMs) => {
      const scene = await inFlight()
      await scene.server.pass(1000)
      await scene.reconnect()
      await scene.window(windowMs)
      scene.expectSent(windowMs === 1000 ? 'XPUBLISH 2 c b' : 'PUBLISH c b')
      expect(scene.results).toEqual({ a: 'ERR_LOST true' })
    },
  )

  test('repeats a probe that fails, and takes a denied one for no window', async () => {
    const scene = new Scene()
    await scene.server.online()
    scene.publish('a')
    scene.expectSent(PROBE)
    await afterWait(NOT_PUBLISHED)(scene)
    scene.expectSent(PROBE)
    await scene.reply('-NOPERM no ping')
    scene.expectSent('PUBLISH c a')
    await scene.reply(':1')
    expect(scene.results).toEqual({ a: 1 })
  })
})

describe.each(['none', 0] as const)('with the window %s', (windowMs) => {
  test.each(FAILURES)('resends after %s only if that is safe', async (_name, isUnknown, fail) => {
    const scene = await inFlight(windowMs)
    await fail(scene, windowMs)
    scene.expectSent(isUnknown ? 'PUBLISH c b' : 'PUBLISH c a')
    expect(scene.results).toEqual(isUnknown ? { a: expect.stringMatching(/ true$/) } : {})
  })

  test('does not resend after a reply timeout', async () => {
    const scene = await inFlight(windowMs)
    await scene.server.pass(30_250)
    scene.expectSent('PUBLISH c b')
    expect(scene.results).toEqual({ a: 'ERR_TIMEOUT true' })
  })
})

describe('a pipeline', () => {
  const SKIPPED = '-SKIPPED not published'
  const ABC = ['XPUBLISH 1 c a', 'XPUBLISH 2 AFTER 1 c b', 'XPUBLISH 3 AFTER 2 c c']

  /** `a`, `b` and `c` are in flight, and `d` waits for room. */
  async function full(windowMs = 300_000, options?: PublishOptions) {
    const scene = new Scene()
    await scene.server.online()
    for (const text of 'abcd') scene.publish(text, text === 'b' ? options : {})
    scene.server.socket.push('pipeline', 3, 1000)
    await scene.window(windowMs)
    scene.expectSent(...(windowMs > 0 ? ABC : ['PUBLISH c a']))
    return scene
  }

  test.each([
    ['a success', ':1', 'XPUBLISH 4 AFTER 3 c d'],
    ['a rejection', `-REJECTED no\r\n${SKIPPED}\r\n${SKIPPED}`, 'XPUBLISH 2 c b'],
  ])('moves on at once after %s', async (_name, line, sent) => {
    const scene = await full()
    await scene.reply(line)
    scene.expectSent(sent)
    expect(Object.keys(scene.results)).toEqual(['a'])
  })

  test.each([NOT_PUBLISHED, UNKNOWN, SKIPPED])(
    'restarts with one message after %s',
    async (line) => {
      const scene = await full()
      await scene.reply(`${line}\r\n${SKIPPED}`)
      await scene.server.pass(1000)
      scene.expectSent()
      await scene.reply(SKIPPED)
      scene.expectSent('XPUBLISH 1 c a')
      await scene.reply(':1')
      scene.expectSent('XPUBLISH 2 c b', 'XPUBLISH 3 AFTER 2 c c')
      scene.client.close()
      await settle()
      expect(scene.results).toMatchObject({ c: 'ERR_CLOSED true', d: 'ERR_CLOSED false' })
    },
  )

  test.each([
    ['offers one too', true, ABC],
    ['offers none', false, ['XPUBLISH 1 c a']],
  ])('is resent to a gateway that %s', async (_name, isOffered, sent) => {
    const scene = await full()
    await scene.reconnect()
    if (isOffered) scene.server.socket.push('pipeline', 3, 1000)
    await scene.window()
    scene.expectSent(...sent)
    expect(scene.results).toEqual({})
  })

  test('is not used without ids', async () => {
    const scene = await full(0)
    await scene.reply(':1')
    scene.expectSent('PUBLISH c b')
    expect(scene.results).toEqual({ a: 1 })
  })

  test('times each reply from the previous one, and takes late ones', async () => {
    const scene = await full()
    await scene.server.pass(20_000)
    await scene.reply(':1')
    await scene.server.pass(30_249)
    scene.expectSent('XPUBLISH 4 AFTER 3 c d')
    await scene.server.pass(1)
    scene.expectSent('XPUBLISH 2 c b')
    await scene.reply(`:2\r\n${NOT_PUBLISHED}\r\n${SKIPPED}\r\n:2`)
    scene.expectSent('XPUBLISH 3 c c', 'XPUBLISH 4 AFTER 3 c d')
    expect(scene.results).toEqual({ a: 1, b: 2 })
  })

  test('treats a skipped message as one that was never sent', async () => {
    const scene = await full(10_000, { timeoutMs: 9000 })
    await scene.reply(`${NOT_PUBLISHED}\r\n${SKIPPED}\r\n${SKIPPED}`)
    await scene.server.pass(9000)
    expect(scene.results).toEqual({ a: 'ERR_TIMEOUT true', b: 'ERR_TIMEOUT false' })
  })

  test.each([
    ['jwt:42', ['XPUBLISH 4 c d'], undefined],
    ['jwt:7', [], 'ERR_CLOSED false'],
  ])('waits for the answer to a login as %s', async (user, sent, result) => {
    const scene = await full()
    void scene.client.authenticate('t')
    await scene.reply(':1\r\n:1\r\n:1')
    scene.expectSent('AUTH', 'PING')
    scene.server.socket.push('token', 'accepted', user, 60_000)
    await scene.reply('+OK\r\n+PONG')
    scene.expectSent(...sent)
    expect(scene.results['d']).toBe(result)
  })
})

describe('the queue', () => {
  test('starts a lazy client, and keeps a copy of the bytes', async () => {
    const scene = new Scene({ lazy: true, retry: false })
    const bytes = Buffer.from('a')
    const published = scene.client.publish('c', bytes, { retry: true })
    bytes.fill('x')
    await scene.server.online()
    await scene.window()
    scene.expectSent('XPUBLISH 1 c a')
    await scene.reply(':2')
    expect(await published).toBe(2)
  })

  test('waits for the login of a password user', async () => {
    const scene = new Scene({ login: { user: 'ann', password: 'secret' } })
    scene.publish('a')
    await settle()
    scene.server.socket.open()
    scene.expectSent('AUTH')
    await scene.reply('+OK')
    await scene.window()
    scene.expectSent('XPUBLISH 1 c a')
    await scene.reply(':1')
    expect(scene.results).toEqual({ a: 1 })
  })

  test('is not used by spublish, or with retry: false', async () => {
    const scene = new Scene()
    await scene.server.online()
    void scene.client.spublish('c', 'a')
    scene.publish('b', { retry: false })
    scene.expectSent('SPUBLISH c a', 'PUBLISH c b')
    await scene.reply(':0\r\n-TRYAGAIN not published')
    expect(scene.results).toEqual({ b: 'TRYAGAIN undefined' })
  })

  test.each([
    [undefined, 120_000],
    [7000, 7000],
  ])('with timeoutMs %s, gives up offline after %d ms', async (timeoutMs, limitMs) => {
    const scene = new Scene()
    scene.publish('a', timeoutMs === undefined ? {} : { timeoutMs })
    await scene.server.pass(limitMs - 1)
    expect(scene.results).toEqual({})
    await scene.server.pass(1)
    expect(scene.results).toEqual({ a: 'ERR_TIMEOUT false' })
  })

  test('drops an aborted message, and still waits for the reply of one in flight', async () => {
    const scene = new Scene()
    await scene.server.online()
    const controller = new AbortController()
    const { signal } = controller
    for (const text of ['a', 'b']) scene.publish(text, { signal })
    scene.publish('c')
    await scene.window()
    controller.abort('why')
    const late = scene.client.publish('c', 'd', { signal })
    await expect(late).rejects.toMatchObject({ cause: 'why', mayBePublished: false })
    scene.expectSent('XPUBLISH 1 c a')
    await scene.reply(NOT_PUBLISHED)
    await scene.server.pass(250)
    scene.expectSent('XPUBLISH 2 c c')
    expect(scene.results).toEqual({ a: 'ERR_CLOSED true', b: 'ERR_CLOSED false' })
  })

  test.each([
    [1000, 1],
    [4, 1024 * 1024 - 1],
  ])('is full with %d messages of %d bytes, until one leaves', async (count, size) => {
    const scene = new Scene()
    const controller = new AbortController()
    scene.publish('x'.repeat(size), { signal: controller.signal })
    for (let at = 1; at < count; at++) scene.publish('y'.repeat(size))
    scene.publish('a')
    controller.abort()
    scene.publish('b')
    await settle()
    expect([scene.results['a'], scene.results['b']]).toEqual(['ERR_OVERFLOW false', undefined])
  })

  test("skips a message above the server's limit", async () => {
    const scene = new Scene()
    await scene.server.online()
    scene.server.socket.push('token', 'limits', 100, 10)
    const large = 'x'.repeat(100)
    scene.publish(large)
    scene.publish('b')
    await scene.window()
    scene.expectSent('XPUBLISH 1 c b')
    expect(scene.results).toEqual({ [large]: 'ERR_LIMIT false' })
  })

  test.each([true, false])('makes distinct ids (crypto: %s)', async (hasCrypto) => {
    if (!hasCrypto) vi.stubGlobal('crypto', undefined)
    onTestFinished(() => void vi.unstubAllGlobals())
    const ids = []
    for (const randomValue of hasCrypto ? [0, 0] : [0.25, 0.5]) {
      const scene = new Scene()
      scene.server.randomValue = randomValue
      scene.publish('a')
      await scene.server.online()
      await scene.window()
      ids.push(scene.server.socket.commands()[0]?.[1])
    }
    expect(ids[0]).toMatch(/^[\da-f]{32}$/)
    expect(ids[0]).not.toBe(ids[1])
  })
})

describe('a client that stops', () => {
  test.each<[string, string, (scene: Scene) => unknown]>([
    ['close()', 'ERR_CLOSED', ({ client }) => client.close()],
    ['disconnect()', 'ERR_NOT_ONLINE', ({ client }) => client.disconnect()],
    ['a denial', 'ERR_DENIED', ({ server }) => server.socket.end(4401, 'unauthorized||')],
  ])('rejects every message at %s, and later ones', async (_name, code, stop) => {
    const scene = await inFlight()
    await stop(scene)
    scene.publish('c')
    await settle()
    expect(scene.results).toEqual({ a: `${code} true`, b: `${code} false`, c: `${code} false` })
    expect(scene.server.clock.pendingTimers).toBe(0)
  })

  test('gives each message an error of its own', async () => {
    const { client } = new Scene()
    const errors = ['a', 'b'].map((text) => client.publish('c', text).catch((e: unknown) => e))
    client.close()
    const [first, second] = await Promise.all(errors)
    expect(first).toBeInstanceOf(RespcastError)
    expect(first).not.toBe(second)
  })
})

describe('a login', () => {
  const LOGINS: [string, (scene: Scene) => unknown][] = [
    ['authenticate()', ({ client }) => void client.authenticate('t').catch(() => undefined)],
    ['refreshToken()', ({ client }) => void client.refreshToken().catch(() => undefined)],
    ['an expiring token', ({ server }) => server.socket.push('token', 'expiring', 1000)],
  ]

  describe.each(LOGINS)('by %s', (_name, logIn) => {
    test.each([
      ['another user', 'jwt:7', [], { a: 1, b: 'ERR_CLOSED false' }],
      ['the same user', 'jwt:42', ['XPUBLISH 2 c b'], { a: 1 }],
      ['a rejected token', undefined, ['XPUBLISH 2 c b'], { a: 1 }],
    ])('holds messages until the answer for %s', async (_who, user, sent, results) => {
      const scene = await inFlight(300_000, { token: () => 't' })
      scene.client.on('error', () => undefined)
      logIn(scene)
      await settle()
      scene.server.socket.receive(':1\r\n')
      scene.expectSent('AUTH', 'PING')
      if (user) scene.server.socket.push('token', 'accepted', user, 60_000)
      await scene.reply(`${user ? '+OK' : '-WRONGPASS no'}\r\n+PONG`)
      scene.expectSent(...sent)
      expect(scene.results).toEqual(results)
    })
  })

  test("with another user's cookie is denied until the page asks for it, and drops the messages", async () => {
    const scene = await inFlight(300_000, { token: undefined })
    scene.client.on('error', () => undefined)
    await scene.reconnect('jwt:7')
    scene.expectSent()
    expect(scene.client.state).toMatchObject({ status: 'denied', cause: { name: 'other-user' } })
    expect(scene.results).toEqual({ a: 'ERR_DENIED true', b: 'ERR_DENIED false' })
    scene.client.retry()
    await settle()
    scene.server.socket.open()
    scene.server.socket.push('token', 'accepted', 'jwt:7', 60_000)
    expect([scene.client.state.status, scene.client.identity?.user]).toEqual(['online', 'jwt:7'])
  })

  test('of another user with a token after a reconnect drops the messages', async () => {
    const scene = await inFlight(300_000, { token: () => 't' })
    await scene.reconnect('jwt:7')
    scene.expectSent()
    scene.publish('c')
    await scene.window()
    scene.expectSent('XPUBLISH 2 c c')
    expect(scene.results).toEqual({ a: 'ERR_CLOSED true', b: 'ERR_CLOSED false' })
  })

  test.each([
    ['before its socket is opened', () => undefined],
    ['with its socket', settle],
  ])('as another user replaces an attempt %s', async (_name, wait) => {
    const scene = new Scene()
    scene.publish('a')
    const waited = wait()
    if (waited) await waited
    await scene.client.authenticate(tokenOf('bob'))
    await settle()
    const live = scene.server.sockets.filter(({ closed }) => !closed)
    expect(live.map(({ protocols }) => readSubprotocols(protocols).token)).toEqual([tokenOf('bob')])
    expect(scene.results).toEqual({ a: 'ERR_CLOSED false' })
  })

  test('that is online before its user is known sends nothing', async () => {
    const scene = new Scene({ tokenInBand: true })
    scene.publish('a')
    await settle()
    scene.server.socket.open()
    await scene.reply('+OK')
    expect(scene.client.state.status).toBe('online')
    scene.expectSent('AUTH')
    scene.server.socket.push('token', 'accepted', 'jwt:42', 60_000)
    scene.expectSent(PROBE)
  })

  test.each([
    ['bob', { a: 'ERR_CLOSED false' }, 'XPUBLISH 1 c b'],
    ['ann', {}, 'XPUBLISH 1 c a'],
  ])('as %s before the first connection', async (sub, results, sent) => {
    const scene = new Scene()
    scene.publish('a')
    await settle()
    await scene.server.socket.end()
    await scene.client.authenticate(tokenOf(sub, 1))
    scene.publish('b')
    await scene.server.online(`jwt:${sub}`)
    await scene.window()
    scene.expectSent(sent)
    expect(scene.results).toEqual(results)
  })
})

describe('shared tabs', () => {
  async function tabs(): Promise<[Scene, Scene]> {
    const server = new FakeServer()
    shareTabsOf(server)
    const first = new Scene({ share: 'tabs' }, server)
    await settle()
    server.socket.open()
    server.socket.push('token', 'limits', 100, 10)
    await server.online()
    const second = new Scene({ share: 'tabs' }, server)
    await settle()
    second.publish('a')
    await second.window()
    second.expectSent('XPUBLISH 1 c a')
    await second.reply(':1')
    return [first, second]
  }

  test.each([
    ['bob', [], { a: 1, b: 'ERR_CLOSED false' }],
    ['ann', ['XPUBLISH 2 c b'], { a: 1 }],
  ])('another tab logs in as %s', async (sub, sent, results) => {
    const [first, second] = await tabs()
    void first.client.authenticate(tokenOf(sub, 1))
    second.publish('b')
    second.expectSent('AUTH', ...sent)
    second.server.socket.push('token', 'accepted', sub === 'ann' ? 'jwt:42' : 'jwt:7', 60_000)
    await second.reply('+OK')
    await second.server.pass(0)
    second.expectSent()
    expect(second.results).toEqual(results)
  })

  test("a later tab knows the server's limits", async () => {
    const [, second] = await tabs()
    const large = 'x'.repeat(100)
    second.publish(large)
    await settle()
    expect(second.results[large]).toBe('ERR_LIMIT false')
  })
})

test('a new connection ends the wait after a temporary error', async () => {
  const scene = await inFlight()
  await scene.reply(NOT_PUBLISHED)
  await scene.reconnect()
  await scene.window()
  scene.expectSent('XPUBLISH 1 c a')
  await scene.reply(':1')
  expect(scene.results).toEqual({ a: 1 })
})
