import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { OPERATION_NAMES } from '../../../shared/operations/table.ts'
import { apiClient, basic } from '../../support/wire/api-client.ts'
import { ask } from '../../support/wire/ask.ts'
import { openUpgrade } from '../../support/wire/raw-upgrade.ts'
import { connectWebSocket } from '../../support/wire/resp-client.ts'
import type { GuardBed } from './bed.ts'

const PASSWORD = 'the-admin-password'
const HTTPS = { 'x-forwarded-proto': 'https' }
const ROUTES = [
  ['GET', '/admin/metrics'],
  ...[...OPERATION_NAMES, 'doctor'].map((name) => ['POST', `/admin/api/${name}`]),
]

/** Every route under `/admin` on the public listener. */
export function testExposedAdmin(bed: GuardBed): void {
  beforeAll(async () => {
    for (const name of ['root', 'backend'])
      await ask(bed.admin, 'ACL', 'SETUSER', name, 'on', `>${PASSWORD}`, '&*', '+@all')
  })

  const socket = async (options = {}) => {
    const raw = await connectWebSocket(`ws://127.0.0.1:${bed.server.httpPort}/admin/ws`, {
      headers: HTTPS,
      ...options,
    })
    onTestFinished(() => raw.destroy())
    return raw
  }

  test.each(ROUTES)(
    '%s %s admits only a listed user, over HTTPS, and no other page',
    async (method, path) => {
      bed.set('ws-allowed-origins', 'https://app.example')
      bed.set('ws-password-auth', 'yes')
      const { token } = await bed.user()
      const { http } = apiClient(bed.server.httpPort)
      const status = async (headers) =>
        (await http.send(path, { method, headers: { ...HTTPS, ...headers } })).status
      const [root, backend, bearer] = [
        basic('root', PASSWORD),
        basic('backend', PASSWORD),
        { authorization: `Bearer ${token}` },
      ]
      for (const headers of [{}, basic('root', 'wrong'), basic('default', ''), basic('jwt', token)])
        expect(await status(headers)).toBe(401)
      // On a connection that is logged in for another route.
      for (const [route, headers] of [
        ['/api/audit', backend],
        ['/publish/barrier', backend],
        ['/publish/barrier', bearer],
      ]) {
        expect((await http.post(route, '', headers)).status).toBe(200)
        expect(await status(headers)).toBe(401)
      }
      for (const headers of [
        { origin: 'https://app.example' },
        { 'x-forwarded-proto': 'http' },
        { 'x-forwarded-proto': 'https, http' },
      ])
        expect(await status({ ...root, ...headers })).toBe(403)
      // Without their arguments, most operations answer 400.
      expect([200, 400]).toContain(await status(root))
      expect((await http.post('/api/audit', '', root)).status).toBe(401)
    },
  )

  test('its WebSocket admits only a listed user', async () => {
    const { token } = await bed.user()
    expect(await (await socket({ token })).closed).toMatchObject({ code: 4401 })
    const raw = await socket()
    expect(await ask(raw, 'INFO')).toMatch(/^-NOAUTH/)
    expect(await ask(raw, 'AUTH', 'backend', PASSWORD)).toMatch(/^-WRONGPASS/)
    expect(await ask(raw, 'AUTH', 'root', PASSWORD)).toBe('OK')
    expect(await ask(raw, 'AUTH', 'jwt', token)).toMatch(/^-WRONGPASS/)
    expect(bed.log + bed.spans).not.toContain(PASSWORD)
  })

  test.each([{}, { ...HTTPS, origin: 'https://app.example' }])(
    'its WebSocket rejects an upgrade with %j',
    async (headers) => {
      bed.set('ws-allowed-origins', 'https://app.example')
      expect(await openUpgrade(bed.server.httpPort, { path: '/admin/ws', headers })).toMatchObject({
        status: 403,
      })
    },
  )

  test('a flood from one address has the public limits, and does not evict an administrator', async () => {
    bed.set('ws-max-unauthenticated-per-ip', '2')
    const admin = await socket()
    for (let count = 0; count < 20; count++)
      await socket({ headers: { ...HTTPS, 'x-forwarded-for': '192.0.2.1' } })
    expect(bed.server.core.clients.unauthenticated.from('192.0.2.1').size).toBe(2)
    expect(await ask(admin, 'AUTH', 'root', PASSWORD)).toBe('OK')
  })
}
