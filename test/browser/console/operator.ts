import { expect, onTestFinished } from 'vitest'
import { DESKTOP, PHONE } from '../chromium.ts'
import { ConsolePage } from '../console-page.ts'
import { screenshot } from '../example.ts'
import { tapLink } from './link.ts'

/** An operator who is logged in to the console of a server until the test ends. */
export async function operate(browser, server, { user = 'admin', isTapped = false } = {}) {
  const page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: DESKTOP })
  const errors = []
  page.on('pageerror', (error) => errors.push(error.message))
  onTestFinished(async () => {
    await page.context().close()
    expect(errors).toEqual([])
  })
  const link = isTapped ? await tapLink(page) : undefined
  const console = new ConsolePage(page, server)
  await page.goto(server.url)
  await console.submitLogin(user)
  await console.waitFor('status', `Online as ${user}`)
  const confirm = page.getByTestId('confirm')
  return {
    console,
    page,
    link,
    confirm,
    field: (label) => page.getByLabel(label, { exact: true }),
    set: async (name, value) => {
      await console.goTo(`configuration?name=${name}`)
      await page.getByTestId('directive-value').fill(value)
      await console.button('Set').click()
      await console.waitFor('notice', `${name} set to`)
    },
    /** Waits until a button is disabled. @returns The reason that it gives. */
    whyNot: async (button) => {
      await expect
        .poll(() => button.getAttribute('aria-disabled'), { timeout: 30_000 })
        .toBe('true')
      return button.getAttribute('title')
    },
    /** Checks that the screen fits both widths, and saves it if screenshots are asked for. */
    look: async (name) => {
      for (const size of [PHONE, DESKTOP]) {
        await page.setViewportSize(size)
        await expect.poll(() => console.neededWidth()).toBeLessThanOrEqual(size.width)
        await screenshot(page, `console-${name}-${size.width}`)
      }
    },
  }
}
