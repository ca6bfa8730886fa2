/** @module-tag posix */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { launchChromium } from '../../browser/chromium.ts'
import { inPage, openWindow } from '../../browser/client-page.ts'
import { ADMIN } from '../../compatibility/support/server.ts'
import { outcomeOf } from '../../compatibility/support/state.ts'
import { askNode, textOf } from '../../support/topologies/ask-node.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { installBuilds } from './builds.ts'
import { backendOf, PATIENCE, startFleet } from './fleet.ts'

const ROOM = 'room:1'

const removals = []
let builds
beforeAll(async () => {
  builds = await installBuilds((remove) => removals.push(remove))
}, 900_000)
afterAll(() => removals.forEach((remove) => remove()))

/** A browser window of one user. `site.backend` answers its token requests. */
async function windowOf(browser, site, user) {
  const context = await openWindow(browser)
  await context.route('**/token', async (route) => {
    const request = route.request()
    const [headers, body] = [await request.allHeaders(), request.postData()]
    const handler = site.backend.tokenRoute({ user: () => user })
    const response = await handler(new Request(request.url(), { method: 'POST', headers, body }))
    const { status } = response
    await route.fulfill({
      status,
      headers: Object.fromEntries(response.headers),
      body: await response.text(),
    })
  })
  return context
}

/** Opens a page in the room, with the client that its gateway serves at this moment. */
async function openPage(window, { server }, options = {}) {
  const page = await window.newPage()
  await page.goto(`http://127.0.0.1:${server.httpPort}/client/client.js`)
  await page.evaluate(`import('/client/client.js').then(({ connect }) => {
    globalThis.seen = []
    addEventListener('error', ({ message }) => seen.push(message))
    addEventListener('unhandledrejection', ({ reason }) => seen.push(String(reason)))
    globalThis.client = connect('/ws', {
      authorize: '/token', reconnect: { baseMs: 50, maxMs: 500 }, ...${JSON.stringify(options)},
    })
    globalThis.room = client.subscribe('${ROOM}', ({ data }) => seen.push(data), {
      from: { last: 100000 }, on: { gap: () => seen.push('gap') },
    })
    globalThis.presence = client.presence('${ROOM}')
  })`)
  await inPage(page, 'room.status').toBe('live')
  return page
}

/** Publishes numbers through `site.backend` until it is stopped. @returns Stops it, and returns the numbers. */
function keepPublishing(site) {
  const numbers = []
  const stop = new AbortController()
  onTestFinished(() => stop.abort())
  const loop = async () => {
    while (!stop.signal.aborted) {
      await site.backend.publish(ROOM, numbers.length)
      numbers.push(numbers.length)
      await sleep(25)
    }
    return numbers
  }
  const done = loop()
  done.catch(() => {})
  return () => {
    stop.abort()
    return done
  }
}

/** Erases a channel while the other gateway has its messages in the cache, and hears of the erasure late. */
async function expectErasure(from, to, command) {
  const channel = `room:${command}-at-${from.name}`
  const follow = async () => {
    const follower = await LineConnection.open(to.server.port)
    await follower.ask('HELLO', '3', 'AUTH', ...ADMIN)
    await follower.follow(channel, '0')
    return follower
  }
  const follower = await follow()
  await from.server.run('PUBLISH', channel, 'secret')
  await expect.poll(() => follower.events, PATIENCE).toEqual(['secret'])
  const [[position]] = await to.server.run('XRANGE', channel, '-', '+')

  to.link.hold('down')
  const released = sleep(1500).then(() => to.link.release())
  const args = command === 'XTRIM' ? ['MAXLEN', '0'] : [position]
  expect(await from.server.run(command, channel, ...args)).toBe(1)
  // Unlike XRANGE, a replay is served from the cache without a round trip to the upstream.
  expect((await follow()).events, `after ${command} at ${from.name}`).toEqual([])
  await released
}

test('pages of the previous release stay open and right through an upgrade, and a rollback', async () => {
  const { previous, current } = builds
  const { gateways, restart } = await startFleet(previous)
  const [a, b] = gateways
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const removed = new Set()
  const site = { backend: backendOf(previous, gateways, removed) }
  const open = async (user, ...rest) => openPage(await windowOf(browser, site, user), ...rest)

  const shared = await windowOf(browser, site, 'ann')
  const pages = [
    await openPage(shared, a, { share: 'tabs' }),
    await open('bob', a, { transports: ['sse'] }),
    await open('cy', b),
    await open('dee', b, { transports: ['sse'] }),
  ]
  const stopPublishing = keepPublishing(site)

  // The first gateway is upgraded. Each version acts on pages of the other.
  await restart(a, current)
  const banned = []
  for (const [from, to] of [
    [a, b],
    [b, a],
  ]) {
    const backend = backendOf(previous, [from])
    const [user, member] = [`banned-at-${from.name}`, `removed-at-${from.name}`]
    const [userPage, memberPage] = [await open(user, to), await open(member, to)]
    await backend.ban(user)
    banned.push(user)
    removed.add(member)
    await backend.recheck(member)
    await backend.recheck('cy')
    await inPage(userPage, 'client.state.status').toBe('denied')
    await inPage(memberPage, 'room.status').toBe('denied')
    for (const page of [userPage, memberPage]) await page.close()

    for (const command of ['XTRIM', 'XDEL']) await expectErasure(from, to, command)
    await from.server.run('ACL', 'SETUSER', 'role:member', `&from-${from.name}`)
    expect(await to.server.run('ACL', 'LIST')).toEqual(await from.server.run('ACL', 'LIST'))
  }

  // The other gateway follows, then the backend, then pages.
  await restart(b, current)
  site.backend = backendOf(current, gateways, removed)
  const reloaded = await openPage(shared, a, { share: 'tabs' })
  // A page that is interrupted before it has a position cannot resume, and reports a gap.
  await reloaded.evaluate('room.caughtUp')
  for (const user of ['ann', 'bob', 'cy', 'dee']) await site.backend.recheck(user)
  // The publisher goes on, so these messages come after the recheck.
  await inPage(reloaded, 'seen.length').toBeGreaterThan(
    (await reloaded.evaluate('seen.length')) + 40,
  )
  await inPage(reloaded, 'seen.filter((data, at) => data !== at)').toEqual([])
  await reloaded.close()

  site.backend = backendOf(previous, gateways, removed)
  for (const gateway of gateways) await restart(gateway, previous)
  await restart(b, current)

  const numbers = await stopPublishing()
  expect(numbers.length).toBeGreaterThan(0)
  for (const page of pages) {
    await inPage(page, 'seen').toEqual(numbers)
    await inPage(page, 'room.status').toBe('live')
    const members = '[...presence.members.values()].map(({ subject }) => subject).sort()'
    await inPage(page, members).toEqual(['ann', 'bob', 'cy', 'dee'])
  }
  for (const { server } of gateways) {
    for (const sub of banned)
      expect(await outcomeOf(server, { claims: { sub } })).toBe('-WRONGPASS token revoked')
  }
}, 900_000)

test('an upgrade keeps every ban, and a history that fills half of the upstream', async () => {
  const { previous, current } = builds
  const { gateways, restart, upstream } = await startFleet(previous)
  const rooms = Array.from({ length: 20 }, (_, at) => `room:${at}`)
  const lengths = ({ server }) =>
    Promise.all(rooms.map(async (room) => (await server.run('XRANGE', room, '-', '+')).length))
  const backend = backendOf(previous, gateways)
  await backend.ban('mallory')
  for (let round = 0; round < 15; round++)
    await Promise.all(rooms.map((room) => backend.publish(room, 'm'.repeat(40_000))))
  const all = rooms.map(() => 15)
  await expect.poll(() => lengths(gateways[0]), PATIENCE).toEqual(all)
  const [, used] = /used_memory:(\d+)/.exec(textOf(await askNode(upstream, 'INFO', 'memory')))
  await askNode(upstream, 'CONFIG', 'SET', 'maxmemory', `${2 * used}`)

  for (const gateway of gateways) await restart(gateway, current)
  const state = async (name) =>
    Number(textOf(await askNode(upstream, 'HGET', '{respcast:default:data}:history', name)))
  // Each sweep of a recorder applies its limit, and moves this time.
  for (let sweeps = 0; sweeps < 4; sweeps++) {
    const beat = await state('beat')
    await expect.poll(() => state('beat'), PATIENCE).toBeGreaterThan(beat)
  }
  for (const gateway of gateways) {
    expect(await lengths(gateway)).toEqual(all)
    const outcome = await outcomeOf(gateway.server, { claims: { sub: 'mallory' } })
    expect(outcome).toBe('-WRONGPASS token revoked')
  }
})
