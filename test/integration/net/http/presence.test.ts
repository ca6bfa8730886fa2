import fastify from 'fastify'
import { describe, expect, test } from 'vitest'
import { respcastPlugin } from '../../../../server/host/embedding/plugin.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { LineConnection } from '../../../support/wire/line-connection.ts'
import { opener } from '../../../support/wire/opened.ts'
import { presenceOf, userOf } from '../../../support/wire/presence-user.ts'
import { eventually } from '../../../support/upstream/real-fleet.ts'
import type { Directives } from '../../../support/core/settings.ts'

const open = opener()

const RULES = { presence: [['room:*'], ['secret:*']], history: 'room:*', 'presence-grace': '0' }

async function bed(directives: Directives = {}) {
  const server = await open.server({ directives: { ...RULES, ...directives } })
  const ann = await userOf(server.httpPort, 'ann', { info: { name: 'Änn' } })
  return { server, ann, admin: await LineConnection.open(server.port) }
}

describe('GET /events?presence', () => {
  test.each(['channel', 'follow'])(
    'sees a stream with %s= join, set its state and leave',
    async (parameter) => {
      const { server, ann } = await bed()
      const watcher = await (await userOf(server.httpPort, 'bob')).stream('presence=room:7')
      const last = () => presenceOf(watcher).at(-1)
      await eventually(last).toEqual({ channel: 'room:7', type: 'snapshot', count: 0, members: {} })
      const member = await ann.stream(`${parameter}=room:7&channel=news`)
      const info = '{"name":"Änn"}'
      const change = (count: number, profile: object | null) => ({
        channel: 'room:7',
        type: 'change',
        count,
        members: { 'jwt:ann': profile },
      })
      await eventually(last).toEqual(change(1, { info, state: null }))
      expect(member.text.match(/^: member .*$/gm)).toEqual([': member {"channel":"room:7"}'])
      expect((await ann.http.post('/presence/room:7', 'a\nb')).status).toBe(204)
      await eventually(last).toEqual(change(1, { info, state: 'a\nb' }))
      await ann.http.post('/presence/room:7', Buffer.from([255]))
      await eventually(last).toEqual(change(1, { info, b64state: '/w==' }))
      member.destroy()
      await eventually(last).toEqual(change(0, null))
    },
  )

  test('mixes lists, counts and subscriptions', async () => {
    const { ann } = await bed()
    const source = await ann.stream(
      'presence=room:1&presence-count=room:1&presence-count=room:%FF&channel=room:%FF&pattern=room:*',
    )
    await eventually(() => presenceOf(source)).toContainEqual({
      b64channel: btoa('room:\xff'),
      type: 'count',
      count: 1,
      members: {},
    })
    expect(presenceOf(source)).toContainEqual({
      channel: 'room:1',
      type: 'snapshot',
      count: 0,
      members: {},
    })
    expect((await ann.http.post('/presence/room:%FF', '')).status).toBe(204)
    expect((await ann.http.post('/publish/room:%FF', 'x')).json).toEqual({ receivers: 2 })
  })

  test.each([
    ['presence=news', 404, 'NOPRESENCE'],
    ['presence=room:7&presence-count=secret:1', 403, 'NOPERM'],
    ['presence=%', 400, 'BADREQUEST'],
  ])('rejects %s with %i, and makes no member', async (query, status, code) => {
    const { ann, admin } = await bed({ 'presence-grace': '60' })
    const source = await ann.stream(`channel=room:7&${query}`)
    await source.ended()
    expect([source.status, JSON.parse(source.text)]).toMatchObject([status, { error: { code } }])
    expect(await admin.ask('PRESENCE', 'COUNT', 'room:7')).toEqual(['0'])
  })

  test('reports a revoked watch', async () => {
    const { ann, admin } = await bed({ 'ws-revocation': 'unsubscribe' })
    const source = await ann.stream('presence=room:7')
    await admin.ask('TOKEN', 'REVOKE', 'CHANNEL', 'room:7', 'PERSIST')
    await eventually(() => source.events).toContainEqual({
      event: 'unsubscribed',
      data: { presence: 'room:7' },
    })
  })
})

describe('POST /presence', () => {
  test('has a documented status and a code for each error', async () => {
    const { ann } = await bed({ 'http-max-payload': '1kb' })
    await ann.stream('channel=room:7')
    const { paths } = (await ann.http.send('/openapi.json')).json as {
      paths: Record<string, { post: { responses: object } }>
    }
    const documented = Object.keys(paths['/presence/{channel}']?.post.responses ?? {}).map(Number)
    for (const [channel, bytes, headers, status, code] of [
      ['room:7', 512, {}, 204, undefined],
      ['room:7', 513, {}, 400, 'ERR'],
      ['%', 1, {}, 400, 'BADREQUEST'],
      ['room:7', 1, { authorization: '' }, 401, 'NOAUTH'],
      ['secret:1', 1, {}, 403, 'NOPERM'],
      ['room:7', 1, { origin: 'https://other.test' }, 403, 'FORBIDDEN'],
      ['news', 1, {}, 404, 'NOPRESENCE'],
      ['room:8', 1, {}, 409, 'NOTMEMBER'],
      ['room:7', 1025, {}, 413, 'TOOLARGE'],
      ['room:7', 1, { 'content-encoding': 'gzip' }, 415, 'UNSUPPORTED'],
    ] as const) {
      const answer = await ann.http.post(`/presence/${channel}`, 'x'.repeat(bytes), headers)
      const { error } = (answer.json ?? {}) as { error?: { code: string } }
      expect([channel, answer.status, error?.code]).toEqual([channel, status, code])
      expect(documented).toContain(status)
    }
  })

  test('takes ttlMs and nx, and then reports whether it set the state', async () => {
    const { ann } = await bed()
    const source = await ann.stream('channel=room:7&presence=room:7')
    const post = async (query: string, state: string) => {
      const { status, json } = await ann.http.post(`/presence/room:7?${query}`, state)
      return [status, json]
    }
    const expectState = (state: string | null) =>
      eventually(() => presenceOf(source).at(-1)).toMatchObject({
        members: { 'jwt:ann': { state } },
      })
    expect(await post('nx&ttlMs=86400000', 'a')).toEqual([200, { set: true }])
    expect(await post('nx=', 'b')).toEqual([200, { set: false }])
    await expectState('a')
    expect(await post('ttlMs=1', 'c')).toEqual([200, { set: true }])
    await expectState(null)
    expect(await post('other=1', 'd')).toEqual([204, undefined])
    expect((await ann.http.post('/presence/room:8?nx', 'e')).status).toBe(409)
  })

  test('rejects a bad ttlMs or nx', async () => {
    const { ann } = await bed()
    const range = 'ttlMs must be an integer from 1 to 86400000 (milliseconds)'
    for (const [query, message] of [
      ...['', '0', '-1', '1.5', '1e3', '86400001'].map((ms) => [`ttlMs=${ms}`, range]),
      ['ttlMs=1&ttlMs=2', 'ttlMs may occur only once'],
      ['nx=false', 'nx takes no value'],
    ]) {
      const { status, json } = await ann.http.post(`/presence/room:7?${query}`, 'x')
      expect([query, status, json]).toEqual([
        query,
        400,
        { error: { code: 'BADREQUEST', message } },
      ])
    }
  })

  test('shares the login and the rate of publishing', async () => {
    const directives = { ...RULES, 'http-publish-rate-per-user': '2' }
    const server = await open.server({ directives, clock: new FakeClock(Date.now()) })
    const { http } = await userOf(server.httpPort, 'ann')
    expect((await http.post('/presence/room:7', 'x')).status).toBe(409)
    await http.post(
      '/publish',
      JSON.stringify(Array.from({ length: 4 }, () => ({ channel: 'news', payload: 'x' }))),
    )
    expect((await http.post('/presence/room:7', 'x')).status).toBe(429)
    expect(server.core.clients.size).toBe(1)
  })

  test('answers the preflight of an allowed origin', async () => {
    const origin = 'https://app.test'
    const { ann } = await bed({ 'ws-allowed-origins': origin })
    const answer = await ann.http.send('/presence/room:7', {
      method: 'OPTIONS',
      headers: { origin },
    })
    expect(answer.headers).toMatchObject({
      'access-control-allow-origin': origin,
      'access-control-allow-methods': 'POST',
    })
  })

  test('exists only with a rule, at http-presence-path', async () => {
    const pathsOf = async (directives: Directives): Promise<string[]> => {
      const { url } = await open.server({ directives })
      const { paths } = (await (await fetch(`${url}/openapi.json`)).json()) as { paths: object }
      return Object.keys(paths).filter((path) => !/^\/(events|publish)/.test(path))
    }
    expect(await pathsOf({})).toEqual([])
    expect(await pathsOf({ presence: '*', 'http-presence-path': '' })).toEqual([])
    expect(await pathsOf({ presence: '*', 'http-presence-path': '/me' })).toEqual(['/me/{channel}'])
  })

  test.each([
    [false, 204],
    [true, 200],
  ])("yields to a host application's route (it has one: %s)", async (hasOwn, status) => {
    const { server, ann } = await bed()
    await ann.stream('channel=room:7')
    const { core, keepAlive } = server.gateway
    const app = fastify()
    open.onEnd(() => app.close())
    await app.register(respcastPlugin, { core, keepAlive, starter: { isDirect: true } })
    if (hasOwn) app.post('/presence/:id', () => 'own')
    const answer = await app.inject({
      method: 'POST',
      url: '/presence/room:7',
      headers: ann.headers,
      payload: {},
    })
    expect(answer.statusCode).toBe(status)
  })
})
