import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { decodeJwt } from 'jose'
import { describe, expect, onTestFinished, test } from 'vitest'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { BACKENDS } from './backends.ts'
import { PATIENCE, startStack } from './stack.ts'

/** A visitor with cookies, who sends the CSRF header as the element does. */
async function visit({ origin }, { csrf, login }, username) {
  const cookies = new Map()
  /** Rails has it in the page, for the test's own forms. */
  let pageToken = ''
  async function send(path, init = {}) {
    const cookie = [...cookies].map((pair) => pair.join('=')).join('; ')
    const protection = csrf
      ? { [csrf[1]]: decodeURIComponent(cookies.get(csrf[0])) }
      : path !== '/token' && { 'x-csrf-token': pageToken }
    const headers = { cookie, ...protection, ...init.headers }
    const response = await fetch(origin + path, { redirect: 'manual', ...init, headers })
    for (const line of response.headers.getSetCookie())
      cookies.set(.../^([^=]+)=([^;]*)/.exec(line).slice(1))
    pageToken =
      /name="csrf-token" content="(.*?)"/.exec(await response.clone().text())?.[1] ?? pageToken
    return response
  }
  await send(login.page)
  if (username) {
    const body = new URLSearchParams({ [login.field]: login.nameOf(username), password: username })
    await send(login.action ?? login.page, { method: 'POST', body })
    await send('/teams/1/')
  }
  const post = (body) =>
    send('/token', { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  return {
    send,
    post,
    token: async (channels) => (await post(JSON.stringify({ channels }))).text(),
  }
}

function connect({ origin }, options) {
  const client = connectBrowser(`${origin.replace('http', 'ws')}/respcast/ws`, options)
  for (const name of ['denied', 'error']) client.on(name, () => undefined)
  onTestFinished(() => client.close())
  return client
}

describe.each(Object.entries(BACKENDS))('the token route of %s', (_name, backend) => {
  const [own, other] = [1, 2].map(backend.channel)
  const ownRoom = own.replace('private-team', 'presence-room')

  test('follows the contract', async () => {
    const stack = await startStack(backend)
    const [guest, ann] = [await visit(stack, backend), await visit(stack, backend, 'ann')]
    expect((await guest.post('{"channels":[]}')).status).toBe(401)
    expect((await ann.send('/token')).status).toBeOneOf([401, 404, 405])
    for (const body of ['', '{', '{}', '[]', '{"channels":null}', '{"channels":7}'])
      expect([body, (await ann.post(body)).status]).toEqual([body, 400])

    const hostile = [other, backend.channel('*'), '*', `${own} `, `${own}\n`, '', 'x'.repeat(300)]
    const many = Array.from({ length: 999 }, (_, at) => backend.channel(at + 2))
    const fractions = []
    for (const [wanted, granted] of [
      [[own], [own]],
      [[], []],
      [[other], []],
      [[...hostile, own], [own]],
      [[own, ...many], [own]],
      // Laravel would publish these under other names.
      [['team.1', 'private-team.1', 'laravel-database-team.1'], []],
    ]) {
      const startMs = Date.now()
      const response = await ann.post(JSON.stringify({ channels: wanted }))
      expect(response.headers.get('cache-control')).toContain('no-store')
      expect(response.headers.get('content-type')).toMatch(/^text\/plain/)
      const token = await response.text()
      const { iat, ...claims } = decodeJwt(token)
      expect(claims).toEqual({
        iss: 'respcast',
        aud: 'respcast',
        sub: '1',
        exp: Math.floor(iat) + 900,
        respcast: {
          subscribe: granted,
          presence: granted.filter((name) => name === ownRoom),
          literal: true,
        },
        respcast_settle: true,
      })
      expect(Math.round(iat * 1000)).toBeGreaterThanOrEqual(startMs)
      fractions.push(iat % 1)
      await connect(stack, { token }).connect()
    }
    expect(fractions.some(Boolean)).toBe(true)
  })

  test('gives presence, follows a recheck with one token, and retries a removal', async () => {
    const stack = await startStack(backend)
    const [ann, bob] = [await visit(stack, backend, 'ann'), await visit(stack, backend, 'bob')]
    const tokens = []
    const client = connect(stack, {
      authorize: async ({ channels }) => (tokens.push(await bob.token(channels)), tokens.at(-1)),
    })
    // Only a subscriber is a member, and Laravel's room is a channel of its own.
    const names = [own, ownRoom, other]
    const subscriptions = names.map((name) => client.subscribe(name, () => undefined))
    const statuses = () => subscriptions.map(({ status }) => status).join()
    const room = client.presence(ownRoom)
    await expect.poll(statuses).toBe('live,live,denied')
    await expect.poll(() => [...(room.members?.keys() ?? [])]).toEqual(['jwt:2'])

    await stack.api.recheck('2')
    await expect.poll(() => tokens.length > 1 && statuses()).toBe('live,live,denied')
    expect(tokens).toHaveLength(2)

    const kept = await bob.token([own])
    await stack.without('respcast', async () => {
      const { status } = await ann.send('/teams/1/remove/2/', { method: 'POST' })
      expect(status).toBeLessThan(400)
    })
    // A modified client keeps its token, so only the job can end it.
    const outcome = () =>
      connect(stack, { token: kept })
        .connect()
        .then(() => 'online', String)
    await expect.poll(outcome, { ...PATIENCE, interval: 1000 }).toContain('revoked')
    await expect.poll(statuses, PATIENCE).toBe('denied,denied,denied')
  })

  test('sends its own time with a recheck, and repeats one that a login page has answered', async () => {
    const stack = await startStack(backend)
    const ann = await visit(stack, backend, 'ann')
    const bodies = []
    const startMs = Date.now()
    const answer = async (request, response) => {
      const isRecheck = request.url === '/api/recheck'
      if (isRecheck) bodies.push(await json(request))
      if (isRecheck && bodies.length === 1) response.writeHead(302, { location: '/login' })
      response.end('<h1>Sign in</h1>')
    }
    const login = createServer((request, response) => void answer(request, response))
    await stack.without('respcast', async () => {
      await once(login.listen(new URL(stack.env.RESPCAST_URL).port, '127.0.0.1'), 'listening')
      try {
        await ann.send('/teams/1/remove/2/', { method: 'POST' })
        await expect.poll(() => bodies.length, PATIENCE).toBeGreaterThan(2)
        const beforeMs = expect.toSatisfy(
          (ms) => Number.isInteger(ms) && ms >= startMs && ms <= Date.now(),
        )
        expect(bodies[0]).toEqual({ user: '2', beforeMs, live: true })
      } finally {
        login.close().closeAllConnections()
      }
    })
  })
})

const { Laravel } = BACKENDS
const prefixed = (names) => names.map((each) => `laravel-database-${each}`)

test.each([
  ['redis', ['private-team.1', 'presence-room.1']],
  ['log', []],
  ['null', []],
])("with Laravel's broadcaster %s, the token route grants %j", async (name, granted) => {
  const change = (folder) => appendFileSync(join(folder, '.env'), `BROADCAST_CONNECTION=${name}`)
  const stack = await startStack(Laravel, { change })
  const ann = await visit(stack, Laravel, 'ann')
  const wanted = [
    'private-team.1',
    'private-team.2',
    'presence-room.1',
    'presence-room.2',
    'private-x',
  ]
  expect(decodeJwt(await ann.token(prefixed(wanted))).respcast).toEqual({
    subscribe: prefixed(granted),
    presence: prefixed(granted.filter((each) => each.startsWith('presence-'))),
    literal: true,
  })
  expect(Laravel.logOf(stack.folder).includes('redis broadcaster')).toBe(name !== 'redis')
})

test('a Laravel callback that throws denies only its channel, unless it has failed', async () => {
  const stack = await startStack(Laravel)
  const ann = await visit(stack, Laravel, 'ann')
  const named = (id) =>
    prefixed(['team', 'found', 'gate', 'abort'].map((way) => `private-${way}.${id}`))
  const wanted = [...named(2), ...prefixed(['private-bound.9']), ...named(1)]
  expect(decodeJwt(await ann.token(wanted)).respcast.subscribe).toEqual(named(1))
  const failures = { broken: 500, down: 503, slow: 408, limited: 429 }
  for (const [name, status] of Object.entries(failures)) {
    const channels = prefixed(['private-team.1', `private-${name}`])
    expect((await ann.post(JSON.stringify({ channels }))).status).toBe(status)
  }
})
