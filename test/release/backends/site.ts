import { expect, onTestFinished } from 'vitest'
import { PATIENCE, startStack } from './stack.ts'

export const poll = (read) => expect.poll(read, { ...PATIENCE, interval: 250 })
export const assertStatus = (page, status) =>
  poll(() => page.getAttribute('respcast-channel', 'status')).toBe(status)
export const press = (page, name) => page.getByRole('button', { name }).click()

export const shown = (page) =>
  page.$$eval('li', (items) =>
    items.map((item) => [item.textContent.trim(), item.querySelector('progress').value]),
  )

export async function add(page, title) {
  await page.fill('[name=title]', title)
  const answered = page.waitForResponse(
    (response) => response.request().method() === 'POST' && /tasks/.test(response.url()),
  )
  await press(page, 'Add')
  expect((await answered).ok()).toBe(true)
}

/** A stack, with the pages of its users. `printed` has the lines of their consoles. */
export async function startSite(browser, backend, options) {
  const stack = await startStack(backend, options)
  const rows = () => stack.query(`select title, percent from ${backend.tasks}`)
  const printed = []

  async function newWindow() {
    const context = await browser.newContext({ viewport: { width: 720, height: 340 } })
    context.on('console', (message) => printed.push(message.text()))
    context.on('weberror', (event) => printed.push(event.error().message))
    onTestFinished(() => context.close())
    return context
  }

  /** A tab at a round trip of 60 ms. */
  async function openTab(context, path = '/teams/1/') {
    const page = await context.newPage()
    const session = await context.newCDPSession(page)
    await session.send('Network.enable')
    const unlimited = { downloadThroughput: -1, uploadThroughput: -1 }
    await session.send('Network.emulateNetworkConditions', {
      offline: false,
      latency: 60,
      ...unlimited,
    })
    await page.goto(stack.origin + path)
    return page
  }

  async function submitLogin(page, user) {
    const { field, nameOf, button } = backend.login
    await page.fill(`[name=${field}]`, nameOf(user))
    await page.fill('[name=password]', user)
    await press(page, button)
  }

  async function logIn(user, context, status = 'live') {
    const page = await openTab(context ?? (await newWindow()), backend.login.page)
    await submitLogin(page, user)
    await assertStatus(page, status)
    return page
  }

  /** Waits until the worker has finished, and each page shows the rows of the database. */
  async function assertEqual(pages, titles) {
    const done = titles.map((title) => [title, 100])
    await poll(rows).toEqual(done)
    for (const page of pages) await poll(() => shown(page)).toEqual(done)
  }

  /** Stores a row, and publishes nothing. */
  const insert = (title) =>
    stack.query(
      `insert into ${backend.tasks} (team_id, title, percent) values (1, '${title}', 100)`,
    )

  return { ...stack, printed, openTab, submitLogin, logIn, assertEqual, insert }
}
