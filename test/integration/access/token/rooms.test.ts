import { expect, test } from 'vitest'
import { tokenMinter } from '../../../support/token/minter.ts'
import { ask } from '../../../support/wire/ask.ts'
import { connectBrowser } from '../../../support/client/browser-client.ts'
import { DEFAULT_USER, eventually, opener } from '../../../support/wire/opened.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../../../support/server.ts'

const open = opener()

const ROOMS = Array.from({ length: 40 }, (_, id) => `room:${id}`)
const BACKEND = ['backend', 'on', '>secret', '&room:*', '+publish', '+token|revoke|channel']
const PATIENCE = { timeout: 15_000 }

const minter = tokenMinter({ issuer: TEST_ISSUER, audience: TEST_AUDIENCE, secret: TEST_SECRET })

test.each(['close', 'unsubscribe'])(
  'a page joins forty rooms, is removed from one and invited again, with ws-revocation %s',
  async (mode) => {
    const [server, backend] = await open.withTcp({
      directives: { user: [DEFAULT_USER, BACKEND], history: 'room:*', 'ws-revocation': mode },
    })
    await ask(backend, 'AUTH', 'backend', 'secret')
    const memberships = new Set(ROOMS)
    const requests: { reason: string; channels: readonly string[]; token: string }[] = []
    const client = connectBrowser(server.wsUrl, {
      codec: 'bytes',
      authorize: async ({ reason, channels }) => {
        const issuedAtMs = Date.now()
        const granted = channels.filter((room) => memberships.has(room))
        const token = await minter.mint({ sub: '42', channels: granted, issuedAtMs })
        requests.push({ reason, channels, token })
        return token
      },
    })
    open.onEnd(() => client.close())
    await client.connect()
    requests.length = 0

    const seen: string[] = []
    const join = (room: string) => client.subscribe(room, (each) => void seen.push(each.text()))
    const ninth = join('room:9')
    const others = ROOMS.filter((room) => room !== 'room:9').map(join)
    await Promise.all([ninth, ...others].map(({ ready }) => ready))
    expect(requests.map(({ reason, channels }) => [reason, channels.toSorted()])).toEqual([
      ['denied', ROOMS.toSorted()],
    ])
    const olderToken = requests[0]?.token ?? ''

    memberships.delete('room:9')
    const cutoffMs = Date.now()
    const remove = `TOKEN REVOKE CHANNEL room:9 FOR SUB 42 BEFORE ${cutoffMs}`
    expect(await ask(backend, ...remove.split(' '))).toBe(1)
    expect(await ask(backend, 'TOKEN', 'REVOKE', 'ALL')).toMatch(/^-NOPERM/)
    await ask(backend, 'PUBLISH', 'room:9', 'while removed')
    await ask(backend, 'PUBLISH', 'room:8', 'another room')
    await expect.poll(() => ninth.status, PATIENCE).toBe('denied')
    await expect.poll(() => seen, PATIENCE).toEqual(['another room'])

    memberships.add('room:9')
    await eventually('the millisecond after the cutoff', () => Date.now() > cutoffMs)
    await client.refreshToken()
    await expect.poll(() => ninth.status, PATIENCE).toBe('live')
    await ask(backend, 'PUBLISH', 'room:9', 'welcome back')
    await expect.poll(() => seen.at(-1), PATIENCE).toBe('welcome back')
    expect(others.filter(({ status }) => status !== 'live')).toEqual([])

    const stale = await open.tcp(server)
    expect(await ask(stale, 'AUTH', 'jwt', olderToken)).toBe('OK')
    expect(await ask(stale, 'XRANGE', 'room:8', '-', '+')).toHaveLength(1)
    expect(await ask(stale, 'XRANGE', 'room:9', '-', '+')).toMatch(/^-NOPERM/)
  },
)
