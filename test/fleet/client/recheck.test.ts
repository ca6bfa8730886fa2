/** The backend calls one gateway, and the page is on another. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { escapeGlob } from '../../../shared/base/glob.ts'
import { settled, startApiServer, startRooms } from '../../support/application/rooms-application.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

let upstream, server, pageServer

beforeAll(async () => {
  upstream = await startStandalone()
  server = await startApiServer({ upstream: upstream.url })
  pageServer = await startApiServer({ upstream: upstream.url })
})
afterAll(async () => {
  for (const each of [pageServer, server, upstream]) await each?.stop()
})

test('recheckChannel takes a channel from a page on another gateway', async () => {
  const { expectRemoval, calls } = await startRooms({ server, pageServer })
  expect(await expectRemoval(calls.recheckChannel)).toEqual({ sessions: 1 })
})

test.each([
  ['recheck', ({ user }) => [user]],
  ['recheckChannel', ({ channel }) => [channel('lost')]],
  ['removeMember', ({ channel, user }) => [channel('lost'), user]],
])(
  '%s from a clock that is 3 s behind covers a session on another gateway',
  async (name, targetOf) => {
    const beforeMs = Date.now() - 3_000
    const app = await startRooms({ server, pageServer })
    const result = await app.expectRemoval(() =>
      app.backend[name](...targetOf(app), { beforeMs, live: true }),
    )
    expect(result).toMatchObject({ sessions: 1, warning: expect.stringContaining('clock') })
  },
)

test('removeMember takes a name with * literally if a token on another gateway grants it', async () => {
  const { backend, channel, connect, subscribe, user } = await startRooms({ server, pageServer })
  const grants = { channels: [escapeGlob(channel('a*')), channel('algebra')] }
  const page = connect({ token: await backend.token(user, grants), codec: 'json' })
  const algebra = subscribe('algebra', page)
  await algebra.expectStatus('live')
  await expect(backend.raw.removeMember(channel('al*'), user)).rejects.toMatchObject({
    argument: 'channel',
  })
  expect(await backend.removeMember(channel('al*'), user)).toMatchObject({ sessions: 0 })
  await page.publish(channel('a*'), 'allowed')
  await backend.removeMember(channel('a*'), user)
  await expect(page.subscribe(channel('a*')).ready).rejects.toMatchObject({ causeCode: 'NOPERM' })
  await algebra.expectDelivery()
  expect(algebra.statuses).toEqual(['live'])
})

test('an early recheck or recheckChannel settles on other gateways, also after a restart', async () => {
  const restarted = await startApiServer({ upstream: upstream.url })
  onTestFinished(() => restarted.stop())

  async function removeLate(gateway, name) {
    const app = await startRooms({ server, pageServer: gateway })
    let token
    const rooms = await app.removeLate(app.calls[name], async () => {
      const body = JSON.stringify({ channels: [app.channel('lost')] })
      token = await (
        await fetch(app.authorize, { method: 'POST', headers: { user: app.user }, body })
      ).text()
    })
    expect(rooms.lost.denials).toEqual([])
    return { ...app, ...rooms, token }
  }
  const removals = await Promise.all(
    [pageServer, restarted].flatMap((gateway) =>
      ['recheck', 'recheckChannel'].map((name) => removeLate(gateway, name)),
    ),
  )
  await restarted.kill('SIGTERM')
  await restarted.start()

  await Promise.all(
    removals.map(async ({ connect, token, kept, lost }) => {
      // A page asks again after any outage. A fixed token shows that the gateway demands it.
      let isAsked = false
      connect({ token }).on('expiring', () => (isAsked = true))
      await settled(() => [isAsked, lost.subscription.status]).toEqual([true, 'denied'])
      await kept.expectDelivery()
      expect(kept.denials).toEqual([])
    }),
  )
})
