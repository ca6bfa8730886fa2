import { chromium } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest'
import { complaintsOf, shellOptions } from '../../browser/chromium.ts'
import { folderWith } from '../../support/folder.ts'
import { createApplication, PATIENCE } from './application.ts'
import { databaseIn } from './database.ts'
import type { Stack } from './stacks.ts'

/** Creates a stack's application and a browser for the tests of a file. */
export function useApplication(stack: Stack) {
  const context = { stack, app: undefined, open, deploy }
  const folder = folderWith({}, afterAll)
  let browser
  beforeAll(async () => {
    context.app = await createApplication(stack, folder)
    browser = await chromium.launch(shellOptions())
  })
  afterAll(() => browser?.close())

  /** Starts the built application with a new database. */
  async function deploy(variables = {}) {
    const { app } = context
    await app.ensureBuilt()
    const DATABASE = app.reset()
    const server = await app.start(stack.start, { DATABASE, NODE_ENV: 'production', ...variables })
    return { server, DATABASE, database: databaseIn(DATABASE) }
  }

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
    // XPath skips shadow trees, which have the frameworks' toolbars.
    const rows = () => page.locator('xpath=//li').filter({ visible: true }).allTextContents()
    const status = () => page.locator('xpath=//p[@role="status"]').textContent({ timeout: 500 })
    return {
      page,
      complaints,
      rows,
      status,
      click: (name) => page.getByRole('link', { name }).click(),
      expectRows: (...titles) => expect.poll(rows, PATIENCE).toEqual(titles),
      expectViewers: (...users) => expect.poll(viewers, PATIENCE).toEqual(users),
      /** Waits until the page says `live` beside these rows. */
      expectLive: (titles) =>
        expect.poll(async () => [await status(), await rows()], PATIENCE).toEqual(['live', titles]),
    }
  }

  return context
}
