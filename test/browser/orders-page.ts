import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/network/free-port.ts'
import { openPage, PATIENCE, screenshot, startExample } from './example.ts'

/** Starts the orders example with a new database. */
export async function startOrders(folder?: string, variables = {}) {
  const cwd = folderWith()
  const file = join(cwd, 'orders.json')
  const env = {
    PATH: process.env['PATH'],
    PORT: `${await freePort()}`,
    ORDERS_FILE: file,
    TMPDIR: cwd,
    ...variables,
  }
  let running = await startExample('orders', env, folder, cwd)
  const { port } = running
  return {
    port,
    output: () => running.output(),
    post: (path, body = {}) =>
      fetch(`http://127.0.0.1:${port}/api/orgs/acme/${path}`, {
        method: 'POST',
        headers: { cookie: 'user=ann', 'content-type': 'application/json' },
        body: JSON.stringify(body),
      }).then((response) => expect(response.status).toBe(200)),
    /** The rows of a page, from the database itself. */
    stored: (number) =>
      JSON.parse(readFileSync(file, 'utf8'))
        .orders.filter(({ org }) => org === 'acme')
        .toReversed()
        .slice(number * 5 - 5, number * 5)
        .map(({ id, status }) => `${id} ${status}`),
    async restart(signal) {
      const unused = connect(port, '127.0.0.1').on('error', () => {})
      await once(unused.resume(), 'connect')
      running.child.kill(signal)
      await once(running.child, 'close')
      running = await startExample('orders', env, folder, cwd)
    },
  }
}

/** Waits until a page's table equals a page of the database. */
export async function expectTable(page, orders, number): Promise<void> {
  const rows = () =>
    page.$$eval('tbody tr', (all) =>
      all.map(({ cells }) => `${cells[0].innerText} ${cells[2].innerText}`),
    )
  await expect.poll(rows, PATIENCE).toEqual(orders.stored(number))
}

/** Lets a test cut a page's WebSockets. Call it before the page loads. */
export async function withOutages(page) {
  const sockets = []
  let isDown = false
  await page.routeWebSocket(/\/ws$/, (socket) => {
    if (isDown) return void socket.close({ code: 1011 })
    socket.connectToServer()
    sockets.push(socket)
  })
  return async (meanwhile) => {
    isDown = true
    await Promise.all(sockets.splice(0).map((socket) => socket.close({ code: 1011 })))
    await page.getByText('Connecting…').waitFor()
    await meanwhile()
    isDown = false
  }
}

/**
 * Lets a test cut a page's network: its requests fail, and its WebSocket closes or goes silent. Only with `offline` does the browser report
 * that. Call it before the page loads.
 */
export async function withCuts(page, kind: 'closed' | 'silent' | 'offline') {
  const sockets = []
  const held = []
  let isCut = false
  let cutsAtQuery = false
  let failures = 0
  await page.clock.install()
  await page.routeWebSocket(/\/ws$/, (socket) => {
    if (isCut) return void socket.close({ code: 1011 })
    const server = socket.connectToServer()
    const passTo = (end) => (data) => (isCut ? held.push(() => end.send(data)) : end.send(data))
    socket.onMessage(passTo(server))
    server.onMessage(passTo(socket))
    sockets.push(socket)
  })
  await page.route('**/api/**', async (route) => {
    const isQuery = route.request().url().includes('/orders')
    if (isQuery && cutsAtQuery) await cut()
    if (!isCut) return route.continue()
    await route.abort()
    if (isQuery) failures++
  })

  async function cut() {
    isCut = true
    cutsAtQuery = false
    if (kind === 'offline') await page.context().setOffline(true)
    if (kind !== 'silent')
      await Promise.all(sockets.splice(0).map((socket) => socket.close({ code: 1011 })))
  }

  return {
    cut,
    /** Cuts when the page next asks for its rows. */
    cutAtQuery: () => void (cutsAtQuery = true),
    /** The number of queries that have failed. */
    failures: () => failures,
    /** Advances the page's clock, and lets each request fail that a timer has started. */
    async pass(seconds) {
      for (let second = 0; second < seconds; second++) {
        await page.clock.runFor(1000)
        await page.evaluate(`fetch('/api/probe').catch(() => {})`)
      }
    },
    async mend() {
      isCut = false
      for (const send of held.splice(0)) if (kind === 'silent') send()
      await page.context().setOffline(false)
    },
  }
}

/** Uses each feature as two users. @param restartGateways Runs before the application's own restart. */
export async function playOrders(browser, orders, name, restartGateways = async () => {}) {
  const { page: ann, complaints } = await openPage(browser, orders.port, '/?user=ann')
  const { page: bob } = await openPage(browser, orders.port, '/?user=bob')
  const outage = await withOutages(bob)
  await bob.reload()
  const click = (page, label) => page.getByRole('button', { name: label }).first().click()
  for (const page of [ann, bob]) await page.getByText('Live').waitFor()

  await Promise.all([12, 11, 10, 9, 8].map((id) => orders.post(`orders/${id}/payment`)))
  await expect.poll(() => bob.getByRole('listitem').count(), PATIENCE).toBe(5)
  await expectTable(bob, orders, 1)
  for (const page of [ann, bob]) await click(page, 'View')
  await ann.getByText('Viewing order 12: ann, bob').waitFor()
  await click(ann, 'Export')
  await ann.getByText('Export: 100%').waitFor()

  await click(bob, 'Next')
  await expectTable(bob, orders, 2)
  await orders.post('orders')
  await expectTable(bob, orders, 2)
  await outage(async () => {
    await orders.post('orders/7/payment')
    await orders.post('orders')
  })
  await expectTable(bob, orders, 2)
  await expect.poll(() => bob.getByRole('listitem').count(), PATIENCE).toBe(6)
  await screenshot(ann, `${name}-ann`)

  await click(ann, 'Remove Bob')
  await bob.getByText('You do not have access.').waitFor()
  await ann.getByText(/^Viewing order 12: ann$/).waitFor()
  await screenshot(bob, `${name}-removed`)
  await orders.post('orders/6/payment')
  await click(ann, 'Invite Bob')
  await expectTable(bob, orders, 2)
  expect(complaints).toEqual([])

  await restartGateways()
  await orders.post('orders/5/payment')
  await expectTable(bob, orders, 2)
  await expect.poll(() => bob.getByRole('listitem').first().innerText()).toBe('Order 5 was paid')
  await outage(async () => {
    await orders.restart('SIGTERM')
    await orders.post('orders/4/payment')
  })
  await bob.getByText('Order 4 was paid').waitFor()
  expect(orders.output()).toBe(`Open http://127.0.0.1:${orders.port}\n`)
  // An embedded server has forgotten this message by the time that the page returns.
  await outage(async () => {
    await orders.post('orders')
    await orders.restart('SIGKILL')
  })
  await expectTable(bob, orders, 2)
  await orders.post('orders')
  await expectTable(ann, orders, 1)
  await expectTable(bob, orders, 2)
  await screenshot(bob, `${name}-restarted`)
}
