import type { Browser, Page } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { complaintsOf } from './chromium.ts'

/** Opens a tab until the test ends. The test fails if the tab reports an error. */
export async function openTab(browser: Browser, url: string): Promise<Page> {
  const page = await browser.newPage()
  page.setDefaultTimeout(20_000)
  const complaints = complaintsOf(page)
  onTestFinished(async () => {
    await page.close()
    expect(complaints).toEqual([])
  })
  await page.goto(url)
  return page
}

/** Waits until an element with the test ID shows the text. */
export async function see(page: Page, testId: string, text: string): Promise<void> {
  await page.getByTestId(testId).filter({ hasText: text }).first().waitFor()
}

/** The feed's messages, oldest first, each as `<arrival> <payload>`. */
export async function messages(page: Page): Promise<string[]> {
  return page.evaluate<string[]>(
    `[...document.querySelectorAll('[data-testid=message]')].reverse()
      .map((item) => item.dataset.arrival + ' ' + item.querySelector('.payload').textContent)`,
  )
}

export async function enter(page: Page, label: string, text: string): Promise<void> {
  await page.getByLabel(label, { exact: true }).fill(text)
  await page.keyboard.press('Enter')
}
