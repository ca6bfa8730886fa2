import { expect, test } from 'vitest'
import { basic } from '../../../../support/wire/api-client.ts'
import { opener } from '../../../../support/wire/opened.ts'

const open = opener()

async function readyz(port) {
  const response = await fetch(`http://127.0.0.1:${port}/readyz`)
  return [response.status, await response.json()]
}

test.each([
  ['turned off', (users) => users.setUser('browsers', ['off'])],
  ['reset', (users) => users.setUser('browsers', ['reset'])],
  ['deleted', (users) => users.deleteUsers(['browsers'])],
])('a server stays ready when its ceiling is %s', async (_how, close) => {
  const server = await open.server({
    directives: { 'jwt-ceiling': 'browsers', user: [['browsers', 'on']] },
  })
  close(server.core.users)
  for (const port of [server.httpPort, server.adminPort])
    expect(await readyz(port)).toMatchObject([200, { status: 'ready' }])
})

test('a route that a directive has put at /readyz stays', async () => {
  const server = await open.server({ directives: { 'http-events-path': '/readyz' } })
  expect((await fetch(`${server.url}/readyz?channel=a`)).status).toBe(401)
})

test('/admin is off by default', async () => {
  const server = await open.server({ directives: { 'trusted-proxy-hops': '1' } })
  for (const path of ['/admin/', '/admin/metrics', '/admin/ws', '/metrics'])
    expect(
      (await fetch(server.url + path, { headers: { 'x-forwarded-proto': 'https' } })).status,
    ).toBe(404)
})

test('/admin does not take the word of an untrusted proxy for HTTPS', async () => {
  const server = await open.server({ directives: { 'http-admin-users': 'admin' } })
  expect(
    (await fetch(`${server.url}/admin/`, { headers: { 'x-forwarded-proto': 'https' } })).status,
  ).toBe(403)
})

test('the backend API accepts a base URL that ends in a slash', async () => {
  const server = await open.server({
    directives: { 'http-api': 'yes', user: [['backend', 'on', '>pw', '+@all']] },
  })
  for (const port of [server.httpPort, server.adminPort]) {
    const response = await fetch(`http://127.0.0.1:${port}//api/revocations`, {
      method: 'POST',
      headers: basic('backend', 'pw'),
    })
    expect(await response.json()).toEqual({ revocations: [] })
  }
})
