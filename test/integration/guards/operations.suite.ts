import { beforeAll, describe, expect, test } from 'vitest'
import { OPERATION_NAMES, operationOf } from '../../../shared/operations/table.ts'
import { apiClient, basic } from '../../support/wire/api-client.ts'
import { ask } from '../../support/wire/ask.ts'
import type { GuardBed } from './bed.ts'

const PASSWORD = 'the-api-password'
const BACKEND = basic('backend', PASSWORD)

const inputFor = (name, channel: string) =>
  JSON.stringify(operationOf(name).example).replaceAll(/room:[7*]/g, channel)

const usesChannel = (name) =>
  operationOf(name).commands.some((command) =>
    /^(publish|xrange|xrevrange|xread|xdel|presence)/.test(command),
  )

/** Every operation, on both listeners. */
export function testOperations(bed: GuardBed): void {
  const setUser = async (name: string, ...rules: string[]) =>
    expect(
      await ask(bed.admin, 'ACL', 'SETUSER', name, 'reset', 'on', `>${PASSWORD}`, ...rules),
    ).toBe('OK')
  /** Includes rejected commands. */
  const dispatched = () =>
    [...bed.server.core.table.all()].reduce((sum, each) => sum + each.calls + each.rejectedCalls, 0)

  beforeAll(async () => {
    for (const name of ['backend', 'operator']) await setUser(name, '&*', '+@all')
    await setUser('open', 'nopass', '&*', '+@all')
  })

  describe.each(OPERATION_NAMES)('%s', (name) => {
    const { commands } = operationOf(name)

    test.each(['httpPort', 'adminPort'] as const)(
      'no token, cookie or page reaches it at %s',
      async (listener) => {
        const port = bed.server[listener]
        const own = `http://127.0.0.1:${port}`
        bed.set('ws-allowed-origins', `${own} https://app.example`)
        bed.set('ws-token-cookie', 'session')
        bed.set('ws-token-query', 'yes')
        const { token, name: user } = await bed.user()
        const cookie = `session=${token}`
        const post = apiClient(port)
        const input = inputFor(name, bed.newName())
        const before = dispatched()
        const attempts = [
          [401, {}],
          [401, { authorization: `Bearer ${token}` }],
          [401, { 'sec-websocket-protocol': `bearer.${token}` }],
          [401, basic('jwt', token)],
          [401, basic(user, token)],
          [401, basic('default', token)],
          [401, basic('open', '')],
          [401, { cookie }],
          [401, { cookie, ...basic('backend', 'wrong') }],
          [403, { cookie, origin: own }],
          [403, { cookie, 'sec-fetch-site': 'same-origin' }],
          [403, { ...BACKEND, origin: own }],
          [403, { ...BACKEND, origin: 'https://app.example' }],
          [403, { ...BACKEND, origin: 'null' }],
          [403, { ...BACKEND, 'sec-fetch-site': 'same-origin' }],
        ] as const
        for (const [status, headers] of attempts) {
          const answer = await post(name, input, headers)
          expect(answer, JSON.stringify(headers)).toMatchObject({
            status,
            json: { error: { retry: false } },
          })
          expect(JSON.stringify(answer.headers)).not.toMatch(/access-control|Basic/)
        }
        expect((await post(`${name}?token=${token}`, input)).status).toBe(401)
        for (const method of ['GET', 'OPTIONS']) {
          const headers = { ...BACKEND, origin: own, 'access-control-request-method': 'POST' }
          expect((await post.http.send(`/api/${name}`, { method, headers })).status).toBe(404)
        }
        expect(dispatched()).toBe(before)
      },
    )

    test('a login for another route does not carry over to it', async () => {
      bed.set('ws-password-auth', 'yes')
      const { token } = await bed.user()
      for (const headers of [
        { authorization: `Bearer ${token}` },
        basic('jwt', token),
        basic('operator', PASSWORD),
      ]) {
        const post = apiClient(bed.server.httpPort, headers)
        const { status, localPort } = await post.http.post('/publish/barrier', '')
        expect(status).toBe(200)
        expect(await post(name, inputFor(name, bed.newName()))).toMatchObject({
          status: 401,
          localPort,
        })
      }
    })

    test('needs the commands that it declares, and follows changes of the user on an open connection', async () => {
      const channel = bed.newName()
      await bed.publish(channel, 'kept')
      const post = apiClient(bed.server.httpPort, basic('limited', PASSWORD))
      const code = async () => (await post(name, inputFor(name, channel))).json.error?.code
      await setUser('limited', '&*', ...commands.map((command) => `+${command}`))
      // The id of the example does not exist.
      if (name === 'undo') expect((await post(name, { id: 999_999 })).status).toBe(400)
      else expect(await code()).toBeUndefined()
      await setUser('limited', '&*')
      expect(await code()).toBe('NOPERM')
      await setUser('limited', 'off', '&*', '+@all')
      expect(await code()).toBe('WRONGPASS')
    })
  })

  test.each(OPERATION_NAMES.filter(usesChannel))(
    '%s needs permission for the channel',
    async (name) => {
      const channel = bed.newName()
      await bed.publish(channel, 'kept')
      await setUser('limited', '&other', '+@all')
      const post = apiClient(bed.server.httpPort, basic('limited', PASSWORD))
      expect((await post(name, inputFor(name, channel))).json.error.code).toBe('NOPERM')
    },
  )

  test('a login for an operation does not open the other routes to passwords', async () => {
    const post = apiClient(bed.server.httpPort, BACKEND)
    const { status, localPort } = await post('audit')
    expect(status).toBe(200)
    expect(await post.http.post('/publish/barrier', '')).toMatchObject({ status: 401, localPort })
  })

  test('outside http-api-users, a correct password looks like a wrong one', async () => {
    const answer = (port: number, password: string) =>
      apiClient(port, basic('operator', password))('audit')
    const { httpPort, adminPort } = bed.server
    expect((await answer(httpPort, PASSWORD)).text).toBe((await answer(httpPort, 'wrong')).text)
    expect((await answer(adminPort, PASSWORD)).status).toBe(200)
  })

  test("reserved names and the body limit apply, and the browsers' rates do not", async () => {
    for (const rate of ['http-publish-rate-per-ip', 'http-publish-rate-per-user'])
      bed.set(rate, '1')
    const post = apiClient(bed.server.httpPort, BACKEND)
    const status = async (channel: string, payload = '') =>
      (await post('publish', { channel, payload })).status
    for (let i = 0; i < 10; i++) expect(await status('barrier')).toBe(200)
    expect(await status('__respcast__:occupied:a')).toBe(400)
    expect(await status('barrier', 'x'.repeat(65_536))).toBe(413)
  })

  test('no password or token is logged or traced', async () => {
    bed.set('slowlog-log-slower-than', '0')
    const { token } = await bed.user()
    const { json } = await apiClient(bed.server.httpPort, BACKEND)('explain', {
      token,
      channel: 'a',
    })
    expect(json.allowed).toBe(true)
    const seen = bed.log + bed.spans + JSON.stringify(await ask(bed.admin, 'SLOWLOG', 'GET'))
    for (const secret of [PASSWORD, BACKEND.authorization.slice(6), token.slice(0, 100)])
      expect(seen).not.toContain(secret)
  })
}
