import { describe, expect, test } from 'vitest'
import { systemClock } from '../../../../server/foundation/base/clock.ts'
import { apiClient, basic } from '../../../support/wire/api-client.ts'
import { backendAt } from '../../../support/application/backend-library.ts'
import { opener } from '../../../support/wire/opened.ts'
import { connectWebSocket } from '../../../support/wire/resp-client.ts'

const open = opener()
const LONG = 'a'.repeat(32)

/** Its buckets hold two tokens and one in advance, and never refill. */
async function start(directives, headers = {}) {
  const server = await open.server({
    clock: Object.create(systemClock, { monotonicMs: { value: () => 1 } }),
    directives: {
      user: [['backend', 'on', '>short', `>${LONG}`, `>${LONG}2`, '&*', '+@all']],
      'http-api': 'yes',
      'http-connection-rate-per-ip': '1',
      'auth-failure-delay': '0',
      ...directives,
    },
  })
  /** Each on a new connection. */
  async function calls(length, password) {
    const statuses = []
    while (statuses.length < length) {
      const post = apiClient(server.httpPort, {
        ...basic('backend', password),
        ...headers,
        connection: 'close',
      })
      statuses.push((await post('publish', { channel: 'a', payload: 'x' })).status)
    }
    return statuses
  }
  return { ...server, calls }
}

const FORWARDED = { 'x-forwarded-for': '192.0.2.1' }

describe.each([
  ['directly', {}, {}],
  ['behind a listed proxy', { 'trusted-proxies': '127.0.0.1' }, FORWARDED],
  ['behind a counted proxy', { 'trusted-proxy-hops': '1' }, FORWARDED],
])('%s', (_, directives, headers) => {
  test('the connection rate limits pages at the address of a backend, but not the backend', async () => {
    const { calls, httpPort } = await start(directives, headers)
    expect(await calls(10, 'short')).toEqual(Array(10).fill(200))
    const page = () =>
      apiClient(httpPort, { ...headers, authorization: 'Bearer a.b.c' }).http.post(
        '/publish/a',
        'x',
      )
    for (let at = 0; at < 3; at++) await page()
    expect((await page()).status).toBe(429)
    expect(await calls(10, 'short')).toEqual(Array(10).fill(200))
  })

  test('wrong passwords are throttled, and a right guess does not show', async () => {
    const { calls } = await start(directives, headers)
    for (const password of ['short', LONG]) expect(await calls(1, password)).toEqual([200])
    expect(await calls(5, 'wrong')).toEqual([401, 401, 401, 429, 429])
    for (const guess of ['short', `${LONG}2`]) expect(await calls(1, guess)).toEqual([429])
    expect(await calls(10, LONG)).toEqual(Array(10).fill(200))
    expect(await calls(1, 'wrong')).toEqual([429])
  })
})

test('a backend can ban while pages hold all their slots', async () => {
  const { url, wsUrl } = await start({ maxclients: '4', 'http-connection-rate-per-ip': '0' })
  const backend = backendAt(url, { password: LONG, timeoutMs: 10_000 })
  const token = await backend.token('42')
  for (let at = 0; at < 3; at++) {
    const page = await connectWebSocket(wsUrl, { token })
    open.onEnd(() => page.destroy())
    await page.takeAccepted('jwt:42')
  }
  await expect(connectWebSocket(wsUrl, { token })).rejects.toThrow('503')
  expect(await backend.ban('42')).toMatchObject({ sessions: 3 })
})
