/** A crowd behind one proxy or NAT, under the public defaults. */
import { expect, test } from 'vitest'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { freePort } from '../../../support/network/free-port.ts'
import type { TestGateway } from '../../../support/server.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

const GUEST = { claims: { respcast_status: { guest: 'secret' } } }

/** A trusted proxy turns the public limits on. This one is not in the way of the clients. */
async function start(directives = {}, clock?: FakeClock) {
  const own = { 'trusted-proxies': '192.0.2.1', 'http-port': `${await freePort()}` }
  return open.server({ clock, directives: { ...own, 'auth-timeout': '60', ...directives } })
}

const tokensOf = (server: TestGateway, length: number, more = {}) =>
  Promise.all(Array.from({ length }, (_, at) => server.mint(`${at}`, { channels: ['a'] }, more)))

async function stream({ url }: TestGateway, token: string): Promise<Response> {
  const headers = { authorization: `Bearer ${token}` }
  const response = await fetch(`${url}/events?channel=a`, { headers })
  open.onEnd(() => (response.bodyUsed ? undefined : response.body?.cancel()))
  return response
}

const WAYS = {
  'a token in the upgrade': (server: TestGateway, tokens: string[]) =>
    Promise.all(tokens.map((token) => open.webSocket(server, { token }))),
  'AUTH after the last upgrade': async (server: TestGateway, tokens: string[]) => {
    const sockets = await Promise.all(tokens.map(() => open.webSocket(server)))
    for (const [at, token] of tokens.entries()) sockets[at]!.command('AUTH', 'jwt', token)
  },
  'event streams': (server: TestGateway, tokens: string[]) =>
    Promise.all(tokens.map((token) => stream(server, token))),
}

const sessionsOf = ({ core }: TestGateway) =>
  [...core.clients.all()].filter(({ authenticated }) => authenticated).length

test.each(Object.entries(WAYS))('300 signed-in users connect at once with %s', async (_, way) => {
  const server = await start()
  await way(server, await tokensOf(server, 300))
  await expect.poll(() => sessionsOf(server)).toBe(300)
})

test('an address has 256 guests, and a signed-in user beside them', async () => {
  const server = await start()
  const [late = '', ...tokens] = await tokensOf(server, 257, GUEST)
  await WAYS['event streams'](server, tokens.slice(0, 6))
  await WAYS['a token in the upgrade'](server, tokens.slice(6))
  await expect.poll(() => sessionsOf(server)).toBe(256)

  const rejected = await stream(server, late)
  expect([rejected.status, rejected.headers.get('retry-after')]).toEqual([429, '5'])
  expect(await rejected.json()).toMatchObject({ error: { code: 'TOOFAST' } })
  expect(await (await open.webSocket(server, { token: late })).closed).toMatchObject({ code: 4429 })

  const user = await open.session(server, 'ann', { channels: ['a'] })
  await user.assertReply(['AUTH', 'jwt', late], '-ERR too many guests from this address\r\n')
  expect(sessionsOf(server)).toBe(257)
  expect(server.core.counters.rejections.get('address')).toBe(3)
})

test.each([
  ['signed-in users', {}, {}, [200]],
  ['guests', GUEST, {}, [200, 429]],
  ['signed-in users, if it is set', {}, { 'http-publish-rate-per-ip': '200' }, [200, 429]],
])('http-publish-rate-per-ip, for the requests of %s', async (_, more, directives, statuses) => {
  const server = await start(directives, new FakeClock())
  const seen = new Set<number>()
  for (const token of await tokensOf(server, 10, more)) {
    for (let count = 0; count < 42; count++) {
      const init = { method: 'POST', headers: { authorization: `Bearer ${token}` }, body: 'x' }
      const response = await fetch(`${server.url}/publish/a`, init)
      await response.text()
      seen.add(response.status)
    }
  }
  expect([...seen]).toEqual(statuses)
})
