import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { prepareOperations } from '../../../../server/net/api/run.ts'
import { notReady } from '../../../../server/commands/command/server/readiness.ts'
import { tokenMinter } from '../../../support/token/minter.ts'
import { COMMON_ERRORS, ERROR } from '../../../../shared/operations/error.ts'
import { operationOf, type OperationName } from '../../../../shared/operations/table.ts'
import { apiClient, basic } from '../../../support/wire/api-client.ts'
import { ask } from '../../../support/wire/ask.ts'
import { folderWith } from '../../../support/folder.ts'
import { commandHere } from '../../../support/process.ts'
import { connectRaw } from '../../../support/wire/resp-client.ts'
import {
  startServer,
  TEST_AUDIENCE,
  TEST_ISSUER,
  TEST_SECRET,
  type TestGateway,
} from '../../../support/server.ts'
import type { Directives } from '../../../support/core/settings.ts'

const DIRECTIVES = {
  history: [
    ['short:*', 'count', '2'],
    ['room:*', 'count', '2000', 'sender', 'yes'],
  ],
  presence: 'room:*',
  'auth-failure-delay': '0',
  user: [
    'admin on >secret &* +@all'.split(' '),
    'backend on >secret &room:* &short:* +@pubsub +@stream +presence +token|revoke|sub +token|revoke|channel +token|lift'.split(
      ' ',
    ),
  ],
}

const minter = tokenMinter(
  { issuer: TEST_ISSUER, audience: TEST_AUDIENCE, secret: TEST_SECRET },
  { wallMs: () => Date.now() + 5_000 },
)
const mint = (sub: string, issuedAtMs = Date.now() - 2_000) =>
  minter.mint({ sub, channels: ['*'], presence: ['*'], info: { name: 'Ann' }, issuedAtMs })

let names = 0
const fresh = () => ({ user: `user-${++names}`, channel: `room:${names}:` })
const pick = (keys, values) => Object.fromEntries(keys.map((key) => [key, values[key]]))
const payloads = ({ messages }) => messages.map(({ payload }) => payload)

/** What operations do. They are sent to the first server, and sessions use the last. */
export function testOperations(setUp: () => Promise<Directives[]>): void {
  const servers: TestGateway[] = []
  beforeAll(async () => {
    for (const own of await setUp())
      servers.push(await startServer({ directives: { ...DIRECTIVES, ...own } }))
    await vi.waitUntil(() => servers.every(({ core }) => notReady(core).length === 0), 20_000)
  })
  afterAll(() => Promise.all(servers.map((server) => server.stop())))

  /** Returns the result, or the error with its status. Both must be as the reference says. */
  const as =
    (user: string) =>
    async (name: OperationName, input = {}, headers = {}) => {
      const { status, json } = await apiClient(servers[0].adminPort, basic(user, 'secret'))(
        name,
        input,
        headers,
      )
      const validate = await prepareOperations()
      validate(status === 200 ? operationOf(name).result : ERROR, json.error ?? json)
      if (json.error)
        expect({ ...COMMON_ERRORS, ...operationOf(name).errors }).toHaveProperty(json.error.code)
      return status === 200 ? json : { status, ...json.error }
    }
  const [backend, admin] = [as('backend'), as('admin')]

  async function session(token: string, server = servers.at(-1)) {
    const client = await connectRaw(server.port)
    onTestFinished(() => client.destroy())
    return (await ask(client, 'AUTH', 'jwt', token)) === 'OK' ? client : undefined
  }
  async function join(user: string, channel: string) {
    const client = await session(await mint(user))
    await ask(client, 'SUBSCRIBE', channel)
    return client
  }
  /** What a new connection with a token can do in a channel. */
  async function access(token: string, channel: string) {
    const client = await session(token)
    if (!client) return 'no login'
    const writes = typeof (await ask(client, 'PUBLISH', channel, 'x')) === 'number'
    const reads = Array.isArray(await ask(client, 'SUBSCRIBE', channel))
    return [reads && 'read', writes && 'write'].filter(Boolean).join(' ')
  }
  const kept = async (channel: string) =>
    payloads(await admin('history', { channel, order: 'asc', count: 1000 }))
  async function fill(channel: string, ...texts: string[]) {
    await admin('publish', { messages: texts.map((payload) => ({ channel, payload })) })
    await expect.poll(() => kept(channel)).toContain(texts.at(-1))
  }

  const REMOVALS = [
    { name: 'signOut', takes: ['user'], old: 'no login', next: 'read write' },
    { name: 'ban', takes: ['user'], old: 'no login', next: 'no login', lift: 'unban' },
    { name: 'removeMember', takes: ['user', 'channel'], old: '', next: 'read write' },
    { name: 'mute', takes: ['user', 'channel'], old: 'read', next: 'read', lift: 'unmute' },
    { name: 'closeChannel', takes: ['channel'], old: '', next: '', lift: 'openChannel' },
  ] as const

  describe.each(REMOVALS)('$name', ({ name, takes, old, next, lift }) => {
    test('counts sessions, changes nothing in a dry run, and can be repeated', async () => {
      const { user, channel } = fresh()
      const [input, token] = [pick(takes, { user: `jwt:${user}`, channel }), await mint(user)]
      await join(user, channel)
      const result = { sessions: 1, ...(input.user && { user: `jwt:${user}`, subject: user }) }
      expect(await backend(name, { ...input, dryRun: true })).toEqual(result)
      expect(await admin('revocations', input)).toEqual({ revocations: [] })
      expect(await backend(name, { ...input, reason: 'why', message: 'sorry' })).toEqual(result)
      expect(await admin('revocations', input)).toMatchObject({
        revocations: [{ operation: name, by: 'backend', reason: 'why', message: 'sorry' }],
      })
      expect(await backend(name, input)).toHaveProperty('sessions')
      expect(await access(token, channel)).toBe(old)
      // A gateway knows the upstream's clock only to within a round trip.
      expect(await access(await mint(user, Date.now() + 500), channel)).toBe(next)
      if (!lift) return
      expect(await backend(lift, pick(takes, { user, channel }))).toMatchObject({ lifted: 2 })
      expect(await backend(lift, input)).toMatchObject({ lifted: 0 })
      expect(await access(token, channel)).toBe('read write')
    })
  })

  describe.each(REMOVALS.filter(({ takes }) => takes.includes('channel')))(
    '$name',
    ({ name, takes, old, lift }) => {
      test.each(['a*', '?', '[a]', '\\a', 'a "b"\r\nPING'])(
        'takes the channel %j literally',
        async (end) => {
          const { user, channel } = fresh()
          const [input, token] = [pick(takes, { user, channel: channel + end }), await mint(user)]
          await backend(name, input)
          expect(await access(token, input.channel)).toBe(old)
          expect(await access(token, `${channel}a`)).toBe('read write')
          expect(await access(token, `${channel}ab`)).toBe('read write')
          if (lift) expect(await backend(lift, input)).toMatchObject({ lifted: 1 })
        },
      )
    },
  )

  describe.each(REMOVALS.filter(({ takes }) => takes.includes('channel')))(
    '$name with a glob',
    ({ name, takes, old, lift }) => {
      test.each(['SUBSCRIBE orders', 'PSUBSCRIBE *'])(
        'fails after %s, unless pattern is set',
        async (words) => {
          const { user, channel } = fresh()
          const [input, token] = [pick(takes, { user, channel: `${channel}o*` }), await mint(user)]
          const [command, end] = words.split(' ')
          const client = await session(
            await minter.mint({
              sub: user,
              channels: [`${channel}*`],
              issuedAtMs: Date.now() - 2_000,
            }),
          )
          await ask(client, command, channel + end)
          expect(await backend(name, input)).toMatchObject({
            code: 'BADREQUEST',
            argument: 'channel',
            message: expect.stringContaining('looks like a pattern'),
          })
          expect(await admin('revocations', pick(takes.slice(0, 1), input))).toEqual({
            revocations: [],
          })
          expect(await backend(name, { ...input, pattern: true })).toMatchObject({ sessions: 1 })
          expect(await access(token, `${channel}orders`)).toBe(old)
          expect(await access(token, `${channel.slice(0, -1)}x`)).toBe('read write')
          if (!lift) return
          expect(await backend(lift, input)).toMatchObject({ code: 'STILLREVOKED' })
          expect(await backend(lift, { ...input, pattern: true })).toMatchObject({ lifted: 1 })
        },
      )

      test('revokes only the literal name and fails, if a segment is * and no page is open', async () => {
        const { user, channel } = fresh()
        const [input, token] = [pick(takes, { user, channel: `${channel}*` }), await mint(user)]
        const failure = { code: 'BADREQUEST', argument: 'channel', retry: false }
        expect(await backend(name, { ...input, dryRun: true })).toMatchObject(failure)
        expect(await access(token, input.channel)).toBe('read write')
        expect(await backend(name, input)).toMatchObject(failure)
        expect(await access(token, input.channel)).toBe(old)
        expect(await access(token, `${channel}orders`)).toBe('read write')
        if (lift) expect(await backend(lift, input)).toMatchObject({ lifted: 1 })
        expect(await backend(name, { ...input, pattern: false })).toHaveProperty('sessions')
      })

      test('stays literal if no session matches, or a session has that name', async () => {
        const { user, channel } = fresh()
        const input = { ...pick(takes, { user, channel: `${channel}o*` }), dryRun: true }
        expect(await backend(name, input)).toMatchObject({ sessions: 0 })
        await join(user, `${channel}orders`)
        expect(await backend(name, { ...input, pattern: false })).toMatchObject({ sessions: 0 })
        await join(user, `${channel}o*`)
        expect(await backend(name, input)).toEqual({
          sessions: 1,
          ...(input.user && { user: `jwt:${user}`, subject: user }),
        })
      })
    },
  )

  test("recheck ends a user's tokens, and later ones work", async () => {
    const { user, channel } = fresh()
    const token = await mint(user)
    await join(user, channel)
    expect(await backend('recheck', { user })).toEqual({
      user: `jwt:${user}`,
      subject: user,
      sessions: 1,
    })
    expect(await access(token, channel)).toBe('no login')
    expect(await access(await mint(user, Date.now() + 500), channel)).toBe('read write')
    expect((await admin('revocations', { user })).revocations).toMatchObject([
      { reason: 'recheck' },
    ])
  })

  describe.each(REMOVALS.filter(({ lift }) => lift))('$name', ({ name, takes, old, lift }) => {
    test("a backend cannot lift an administrator's, and is told so", async () => {
      const { user, channel } = fresh()
      const input = pick(takes, { user, channel })
      await admin(name, input)
      await backend(name, input)
      expect(await backend(lift, input)).toMatchObject({
        status: 403,
        code: 'NOPERM',
        retry: false,
      })
      expect(await access(await mint(user), channel)).toBe(old)
      await backend(name, input)
      expect(await admin(lift, input)).toMatchObject({ lifted: 2 })
    })
  })

  describe.each(REMOVALS.filter(({ lift }) => !lift))('$name', ({ name, takes, old }) => {
    test('covers a live token from a clock that is ahead', async () => {
      const { user, channel } = fresh()
      const token = await mint(user, Date.now() + 4_000)
      await session(token)
      await backend(name, pick(takes, { user, channel }))
      expect(await access(token, channel)).toBe(old)
    })
  })

  test('lifting leaves sign-outs, removals and ended bans in effect', async () => {
    const { user, channel } = fresh()
    await backend('signOut', { user })
    await backend('removeMember', { user, channel })
    await backend('ban', { user, seconds: 1 })
    const { untilMs } = (await admin('revocations', { user })).revocations.at(-1)
    await vi.waitUntil(() => servers[0].core.sharedClock.wallMs() > untilMs, 20_000)
    await backend('unban', { user })
    await backend('unmute', { user, channel })
    await backend('openChannel', { channel })
    expect((await admin('revocations', { user })).revocations).toHaveLength(3)
  })

  test('a channel under a closed pattern is not reported as open, and undo lifts the pattern', async () => {
    const { user, channel } = fresh()
    const operator = await connectRaw(servers[0].port)
    onTestFinished(() => operator.destroy())
    await ask(operator, 'TOKEN', 'REVOKE', 'CHANNEL', `${channel}*`, 'PERSIST')
    const { status, code, message } = await admin('openChannel', { channel })
    expect([status, code]).toEqual([409, 'STILLREVOKED'])
    const { id } = await admin('undo', { id: message.split(' ')[1] })
    expect(await access(await mint(user), channel)).toBe('read write')
    expect((await admin('audit', { count: 1 })).entries).toMatchObject([
      { id, action: 'unrevoke', by: 'admin' },
    ])
  })

  test('explain finds the cause for a session, a token and a user who cannot connect', async () => {
    const { user, channel } = fresh()
    await join(user, channel)
    await backend('mute', { user, channel })
    const muted = {
      subject: user,
      allowed: false,
      verdicts: [{ revocation: expect.any(String) }],
      revocations: [{ operation: 'mute' }],
    }
    for (const who of [{ user }, { token: await mint(user) }]) {
      expect(await admin('explain', { ...who, channel })).toMatchObject({ allowed: true })
      expect(await admin('explain', { ...who, channel, action: 'publish' })).toMatchObject(muted)
    }
    await backend('ban', { user })
    expect(await admin('explain', { user, channel: 'other' })).toMatchObject({
      allowed: null,
      revocations: [{ operation: 'ban' }],
    })
    expect(await admin('explain', { token: 'a.b.c', channel })).toMatchObject({
      user: null,
      allowed: false,
    })
  })

  describe('explain, as the backend of respcast init', () => {
    const starter = as('starter')
    async function setRules(...rules: string[]) {
      const client = await connectRaw(servers[0].port)
      onTestFinished(() => client.destroy())
      const cwd = folderWith()
      await commandHere(['init'], cwd)
      const [, own] = /^user backend (.*)/m.exec(readFileSync(`${cwd}/users.acl`, 'utf8'))
      expect(
        await ask(
          client,
          'ACL',
          'SETUSER',
          'starter',
          'reset',
          ...own.split(' '),
          '>secret',
          ...rules,
        ),
      ).toBe('OK')
    }
    async function explained(user: string) {
      const input = { user, channel: 'room:7' }
      const result = await starter('explain', input)
      return { ...result, ...operationOf('explain').show(result, input) }
    }
    const others = Array.from({ length: 20 }, (_, at) => `other:${at}`)

    test.each([
      ['PING', false, { total: 0 }, 'none'],
      ['SUBSCRIBE room:07', false, { channels: ['room:07'] }, '"room:07"'],
      ['SUBSCRIBE room:*', false, { channels: ['room:*'] }, '"room:*"'],
      ['SSUBSCRIBE room:7', false, { shardChannels: ['room:7'] }, 'shard "room:7"'],
      ['PSUBSCRIBE *', true, { patterns: ['*'] }, 'pattern "*"'],
      ['XSUBSCRIBE STREAMS room:7 $', true, { followed: ['room:7'] }, 'followed "room:7"'],
      [`SUBSCRIBE ${others.join(' ')} room:7`, true, { channels: others, total: 21 }, ', 1 more'],
    ])('reports a session after %s', async (line, subscribed, subscriptions, cell) => {
      await setRules()
      const { user } = fresh()
      const client = await session(await mint(user))
      await ask(client, 'HELLO', '3')
      await ask(client, ...line.split(' '))
      expect(await explained(user)).toMatchObject({
        sessions: 1,
        verdicts: [{ allowed: true, subscribed, subscriptions }],
        rows: [{ subscriptions: expect.stringContaining(cell) }],
        text: expect.stringContaining(
          subscribed ? 'and is subscribed' : 'but is not subscribed to it.',
        ),
      })
    })

    test('says what it could not check', async () => {
      await setRules()
      const { user, channel } = fresh()
      expect(await explained(user)).toMatchObject({ allowed: null, sessions: 0 })
      for (let i = 0; i < 21; i++) await join(user, channel)
      expect((await explained(user)).text).toContain(
        'in the 20 sessions checked. It is connected, with 21 sessions.',
      )
      await setRules('-respcast|subscriptions')
      const { allowed, verdicts, text } = await explained(user)
      expect([allowed, verdicts[0].subscribed]).toEqual([true, undefined])
      expect(text).toContain('needs +respcast|subscriptions')
    })
  })

  test('publish delivers once for each id or Idempotency-Key', async () => {
    const { channel } = fresh()
    for (let i = 0; i < 2; i++) {
      await backend('publish', { channel, payload: 'a', id: channel })
      await backend('publish', { channel, payload: 'b' }, { 'idempotency-key': `${channel}one` })
      const messages = [
        { channel, payload: 'c' },
        { channel, payload: 'c' },
      ]
      await backend(
        'publish',
        { messages },
        { 'idempotency-key': `${channel}all`, 'respcast-retry-age': '5' },
      )
    }
    expect(await backend('publish', { channel, payload: 'x', id: channel })).toMatchObject({
      code: 'KEYREUSED',
    })
    const clashing = ['x', 'y'].map((payload) => ({ channel, payload, id: `${channel}both` }))
    expect(await backend('publish', { messages: clashing })).toMatchObject({
      code: 'BADREQUEST',
      message: expect.stringMatching(/messages\[1].*messages\[0]/),
    })
    const late = { 'respcast-retry-age': '300000' }
    expect(await backend('publish', { channel, payload: 'x', id: 'late' }, late)).toMatchObject({
      code: 'UNKNOWN',
      retry: false,
    })
    await fill(channel, 'end')
    expect(await kept(channel)).toEqual(['a', 'b', 'c', 'c', 'end'])
  })

  test('a batch fails if one message does, and bytes arrive unchanged', async () => {
    const { channel } = fresh()
    const messages = [
      { channel: 'denied', payload: '' },
      { channel, b64payload: '/wA=' },
    ]
    expect(await backend('publish', { messages })).toMatchObject({
      status: 403,
      message: expect.stringMatching(/^messages\[0\].*ACL SETUSER backend &denied$/),
      receivers: [null, expect.any(Number)],
    })
    await expect
      .poll(() => backend('history', { channel }))
      .toMatchObject({ messages: [{ b64payload: '/wA=' }] })
  })

  test.each([
    ['asc', 'ab cd'],
    ['desc', 'dc ba'],
  ])('history pages in %s order', async (order, expected) => {
    const { channel } = fresh()
    await fill(channel, 'a', 'b', 'c', 'd')
    const pages = []
    let cursor = null
    do {
      const page = await backend('history', { channel, order, count: 2, cursor })
      pages.push(payloads(page).join(''))
      cursor = page.cursor
    } while (cursor)
    expect(pages.join(' ')).toBe(expected)
  })

  test('read continues from its own result, and waits for a message', async () => {
    const [one, other] = [fresh().channel, fresh().channel]
    await fill(one, 'old')
    const { position } = await backend('position', { channel: one })
    let result = await backend('read', { channels: { [one]: position, [other]: '$' } })
    const next = async (options) =>
      payloads((result = await backend('read', { channels: result.channels, ...options })))
    await fill(other, 'a')
    await fill(one, 'b', 'c')
    expect(await next({ count: 1 })).toEqual(['a', 'b'])
    expect(await next({})).toEqual(['c'])
    const waiting = next({ waitMs: 60_000 })
    await expect.poll(() => servers[0].core.clients.blocked.size).toBe(1)
    await fill(other, 'd')
    expect(await waiting).toEqual(['d'])
  })

  test('read returns the oldest messages up to its limit', async () => {
    const [one, other] = [fresh().channel, fresh().channel]
    await fill(other, 'a', 'b', 'c')
    await fill(one, 'd')
    const first = await backend('read', { channels: { [one]: '0', [other]: '0' }, limit: 2 })
    expect(payloads(first)).toEqual(['a', 'b'])
    expect(payloads(await backend('read', { channels: first.channels, limit: 2 }))).toEqual([
      'c',
      'd',
    ])
  })

  test('read reports a gap, with the channel and where to continue', async () => {
    const channel = 'short:a b\nc'
    const { position } = await backend('position', { channel })
    await fill(channel, 'a', 'b', 'c')
    const gap = await backend('read', { channels: { [channel]: position } })
    expect(gap).toMatchObject({ status: 410, code: 'GAP', channel })
    expect(payloads(await backend('read', { channels: { [channel]: gap.position } }))).toEqual([
      'b',
      'c',
    ])
  })

  test.each([
    ['position', 'NOHISTORY'],
    ['history', 'NOHISTORY'],
    ['members', 'NOPRESENCE'],
  ])('%s fails without a rule', async (name, code) => {
    expect(await admin(name, { channel: 'news' })).toMatchObject({ status: 404, code })
  })

  test('members and channels list what is there', async () => {
    const { user, channel } = fresh()
    await join(user, `${channel}live`)
    const follower = await session(await mint(user))
    follower.command('HELLO', '3')
    follower.command('XSUBSCRIBE', 'STREAMS', `${channel}followed`, '$')
    await fill(`${channel}kept`, 'a')
    await expect
      .poll(() => backend('members', { channel: `${channel}live` }))
      .toEqual({
        members: [{ user: `jwt:${user}`, subject: user, info: { name: 'Ann' }, state: null }],
        count: 1,
      })
    await expect
      .poll(async () => new Set((await backend('channels', { pattern: `${channel}*` })).channels))
      .toEqual(
        new Set([
          { channel: `${channel}live`, subscribers: 1, hasMessages: false },
          { channel: `${channel}followed`, subscribers: 1, hasMessages: false },
          { channel: `${channel}kept`, subscribers: 0, hasMessages: true },
        ]),
      )
  })

  test('deleteMessage removes one message, and says if there was none', async () => {
    const { channel } = fresh()
    await fill(channel, 'a', 'b', 'c')
    const { position } = (await backend('history', { channel })).messages[1]
    expect(await backend('deleteMessage', { channel, position })).toEqual({ deleted: true })
    expect(await backend('deleteMessage', { channel, position })).toEqual({ deleted: false })
    expect(await kept(channel)).toEqual(['a', 'c'])
  })

  test("eraseHistory removes one sender's messages, or all, within the pattern", async () => {
    const [{ user, channel }, other] = [fresh(), fresh()]
    const [author, bystander] = [
      await session(await mint(user)),
      await session(await mint(other.user)),
    ]
    const pattern = `${channel}*`
    await fill(channel, 'from the backend')
    await ask(bystander, 'PUBLISH', channel, 'from another')
    for (const name of [other.channel, `${channel}\xff`, ...Array(600).fill(channel)])
      author.command('PUBLISH', name, 'own')
    author.command('ECHO', 'sent')
    await author.takeUntil('sent\r\n')
    const counts = { messages: 601, channels: 2, withoutSender: 1 }
    expect(await backend('eraseHistory', { pattern, sender: `jwt:${user}`, dryRun: true })).toEqual(
      counts,
    )
    expect(await backend('eraseHistory', { pattern, sender: user })).toEqual(counts)
    expect(await kept(channel)).toEqual(['from the backend', 'from another'])
    for (const dryRun of [true, false])
      expect(await backend('eraseHistory', { pattern, dryRun })).toMatchObject({
        messages: 2,
        channels: 1,
      })
    expect([await kept(channel), await kept(other.channel)]).toEqual([[], ['own']])
  })
}
