import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { claimsOf } from '../../../shared/token/decode.ts'
import { complaintsOf, shellOptions } from '../../browser/chromium.ts'
import { screenshot } from '../../browser/example.ts'
import { folderWith } from '../../support/folder.ts'
import { createApplication, PATIENCE } from './application.ts'
import type { Stack } from './stacks.ts'

const CHANNEL = 'org:acme:orders'

/** Registers the tests that every recipe must pass. @returns What further tests of the same application need. */
export function describeRecipe(stack: Stack) {
  const context = { app: undefined, open, expectFeature }
  const folder = folderWith({}, afterAll)
  let browser
  beforeAll(async () => {
    context.app = await createApplication(stack, folder)
    browser = await chromium.launch(shellOptions())
  })
  afterAll(() => browser?.close())

  /** A tab of a user. @param prepare Runs before it loads the orders. */
  async function open({ origin }, user, prepare = async (_page) => {}) {
    const page = await browser.newPage()
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail' && !page.isClosed())
        console.log(user, complaints, await page.locator('body').innerText())
      await page.close()
    })
    page.setDefaultTimeout(PATIENCE.timeout)
    await page.context().addCookies([{ name: 'user', value: user, url: origin }])
    const complaints = complaintsOf(page)
    await prepare(page)
    await page.goto(`${origin}/orders/acme`)
    const viewers = async () => {
      const text = await page.locator('p', { hasText: 'Viewing' }).textContent({ timeout: 500 })
      return text.match(/ann|bob/g)?.sort()
    }
    // Without shadow trees, which have the frameworks' toolbars.
    const rows = () => page.locator('xpath=//li').allTextContents()
    return {
      page,
      complaints,
      expectRows: (...titles) => expect.poll(rows, PATIENCE).toEqual(titles),
      expectViewers: (...users) => expect.poll(viewers, PATIENCE).toEqual(users),
    }
  }

  /** Stores one row between the position and the query, and one between the render and the subscription. */
  async function openDuringOrders(server, database) {
    const [slow, loading] = ['slow', 'loading'].map((name) => join(database, name))
    rmSync(loading, { force: true })
    writeFileSync(slow, '')
    const [asked, stored] = [Promise.withResolvers(), Promise.withResolvers()]
    const opening = open(server, 'ann', (page) =>
      page.route('**/api/token', async (route) => {
        asked.resolve()
        await stored.promise
        await route.continue()
      }),
    )
    await expect.poll(() => existsSync(loading), PATIENCE).toBe(true)
    await server.control('add=both')
    rmSync(slow)
    await asked.promise
    await server.control('add=late')
    stored.resolve()
    return opening
  }

  /** @returns Ann's tab. */
  async function expectFeature(server, database) {
    const html = await fetch(`${server.origin}/orders/acme`, { headers: { cookie: 'user=ann' } })
    if (!stack.isSinglePage) expect(await html.text()).toMatch(/first(<!--.*?-->)?<\/li>/)
    const bob = await open(server, 'bob')
    await bob.expectViewers('bob')
    const ann = await openDuringOrders(server, database)
    for (const tab of [ann, bob]) {
      await tab.expectViewers('ann', 'bob')
      await tab.expectRows('first', 'both', 'late')
    }
    await screenshot(ann.page, `stack-${stack.name.replace(' ', '-')}`)
    expect(ann.complaints).toEqual([])

    await server.control('remove=bob')
    await server.control('add=private')
    await ann.expectRows('first', 'both', 'late', 'private')
    await bob.expectRows()
    await bob.page
      .getByText(/denied|access/i)
      .first()
      .waitFor()
    await ann.expectViewers('ann')
    await bob.page.close()
    return ann
  }

  const ROWS = ['first', 'both', 'late', 'private']

  test.each(stack.name === 'Nuxt' ? [{}, { CI: 'true' }] : [{}])(
    'in development, pages continue after edits and a restart, with %j',
    async (variables) => {
      const { app } = context
      const DATABASE = app.reset()
      const server = await app.start(stack.dev, { DATABASE, ...variables })
      const ann = await expectFeature(server, DATABASE)

      const rows = [...ROWS]
      for (const user of ['carl', 'dana']) {
        const grants = async () => {
          const headers = { cookie: `user=${user}`, 'content-type': 'application/json' }
          const body = JSON.stringify({ channels: [CHANNEL] })
          const { respcast } = claimsOf(await server.post('/api/token', { headers, body }))
          return respcast.subscribe ?? []
        }
        expect(await grants()).toEqual([CHANNEL])
        app.edit(app.module, '{ org }) =>', `{ org }) => user !== '${user}' &&`)
        await expect.poll(grants, PATIENCE).toEqual([])
        await server.control(`add=${user}`)
        await ann.expectRows(...(rows.push(user), rows))
      }

      await server.stop('SIGINT')
      server.launch()
      await server.ready()
      await server.control('add=restarted')
      await ann.expectRows(...rows, 'restarted')
      await ann.expectViewers('ann')
      // With CI, Nitro terminates the old thread at once.
      const log = variables.CI
        ? server.log().replaceAll(/.*nothing was saved.*/g, '')
        : server.log()
      expect(log).not.toMatch(/Respcast(Warning|Error)|ERR_DIR|X-Forwarded/)
    },
  )

  test("passes the framework's type check, which rejects a wrong name", async () => {
    const { app } = context
    // A page must tell the channels apart.
    app.edit(app.module, 'defineChannels({', "$& 'org:{org}:chat': { schema: payload<string>() },")
    for (const command of stack.check) await app.run(command)
    app.edit(app.module, "'org:{org}:orders'", "'org:{org}:order'")
    await expect(app.run(stack.check.at(-1))).rejects.toThrow(/declared name/)
  })

  test('a build starts nothing and needs no secret, and its pages continue after a stop or a crash', async ({
    annotate,
  }) => {
    const { app } = context
    const DATABASE = app.reset()
    const { stdout, stderr } = await app.run(stack.build)
    expect([app.hasState(), /RespcastWarning/.test(stdout + stderr)]).toEqual([false, false])

    const server = await app.start(stack.start, { DATABASE, NODE_ENV: 'production' })
    const ann = await expectFeature(server, DATABASE)

    // A row whose message is lost with the history arrives with a new snapshot.
    await server.stop('SIGKILL')
    const titles = [...ROWS, 'lost']
    const orders = titles.map((title, at) => ({ id: at + 1, title }))
    writeFileSync(join(DATABASE, 'orders'), JSON.stringify(orders))
    server.launch()
    await ann.expectRows(...titles)
    await ann.expectViewers('ann')
    await server.control('add=next')
    await ann.expectRows(...titles, 'next')

    await ann.page.evaluate('window.isSamePage = true')
    await annotate(`SIGTERM ended ${stack.name} in ${Math.round(await server.stop('SIGTERM'))} ms`)
    // The page's token is valid, so the WebSocket is its first request.
    const answered = new Promise((resolve) =>
      ann.page.on('websocket', (socket) => socket.on('framereceived', resolve)),
    )
    await ann.page.route('**/api/token', (route) => answered.then(() => route.continue()))
    server.launch()
    await answered
    await server.control('add=last')
    await ann.expectRows(...titles, 'next', 'last')
    expect(await ann.page.evaluate('window.isSamePage')).toBe(true)
  })

  return context
}
