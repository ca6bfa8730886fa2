/** The client's outbox and the server's hook together, on a simulated clock. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { StatusError } from '../../server/hook/call-error.ts'
import { UNPROCESSABLE } from '../../shared/protocol/hook/health.ts'
import { connect, type OpenSocket } from '../../web/client/index.ts'
import { ENVIRONMENT } from '../support/client/browser-client.ts'
import { Dice } from '../support/model/dice.ts'
import { nextTurn } from '../support/wire/opened.ts'
import { TestCore } from '../support/core/test-core.ts'
import { tokenFor } from '../support/token/tokens.ts'

const STEP_MS = 50
const SEEDS = Array.from(
  { length: Number(process.env.RESPCAST_PROPERTY_SCALE ?? 1) },
  (_, at) => at + 1,
)

const status = (code: number, body?: object) => () => Promise.reject(new StatusError(code, body))

const FAILURES = {
  ...{ 403: status(403), 422: status(422), 500: status(500) },
  ...{ 401: status(401), 404: status(404), 429: status(429), 502: status(502), 503: status(503) },
  'a refused database': status(500, { code: 'ECONNREFUSED' }),
  'a database that shuts down': status(500, { code: '57P03' }),
  'invalid data': status(500, { code: '22021' }),
  'a reset in fetch': () =>
    Promise.reject(new TypeError('fetch', { cause: { code: 'ECONNRESET' } })),
  'a syntax error': () => Promise.reject(new SyntaxError('not JSON')),
  'a refused connection': () =>
    Promise.reject(new Error('fetch', { cause: { code: 'ECONNREFUSED' } })),
  'an exception': () => Promise.reject(new Error('query failed')),
  'a malformed answer': () => Promise.resolve({ payload: 1 }),
  'a timeout': () => new Promise(() => {}),
}

type Failure = keyof typeof FAILURES

/** A message is `<letter><page>.<serial>`: `h` is healthy, `b` is bad, and `u` goes to a channel without a hook. */
class World {
  readonly core = new TestCore()
  readonly dice: Dice
  readonly stored: string[] = []
  /** In the order of the calls to `publish`. */
  readonly results = new Map<string, string>()
  /** The failure of all messages. */
  outage: () => Failure | undefined = () => undefined
  readonly #observer = this.core.connect()
  readonly #pumps: (() => void)[] = []

  constructor(seed: number, ofBad?: Failure) {
    this.dice = new Dice(seed)
    this.#observer.send('PSUBSCRIBE', '*')
    this.core.hooks.add('room', 'onPublish', ({ payload }) => {
      const failure = this.outage() ?? (payload.startsWith('b') ? ofBad : undefined)
      return failure ? FAILURES[failure]() : void this.stored.push(payload)
    })
  }

  /** @returns A function that publishes a message for each letter. */
  async page(): Promise<(letters: string) => void> {
    const number = this.#pumps.length
    const token = tokenFor({ channels: ['*'] }, { sub: `${number}` })
    const peer = this.core.connect({ transport: 'websocket', token })
    await peer.settled()
    const openSocket: OpenSocket = (_url, _protocols, listener) => {
      queueMicrotask(() => listener.opened())
      this.#pumps.push(() => {
        const text = peer.read()
        if (text !== '') listener.received(Buffer.from(text, 'latin1'))
      })
      return { send: (bytes) => peer.write(Buffer.from(bytes)), close: () => {} }
    }
    const environment = {
      ...ENVIRONMENT,
      clock: this.core.clock,
      random: this.dice.unit,
      openSocket,
    }
    const client = connect('ws://test/ws', { token, retry: true }, environment)
    onTestFinished(() => client.close())
    await this.pass(STEP_MS)
    return (letters) => {
      for (const letter of letters) {
        const text = `${letter}${number}.${this.results.size}`
        this.results.set(text, 'pending')
        void client
          .publish(letter === 'u' ? 'news' : 'room', text)
          .then(
            () => 'sent',
            ({ message }: Error) => message,
          )
          .then((result) => this.results.set(text, result))
      }
    }
  }

  async pass(ms: number, isDone = () => false): Promise<void> {
    for (let passedMs = 0; passedMs < ms && !isDone(); passedMs += STEP_MS) {
      await nextTurn()
      this.core.clock.advance(STEP_MS)
      for (const pump of this.#pumps) pump()
    }
  }

  /** Only the bad messages have failed. The others were stored once, and delivered in their page's order. */
  async assertSettledWithin(ms: number): Promise<void> {
    await this.pass(ms, () => ![...this.results.values()].includes('pending'))
    const all = [...this.results.keys()]
    expect([...this.results]).toEqual(
      all.map((text) => [text, text.startsWith('b') ? UNPROCESSABLE : 'sent']),
    )
    const byPage = (texts: string[]) =>
      texts.toSorted((a, b) => parseInt(a.slice(1)) - parseInt(b.slice(1)))
    const delivered = this.#observer.read().match(/[hbu]\d+\.\d+/g) ?? []
    expect(byPage(delivered)).toEqual(byPage(all.filter((text) => !text.startsWith('b'))))
    expect(this.stored.toSorted()).toEqual(all.filter((text) => text.startsWith('h')).toSorted())
  }
}

const across = <Row extends unknown[]>(failures: Failure[], ...rows: Row[]) =>
  failures.flatMap((failure) => rows.map((row): [Failure, ...Row] => [failure, ...row]))

describe.each(SEEDS)('seed %i', (seed) => {
  test.each<[Failure, string, number]>([
    ...across<[string, number]>([403, 422, 'invalid data'], ['b', 1], ['bbbbbbuh', 1]),
    ...across<[string, number]>(['a syntax error', 'a malformed answer'], ['b', 11], ['hbuu', 11]),
    // Alone, these must outlast an outage.
    ...across<[string, number]>([500, 'an exception'], ['b', 56], ['hbuu', 11]),
    ...across<[string, number]>([500, 404, 502], ['hbuhh', 5], ['bhbhbh', 15], ['bbbh', 25]),
    [500, 'bbbbbbbh', 60],
    ['a timeout', 'bhu', 15],
    ['a timeout', 'bbh', 60],
  ])('%s for the bad ones of %s ends only them, within %i s', async (failure, letters, seconds) => {
    const world = new World(seed, failure)
    ;(await world.page())(letters)
    await world.assertSettledWithin(seconds * 1000)
  })

  test("another page's messages end bad ones that nothing follows", async () => {
    const world = new World(seed, 502)
    for (let i = 0; i < 5; i++) (await world.page())('b')
    const other = await world.page()
    for (let i = 0; i < 8; i++) await world.pass(1000).then(() => other('h'))
    await world.assertSettledWithin(2000)
  })

  const CLEAR: Failure[] = [
    401,
    404,
    429,
    502,
    503,
    'a refused database',
    'a database that shuts down',
    'a refused connection',
    'a timeout',
  ]

  test.each([
    ...across<[number, string, string]>(CLEAR, [1, 'hu', '']),
    ...across<[number, string, string]>(
      [...CLEAR, 500, 'an exception', 'a reset in fetch'],
      [1, 'h', ''],
      [1, 'huuh', ''],
      [1, 'h', 'uh'],
      [5, 'h', ''],
      [2, 'bhh', ''],
    ),
  ])(
    '%s for 30 s loses nothing of %i pages that send %j, then %j every 3 s',
    async (failure, count, first, later) => {
      const world = new World(seed, 500)
      const pages = []
      while (pages.length < count) pages.push(await world.page())
      pages[0]!('h')
      await world.pass(500)
      world.outage = () => failure
      for (let i = 0; i < 10; i++) {
        for (const publish of pages) publish(i === 0 ? first : later)
        await world.pass(3000)
      }
      world.outage = () => undefined
      await world.assertSettledWithin(60_000)
    },
  )

  test.each<Failure>([500, 502])('%s for one call in four loses nothing', async (failure) => {
    const world = new World(seed)
    world.outage = () => (world.dice.oneIn(4) ? failure : undefined)
    for (let i = 0; i < 10; i++) (await world.page())('h'.repeat(30))
    await world.assertSettledWithin(60_000)
  })

  test.each<Failure>([500, 503])(
    '%s for half of the time does not hide a bad message',
    async (failure) => {
      const world = new World(seed, 500)
      world.outage = () => (world.core.clock.monotonicMs() % 8000 < 4000 ? failure : undefined)
      for (let i = 0; i < 5; i++) (await world.page())('bhhhhhhhh')
      const others = []
      while (others.length < 10) others.push(await world.page())
      for (let i = 0; i < 500; i++) {
        world.dice.pick(others)('h')
        await world.pass(250)
      }
      world.outage = () => undefined
      await world.assertSettledWithin(15_000)
    },
  )

  test('a hook that works for a moment between two outages loses nothing', async () => {
    const world = new World(seed)
    world.outage = () => 500
    for (let i = 0; i < 10; i++) (await world.page())('hh')
    await world.pass(15_000)
    world.outage = () => (world.stored.length > 0 ? 500 : undefined)
    await world.pass(60_000)
    world.outage = () => undefined
    await world.assertSettledWithin(15_000)
  })
})
