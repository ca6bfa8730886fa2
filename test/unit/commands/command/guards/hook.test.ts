import { once } from 'node:events'
import { expect, test } from 'vitest'
import { CLOSES } from '../../../../../server/access/client/close.ts'
import type { HookHandler } from '../../../../../server/hook/hook.ts'
import type { PublishHookMessage } from '../../../../../shared/protocol/hook/publish-hook.ts'
import { LineClient } from '../../../../support/core/history-bed.ts'
import { nextTurn } from '../../../../support/wire/opened.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'
import type { Directives } from '../../../../support/core/settings.ts'
import { command, TestCore } from '../../../../support/core/test-core.ts'
import { ISS, tokenFor } from '../../../../support/token/tokens.ts'

const FAILED = 'TRYAGAIN not published'

/** A core with a hook on `room:*`. By default the test answers its calls. */
class Bed {
  readonly log = recordedLog()
  readonly core: TestCore
  readonly calls: { message: PublishHookMessage; answer: (answer?: unknown) => void }[] = []
  readonly admin: LineClient
  readonly #observer: LineClient

  constructor(handler?: HookHandler, directives: Directives = {}) {
    this.core = new TestCore(
      { history: [['room:*', 'sender', 'yes']], ...directives },
      this.log.log,
    )
    const byHand: HookHandler = (message) =>
      new Promise((answer) => this.calls.push({ message, answer }))
    this.core.hooks.add('room:*', 'onPublish', handler ?? byHand)
    this.admin = this.#connect()
    this.#observer = this.#connect()
    this.#observer.send('PSUBSCRIBE', '*')
    this.#observer.send('SSUBSCRIBE', 'room:1')
  }

  async session(sub = '42', grants: object = {}): Promise<LineClient> {
    const session = this.#connect()
    await session.client.sendAndWait(
      'AUTH',
      'jwt',
      tokenFor({ channels: ['*'], ...grants }, { sub }),
    )
    return session
  }

  /** Lets calls start and answers arrive. */
  async settle(): Promise<void> {
    await nextTurn()
    this.core.turn.end()
  }

  async ask(session: LineClient, ...args: string[]): Promise<string[]> {
    const atOnce = session.send(...args)
    await this.settle()
    return [...atOnce, ...session.read()]
  }

  /** The payloads since the last call. */
  delivered(): string[] {
    return this.#observer.read().map((line) => line.split(' ').at(-1)!)
  }

  /** Subscribes pages. @returns The gaps that each has got, once those that are due have been sent. */
  async pages(...lines: string[]): Promise<() => Promise<string[]>> {
    const opened = lines.map(async (line) => {
      const page = new LineClient(
        this.core.connect({ transport: 'websocket' }),
        this.core.history.head.epoch,
      )
      await page.client.sendAndWait('AUTH', 'jwt', tokenFor({ channels: ['*'] }, { sub: 'reader' }))
      expect(page.send(...line.split(' ')).join()).toContain('subscribe')
      return page
    })
    const pages = await Promise.all(opened)
    return async () => {
      await this.settle()
      this.core.clock.advance(250)
      await this.settle()
      return pages.map((page) =>
        page
          .read()
          .flatMap((line) => /^x?gap \S+/.exec(line) ?? [])
          .join(),
      )
    }
  }

  #connect(): LineClient {
    return new LineClient(this.core.connect({ protocol: 3 }), this.core.history.head.epoch)
  }
}

const FORMS = [['PUBLISH'], ['SPUBLISH'], ['XPUBLISH', 'id']]

const ANSWERS: [string, HookHandler, string, string[]][] = [
  ['passed', () => {}, '1', ['hi']],
  ['replaced', async ({ payload }) => ({ payload: `${payload}!` }), '1', ['hi!']],
  ['dropped', () => ({ drop: true }), '0', []],
  ['rejected', () => ({ reject: 'too rude' }), 'REJECTED too rude', []],
  ['failed', () => ({ rejected: 'typo' }), FAILED, []],
  ['failed', () => JSON.parse('db-password') as unknown, FAILED, []],
  ['failed', () => Promise.reject(new Error('db-password')), FAILED, []],
]

test.each(FORMS.flatMap((form) => ANSWERS.map((row) => [form, ...row] as const)))(
  '%j is %s (%#)',
  async (form, outcome, handler, reply, delivered) => {
    const bed = new Bed(handler)
    expect(await bed.ask(await bed.session(), ...form, 'room:1', 'hi')).toEqual([reply])
    expect(bed.delivered()).toEqual(delivered)
    expect(bed.core.counters.messagesPublished).toBe(delivered.length)
    expect([...bed.core.hooks.all[0]!.outcomes].filter(([, count]) => count > 0)).toEqual([
      [outcome, 1],
    ])
    const warnings = bed.log.lines.filter(({ msg }) => msg.startsWith('publish hook failed'))
    expect(warnings).toHaveLength(Number(outcome === 'failed'))
  },
)

test('the hook gets the verified identity, and bytes that are not UTF-8 in base64', async () => {
  const bed = new Bed()
  await bed.ask(
    await bed.session('é', { info: { name: 'Zoë' } }),
    'XPUBLISH',
    'k',
    'room:\xc3\xa9',
    '\xc3\xa9',
  )
  await bed.ask(await bed.session(), 'XPUBLISH', '\xfd', 'room:\xfe', '\xff')
  const signal: unknown = expect.any(AbortSignal)
  expect(bed.calls[0]!.message).toEqual({
    ...{ channel: 'room:é', payload: 'é', id: 'k', signal },
    ...{ user: 'jwt:é', sub: 'é', subject: 'é', issuer: ISS, info: { name: 'Zoë' } },
  })
  expect(bed.calls[1]!.message).toMatchObject({
    b64id: '/Q==',
    b64channel: 'cm9vbTr+',
    b64payload: '/w==',
  })
})

test('a replaced message keeps its verified sender', async () => {
  const bed = new Bed(() => ({ payload: 'new' }))
  await bed.ask(await bed.session(), 'PUBLISH', 'room:1', 'old')
  expect(bed.admin.send('XRANGE', 'room:1', '-', '+')).toEqual(['1 payload new sender jwt:42'])
})

test('the first matching glob applies, and * includes the empty channel', async () => {
  const bed = new Bed(() => ({ reject: 'first' }))
  bed.core.hooks.add('*', 'onPublish', () => ({ reject: 'second' }))
  const session = await bed.session()
  const replies = []
  for (const channel of ['room:1', 'news', ''])
    replies.push(...(await bed.ask(session, 'PUBLISH', channel, 'x')))
  expect(replies).toEqual(['REJECTED first', 'REJECTED second', 'REJECTED second'])
})

test('is not called for trusted publishers, other channels, or messages that a guard rejects', async () => {
  const bed = new Bed(undefined, { 'tcp-max-channel-length': '20' })
  const session = await bed.session('42', { deny: ['room:2'] })
  expect(bed.admin.send('PUBLISH', 'room:1', 'a')).toEqual(['1'])
  expect(bed.core.publish('channel', Buffer.from('room:1'), Buffer.from('b'))).toBe(1)
  expect(session.send('PUBLISH', 'news', 'c')).toEqual(['1'])
  expect(session.send('PUBLISH', 'room:2', 'x')[0]).toMatch(/^NOPERM/)
  expect(session.send('PUBLISH', 'room:'.padEnd(21, 'x'), 'x')[0]).toMatch(/longer than 20 bytes/)
  expect(session.send('XPUBLISH', '', 'room:1', 'x')[0]).toMatch(/the id of XPUBLISH/)
  await bed.settle()
  expect([bed.calls, bed.delivered()]).toEqual([[], ['a', 'b', 'c']])
})

test("a connection's messages keep their order, and it receives messages while it waits", async () => {
  const bed = new Bed()
  const session = await bed.session()
  session.send('SUBSCRIBE', 'inbox')
  const pipeline = [
    ['room:1', '1'],
    ['news', '2'],
    ['room:1', '3'],
  ].map((args) => command('PUBLISH', ...args))
  session.client.write(Buffer.concat(pipeline))
  await bed.settle()
  bed.admin.send('PUBLISH', 'inbox', '0')
  expect(session.read()).toEqual(['message inbox 0'])
  for (const at of [0, 1]) {
    bed.calls[at]!.answer()
    await bed.settle()
  }
  expect([session.read(), bed.delivered()]).toEqual([
    ['1', '1', '1'],
    ['0', '1', '2', '3'],
  ])
})

test.each([
  ['TOKEN REVOKE CHANNEL room:* TTL 60', /^NOPERM/],
  ['TOKEN REVOKE CHANNEL room:1 ONLY PUBLISH TTL 60', /^NOPERM/],
  ['ACL SETUSER jwt:42 on resetchannels +@all', /^NOPERM/],
  ['TOKEN REVOKE SUB 42', /^$/],
])('%s during the wait stops the message', async (line, reply) => {
  const bed = new Bed()
  const session = await bed.session()
  await bed.ask(session, 'PUBLISH', 'room:1', 'x')
  expect(await bed.admin.client.sendAndWait(...line.split(' '))).not.toMatch(/^-/)
  bed.calls[0]!.answer()
  await bed.settle()
  expect(
    session
      .read()
      .filter((one) => !one.startsWith('token'))
      .join(),
  ).toMatch(reply)
  expect(bed.delivered()).toEqual([])
})

const DEPARTURES = ['peerClosed', 'draining', 'tokenExpired', 'outputLimit', 'killed'] as const

const AFTERWARDS: [line: string, delivered: string[]][] = [
  ['PING', ['x']],
  ['CLIENT PAUSE 100 WRITE', ['x']],
  ['TOKEN REVOKE SUB 43', ['x']],
  ['TOKEN REVOKE SUB 42', []],
  ['TOKEN REVOKE CHANNEL room:1 FOR SUB 42 TTL 60', []],
  ['ACL SETUSER jwt:42 on resetchannels +@all', []],
  ['ACL SETUSER jwt:42 off allchannels +@all', []],
]

test.each(DEPARTURES.flatMap((cause) => AFTERWARDS.map((row) => [cause, ...row] as const)))(
  'a sender is closed during the call (%s), and %s follows: delivers %j',
  async (cause, line, delivered) => {
    const bed = new Bed()
    const session = await bed.session()
    await bed.ask(session, 'PUBLISH', 'room:1', 'x')
    session.client.connection.client.close(CLOSES[cause])
    expect(await bed.admin.client.sendAndWait(...line.split(' '))).not.toMatch(/^-/)
    bed.calls[0]!.answer()
    await bed.settle()
    bed.core.clock.advance(100)
    await bed.settle()
    expect([bed.delivered(), bed.core.clients.hooked.size]).toEqual([delivered, 0])
    expect(bed.admin.send('XRANGE', 'room:1', '-', '+').join()).toBe(
      delivered.map((text) => `1 payload ${text} sender jwt:42`).join(),
    )
  },
)

test.each(['before', 'after'])(
  'a transaction cannot use a hook that was added %s it began',
  async (when) => {
    const bed = new Bed()
    const session = await bed.session()
    session.send('MULTI')
    const queued = session.send('PUBLISH', when === 'before' ? 'room:1' : 'late', 'x')
    bed.core.hooks.add('late', 'onPublish', () => {})
    expect([...queued, ...session.send('EXEC')].join()).toContain(
      'publish hook is not allowed inside MULTI',
    )
    expect(bed.delivered()).toEqual([])
  },
)

test('a timeout aborts the signal and frees the call, and a late answer publishes nothing', async () => {
  const bed = new Bed()
  const session = await bed.session()
  await bed.ask(session, 'PUBLISH', 'room:1', 'x')
  bed.core.clock.advance(1_999)
  await bed.settle()
  expect([session.read(), bed.calls[0]!.message.signal.aborted]).toEqual([[], false])
  bed.core.clock.advance(1)
  bed.calls[0]!.answer()
  await bed.settle()
  expect([session.read(), bed.calls[0]!.message.signal.aborted]).toEqual([[FAILED], true])
  expect([bed.delivered(), bed.core.hooks.all[0]!.calls.running]).toEqual([[], 0])
})

const READERS = [
  'SUBSCRIBE room:1',
  'PSUBSCRIBE r*',
  'XSUBSCRIBE STREAMS room:1 $',
  'SUBSCRIBE room:2',
]
const GAPS = ['gap room:1', 'gap r*', 'xgap room:1', '']
const NO_GAPS = ['', '', '', '']

test('a late answer sends a gap to the pages of its channel, and is no outage', async () => {
  const bed = new Bed()
  const gaps = await bed.pages(...READERS)
  await bed.ask(await bed.session(), 'PUBLISH', 'room:1', 'x')
  bed.core.clock.advance(2_000)
  expect(await gaps()).toEqual(NO_GAPS)
  bed.calls[0]!.answer()
  expect(await gaps()).toEqual(GAPS)
  expect([bed.delivered(), bed.core.outageNotices.holdsLoss]).toEqual([[], false])
  bed.core.clock.advance(10_000)
  expect(await gaps()).toEqual(NO_GAPS)
})

test.each([{ reject: 'no' }, { drop: true }])('the late answer %j sends no gap', async (answer) => {
  const bed = new Bed()
  const gaps = await bed.pages(...READERS)
  await bed.ask(await bed.session(), 'PUBLISH', 'room:1', 'x')
  bed.core.clock.advance(2_000)
  bed.calls[0]!.answer(answer)
  await bed.settle()
  bed.core.clock.advance(10_000)
  expect(await gaps()).toEqual(NO_GAPS)
})

test.each([
  ['a retry that passes', ['XPUBLISH', 'm1'], undefined, NO_GAPS],
  ['a retry that is dropped', ['XPUBLISH', 'm1'], { drop: true }, GAPS],
  ['another message', ['XPUBLISH', 'm2'], undefined, GAPS],
])('a late answer waits for a retry: after %s', async (_name, next, answer, expected) => {
  const bed = new Bed()
  const gaps = await bed.pages(...READERS)
  const session = await bed.session()
  await bed.ask(session, 'XPUBLISH', 'm1', 'room:1', 'x')
  bed.core.clock.advance(2_000)
  bed.calls[0]!.answer()
  expect(await gaps()).toEqual(NO_GAPS)
  await bed.ask(session, ...next, 'room:1', 'x')
  bed.calls[1]!.answer(answer)
  expect(await gaps()).toEqual(NO_GAPS)
  bed.core.clock.advance(10_000)
  expect(await gaps()).toEqual(expected)
})

test('an answer that comes after the gap sends another', async () => {
  const bed = new Bed()
  const gaps = await bed.pages(...READERS)
  await bed.ask(await bed.session(), 'XPUBLISH', 'm1', 'room:1', 'x')
  for (const ms of [2_000, 10_000]) bed.core.clock.advance(ms)
  expect(await gaps()).toEqual(GAPS)
  bed.calls[0]!.answer()
  expect(await gaps()).toEqual(GAPS)
})

test('an endpoint that has timed out causes a gap later, since it may store after the abort', async () => {
  const bed = new Bed()
  bed.core.hooks.add('news', 'http://127.0.0.1/', ({ signal }) =>
    once(new EventTarget(), 'answer', { signal }),
  )
  const gaps = await bed.pages('SUBSCRIBE news')
  await bed.ask(await bed.session(), 'PUBLISH', 'news', 'x')
  bed.core.clock.advance(2_000)
  expect(await gaps()).toEqual([''])
  bed.core.clock.advance(10_000)
  expect(await gaps()).toEqual(['gap news'])
})

test.each(
  FORMS.flatMap((form) => [
    [form, 'TOKEN REVOKE SUB 42', undefined, GAPS] as const,
    [form, 'TOKEN REVOKE CHANNEL room:1 ONLY PUBLISH TTL 60', undefined, GAPS] as const,
    [form, 'TOKEN REVOKE SUB 42', { reject: 'no' }, NO_GAPS] as const,
    [form, 'PING', undefined, NO_GAPS] as const,
  ]),
)(
  '%j with %s during the call, and the answer %j, causes the gaps %j',
  async (form, line, answer, expected) => {
    const bed = new Bed()
    const gaps = await bed.pages(...READERS)
    await bed.ask(await bed.session(), ...form, 'room:1', 'x')
    await bed.admin.client.sendAndWait(...line.split(' '))
    bed.calls[0]!.answer(answer)
    expect(await gaps()).toEqual(expected)
  },
)

test('a pipeline stops calling after three timeouts, and the next message calls again', async () => {
  const bed = new Bed()
  const session = await bed.session()
  session.client.write(Buffer.concat(Array(20).fill(command('PUBLISH', 'room:1', 'x'))))
  for (let i = 0; i < 3; i++) {
    await bed.settle()
    bed.core.clock.advance(2_000)
  }
  await bed.settle()
  expect([session.read(), bed.calls.length]).toEqual([Array(20).fill(FAILED), 3])
  await bed.ask(session, 'PUBLISH', 'room:1', 'x')
  expect(bed.calls).toHaveLength(4)
})

test('a full queue fails at once, and affects no other hook', async () => {
  const bed = new Bed(undefined, { 'publish-hook-max-calls': '1', 'publish-hook-max-waiting': '2' })
  bed.core.hooks.add('news', 'onPublish', () => {})
  const sessions = []
  for (const sub of 'abcd') sessions.push(await bed.session(sub))
  const replies = []
  for (const session of sessions) replies.push(await bed.ask(session, 'PUBLISH', 'room:1', 'x'))
  expect([replies, bed.calls.length]).toEqual([[[], [], [], [FAILED]], 1])
  expect(await bed.ask(sessions[3]!, 'PUBLISH', 'news', 'x')).toEqual(['1'])

  // A publisher that has gone gets no call.
  sessions[1]!.client.connection.peerClosed()
  bed.core.clock.advance(1_500)
  bed.calls[0]!.answer()
  await bed.settle()
  expect(bed.calls.map(({ message }) => message.sub)).toEqual(['a', 'c'])
  // The wait does not count against the call.
  bed.core.clock.advance(1_500)
  bed.calls[1]!.answer()
  await bed.settle()
  expect(sessions[2]!.read()).toEqual(['1'])
})

test('a message waits no longer than the timeout for a call', async () => {
  const bed = new Bed(undefined, { 'publish-hook-max-calls-per-user': '1' })
  const sessions = [await bed.session(), await bed.session(), await bed.session()]
  for (const session of sessions) await bed.ask(session, 'PUBLISH', 'room:1', 'x')
  bed.core.clock.advance(1_000)
  bed.calls[0]!.answer()
  await bed.settle()
  bed.core.clock.advance(1_000)
  await bed.settle()
  expect([sessions.map((session) => session.read()), bed.calls.length]).toEqual([
    [['1'], [], [FAILED]],
    2,
  ])
})

test('XCHECK calls the hook only behind a failing message, and its verdict serves only the same message', async () => {
  const calls: string[] = []
  const bed = new Bed(({ payload }) =>
    payload === 'bad' ? 'bad' : { payload: `${calls.push(payload)}` },
  )
  const [ann, bob] = [await bed.session('ann'), await bed.session('bob')]
  for (const [session, line, reply, delivered] of [
    [ann, 'XCHECK k room:1 a', '0', ''],
    [ann, 'XPUBLISH j room:1 bad', FAILED, ''],
    [bob, 'XCHECK k room:1 a', '0', ''],
    [bed.admin, 'XCHECK k room:1 a', '0', ''],
    [ann, 'XCHECK k news a', '0', ''],
    [ann, 'XCHECK k room:1 a', '1', ''],
    [ann, 'XPUBLISH k room:1 bad', FAILED, ''],
    [bob, 'XPUBLISH k room:1 a', '1', '2'],
    [ann, 'XPUBLISH l room:1 a', '1', '3'],
    [ann, 'XPUBLISH k room:1 a', '1', '1'],
  ] as const) {
    const replies = await bed.ask(session, ...line.split(' '))
    expect([line, ...replies, bed.delivered().join()]).toEqual([line, reply, delivered])
  }
})

test('a hook may publish', async () => {
  const bed: Bed = new Bed(async () => {
    await bed.core.publish('channel', Buffer.from('room:1'), Buffer.from('notice'))
  })
  expect(await bed.ask(await bed.session(), 'PUBLISH', 'room:1', 'x')).toEqual(['1'])
  expect(bed.delivered()).toEqual(['notice', 'x'])
})

test('a repeat gets its first reply whatever the hook says, and is compared by its original payload', async () => {
  const answers = [
    { reject: 'not yet' },
    { payload: 'a' },
    { payload: 'b' },
    { reject: 'duplicate' },
    'bad',
    {},
  ]
  const bed = new Bed(() => answers.shift())
  const session = await bed.session()
  const replies = []
  for (const payload of 'xxxxxa')
    replies.push(...(await bed.ask(session, 'XPUBLISH', 'k', 'room:1', payload)))
  expect(replies.map((line) => line.split(' ')[0])).toEqual([
    'REJECTED',
    '1',
    '1',
    '1',
    '1',
    'KEYREUSED',
  ])
  expect(bed.delivered()).toEqual(['a'])
})

test.each(['ready', 'timeout'])(
  "a token's message waits for the hooks of a starting application (%s)",
  async (end) => {
    const bed = new Bed()
    const ready = bed.core.hooks.beginRegistration()
    const session = await bed.session()
    expect(await bed.ask(session, 'PUBLISH', 'news', 'x')).toEqual([])
    expect(bed.admin.send('PUBLISH', 'news', 'trusted')).toEqual(['1'])
    bed.core.hooks.add('news', 'onPublish', () => ({ reject: 'no' }))
    if (end === 'ready') ready()
    else bed.core.clock.advance(5_000)
    await bed.settle()
    expect(session.read()).toEqual(['REJECTED no'])
  },
)

test('a token that lists a schema publishes there only through a hook, also in a transaction', async () => {
  const bed = new Bed(() => undefined)
  const session = new LineClient(bed.core.connect({ protocol: 3 }), 0)
  const claims = { sub: '42', respcast_schemas: 'room:{id} doc:{id}' }
  await session.client.sendAndWait('AUTH', 'jwt', tokenFor({ channels: ['*'] }, claims))
  const replies = [
    ...(await bed.ask(session, 'PUBLISH', 'doc:1', 'alone')),
    ...[['MULTI'], ['PUBLISH', 'doc:1', 'queued'], ['EXEC']].flatMap((args) =>
      session.send(...args),
    ),
  ]
  expect(replies.join().match(/REJECTED .*? publish-hook doc:\* /g)).toHaveLength(2)
  for (const name of ['room:1', 'doc:1:cursors']) await bed.ask(session, 'PUBLISH', name, name)
  expect(bed.delivered()).toEqual(['room:1', 'doc:1:cursors'])
})
