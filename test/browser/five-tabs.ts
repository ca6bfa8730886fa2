import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { defineChannels } from '../../server/backend/index.ts'
import { startApplication } from '../support/application/declared.ts'
import { ROOT } from '../support/process.ts'
import { inPage, openWindow } from './client-page.ts'

/** An embedded server whose session a test can end. It serves the built client below `/client/`. */
export async function startTabsSite(browser) {
  const site = { user: 'ann', requests: 0 }
  const channels = defineChannels({ 'room:{id}': { history: true, subscribe: () => true } })
  const { respcast, server, origin, route } = await startApplication(
    channels,
    {},
    { user: () => (site.requests++, site.user) },
  )
  const upgrades = new Set()
  const sockets = () => [...upgrades].filter((each) => each.bytesRead > 0 && !each.destroyed)
  server.on('connection', (socket) => upgrades.add(socket))
  server.on('request', (request, response) => {
    upgrades.delete(request.socket)
    const [, file] = /^\/client\/([\w.-]+)/.exec(request.url) ?? []
    if (request.url === '/token') void route(request, response)
    else if (file) {
      const path = join(ROOT, 'dist/client', file)
      response.setHeader('content-type', 'text/javascript').end(readFileSync(path))
    } else response.setHeader('content-type', 'text/html').end()
  })
  const window = await openWindow(browser)
  const tabs = []
  let messages = 0

  /** Opens a tab with a channel of its own. */
  async function open() {
    const tab = await window.newPage()
    await tab.goto(origin)
    await tab.evaluate(`import('/client/client.js').then(({ connect }) => {
      Object.assign(globalThis, { seen: [], faults: [] })
      addEventListener('error', ({ message }) => faults.push(message))
      addEventListener('unhandledrejection', ({ reason }) => faults.push(String(reason)))
      globalThis.client = connect('/respcast', {
        authorize: '/token', share: 'tabs', tabsWorker: '/client/tabs-worker.js',
        reconnect: { baseMs: 50, maxMs: 100 },
      })
      client.on('state', () => {})
      client.on('denied', ({ name, code }) => faults.push(code + ' ' + name))
      globalThis.room = client.subscribe('room:${tabs.length}', ({ data }) => seen.push(data))
    })`)
    tabs.push(tab)
    return tab
  }

  /** Waits until each tab is live, and has each message of its channel once. */
  async function expectDelivery() {
    for (const tab of tabs) await inPage(tab, 'room.status').toBe('live')
    messages++
    for (const at of tabs.keys()) await respcast.publish(`room:${at}`, messages)
    for (const tab of tabs) {
      await inPage(tab, 'seen.at(-1)').toBe(messages)
      const seen = await tab.evaluate('seen')
      expect(seen).toEqual(seen.map((_, at) => seen[0] + at))
      expect(await tab.evaluate('faults')).toEqual([])
    }
  }

  async function drop(times) {
    for (let left = times; left > 0; left--) {
      for (const socket of sockets()) socket.destroy()
      await expectDelivery()
    }
  }

  async function signOutAndIn() {
    site.user = null
    await respcast.signOut('ann')
    // This one loads signed out.
    const late = await open()
    for (const tab of tabs) await inPage(tab, 'client.state.cause?.name').toBe('signed-out')
    expect(await late.evaluate('room.status')).toBe('denied')
    await expect.poll(() => sockets().length).toBe(0)
    site.user = 'ann'
    for (const tab of tabs) await tab.evaluate('client.retry()')
    await expectDelivery()
  }

  return Object.assign(site, { respcast, sockets, open, expectDelivery, drop, signOutAndIn })
}
