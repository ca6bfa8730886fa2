import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { defineChannels } from '../../server/backend/index.ts'
import { listening } from '../support/application/backend-library.ts'
import { startApplication } from '../support/application/declared.ts'
import { ROOT } from '../support/process.ts'
import { variants } from '../support/variants.ts'
import { describeInChromium } from './chromium.ts'
import { inPage, openWindow } from './client-page.ts'

const SHARED = { share: 'tabs' }
const SSE = { transports: ['websocket', 'sse'] }

/** An embedded server whose rooms are open unless `closed`. With `login`, the token route redirects there. It has no WebSocket for a client that can fall back. */
async function startSite(user, { transports } = {}, directives = {}) {
  const site = { closed: new Set(), decided: [], login: '' }
  const subscribe = (_user, { id }) => {
    site.decided.push(id)
    return !site.closed.has(id)
  }
  const channels = defineChannels({
    'room:{id}': { guests: true, subscribe },
    cursors: { subscribe: () => true, publish: () => true },
    scene: { bytes: true, subscribe: () => true },
  })
  const routes = transports ? ['events', 'publish'] : ['websocket']
  const { respcast, server, origin, route } = await startApplication(
    channels,
    { routes, directives },
    { user: () => user },
  )
  server.on('request', (request, response) => {
    const { url } = request
    if (url === '/token' && site.login) response.writeHead(302, { location: site.login }).end()
    else if (url === '/token') void route(request, response)
    else if (url.startsWith('/client/'))
      response
        .setHeader('content-type', 'text/javascript')
        .end(readFileSync(join(ROOT, 'dist', url.split('?')[0])))
    else response.setHeader('content-type', 'text/html').end()
  })
  return Object.assign(site, { respcast, origin })
}

/** Gives a tab `client`, and `enter(id)`, which records a room's events. */
function connectIn(tab, options = {}) {
  return tab.evaluate(`import('/client/client.js').then(({ connect }) => {
    Object.assign(globalThis, { rooms: {}, seen: [], denied: [], uncaught: [] })
    addEventListener('error', ({ message }) => uncaught.push(message))
    addEventListener('unhandledrejection', ({ reason }) => uncaught.push(String(reason)))
    globalThis.client = connect('/respcast', {
      authorize: '/token', reconnect: { baseMs: 10, maxMs: 20 }, ...${JSON.stringify(options)},
    })
    client.on('state', () => {})
    globalThis.enter = (id) => {
      rooms[id] = client.subscribe('room:' + id, ({ data }) => seen.push(data), { on: { denied: () => denied.push(id) } })
    }
  })`)
}

async function openTab(window, { origin }, options) {
  const tab = await window.newPage()
  await tab.goto(origin)
  await connectIn(tab, options)
  return tab
}

async function enter(tab, ...ids) {
  for (const id of ids) {
    await tab.evaluate(`enter('${id}')`)
    await inPage(tab, `rooms.${id}.status`).toBe('live')
  }
}

/** It repeats the message, because a tab may be about to subscribe again. */
async function expectDelivery({ respcast }, tab, id) {
  const text = crypto.randomUUID()
  await expect
    .poll(() => respcast.publish(`room:${id}`, text).then(() => tab.evaluate('seen')))
    .toContain(text)
}

describeInChromium('declared channels', (browser) => {
  test.each([
    ['separate connections', {}],
    ['shared tabs', SHARED],
  ])(
    'a guest keeps its id across a reload, and another tab gets another, with %s',
    async (_, options) => {
      const [site, window] = [await startSite(null), await openWindow(browser())]
      const idAfter = (tab, room) =>
        enter(tab, room).then(() => tab.evaluate('client.identity.user'))
      const tab = await openTab(window, site, options)
      const id = await idAfter(tab, 'a')
      expect(id).toContain('guest')
      expect(await idAfter(tab, 'b')).toBe(id)
      expect(await idAfter(await openTab(window, site, options), 'a')).not.toBe(id)
      await tab.reload()
      await connectIn(tab, options)
      expect(await idAfter(tab, 'a')).toBe(id)
      await expectDelivery(site, tab, 'a')
    },
  )

  for (const [name, options] of Object.entries({
    'a WebSocket': {},
    'shared tabs': SHARED,
    'server-sent events': SSE,
    'shared server-sent events': { ...SHARED, ...SSE },
  })) {
    async function twoTabs(directives) {
      const [site, window] = [
        await startSite('ann', options, directives),
        await openWindow(browser()),
      ]
      const tabs = [await openTab(window, site, options), await openTab(window, site, options)]
      for (const tab of tabs) await enter(tab, 'a', 'b')
      // A blocked WebSocket looks like an outage. Each tab would replace a token from before it at a random time, on a new stream.
      for (const tab of tabs) await tab.evaluate('client.refreshToken()')
      await expect.poll(() => site.respcast.publish('room:a', '')).toBe(options.share ? 1 : 2)
      return { site, tabs }
    }

    test(`each tab gets the other's latest event, and bytes, over ${name}`, async () => {
      const { site, tabs } = await twoTabs()
      for (const tab of tabs)
        await tab.evaluate(`globalThis.last = {}, Promise.all([
          client.subscribe('cursors', { on: { moved: ([tab, at]) => (last[tab] = at) } }).ready,
          client.subscribe('scene', ({ data }) => (last.scene = [...data])).ready,
        ])`)
      for (const [at, tab] of tabs.entries())
        await tab.evaluate(`Promise.all(Array.from({ length: 500 }, (_, at) =>
          client.emit('cursors', 'moved', [${at}, at], { latest: true })))`)
      await site.respcast.publish('scene', Uint8Array.of(255))
      for (const [at, tab] of tabs.entries())
        await expect
          .poll(() => tab.evaluate('[last, uncaught]'))
          .toEqual([{ [1 - at]: 499, scene: [255] }, []])
    })

    test(`each further channel costs one callback over ${name}`, async () => {
      const { site, tabs } = await twoTabs()
      site.decided.length = 0
      const steps = ['c', 'd', 'e', 'f', 'g', 'h'].map((id, at) => [tabs[(at >> 1) % 2], id])
      for (const [tab, id] of steps) await enter(tab, id)
      for (const [tab, id] of steps) await expectDelivery(site, tab, id)
      for (const tab of tabs) expect(await tab.evaluate('[denied, uncaught]')).toEqual([[], []])
      expect(site.decided.join('')).toBe('cdefgh')
    })

    test.each(variants(['close', 'unsubscribe']))(
      `recheckChannel denies only a channel that is not allowed, over ${name} with ws-revocation %s`,
      async (mode) => {
        const { site, tabs } = await twoTabs({ 'ws-revocation': mode })
        await site.respcast.recheckChannel('room:a')
        for (const tab of tabs) {
          await expectDelivery(site, tab, 'a')
          expect(await tab.evaluate('denied')).toEqual([])
        }
        site.closed.add('a')
        await site.respcast.recheckChannel('room:a')
        expect(await site.respcast.publish('room:a', 'secret')).toBe(0)
        for (const tab of tabs) {
          await inPage(tab, 'rooms.a.status').toBe('denied')
          await expectDelivery(site, tab, 'b')
          expect(await tab.evaluate('[denied, uncaught]')).toEqual([['a'], []])
        }
      },
    )
  }

  test('with appDefaults, a redirect to a login on another origin signs out an open page and a new one', async () => {
    const [site, window] = [await startSite('ann'), await openWindow(browser())]
    const options = { appDefaults: true }
    const open = await openTab(window, site, options)
    await enter(open, 'a')
    site.login = await listening((_request, response) => response.end('<h1>Sign in</h1>'))
    await site.respcast.recheck('ann')
    for (const tab of [open, await openTab(window, site, options)]) {
      await inPage(tab, 'client.state').toMatchObject({
        status: 'denied',
        cause: { name: 'signed-out' },
      })
      expect(await tab.evaluate('uncaught')).toEqual([])
    }
  })
})
