import type { Browser } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { complaintsOf } from './chromium.ts'
import { PATIENCE } from './example.ts'

export const [ANN, BOB, CLEO] = ['Ann Example', 'Bob Example', 'Cleo Example']

/** Opens the chat example as one of its people, until the test ends. */
export async function openChat(browser: Browser, port: number, personId: string) {
  const page = await browser.newPage({ viewport: { width: 1100, height: 640 } })
  onTestFinished(() => page.close())
  page.setDefaultTimeout(PATIENCE.timeout)
  const complaints = complaintsOf(page)
  await page.goto(`http://127.0.0.1:${port}/?as=${personId}`)
  const input = page.getByRole('textbox', { name: 'Message' })
  await input.waitFor()

  const click = (name: string) => page.getByRole('button', { name }).click()
  const online = () => page.locator('[aria-label=Online] .name').allTextContents()
  const rooms = async () =>
    (await page.locator('nav > button').allTextContents()).map((label) => label.trim())
  const messages = () =>
    page.evaluate<string[]>(
      `Array.from(document.querySelectorAll('[role=log] li'), (item) =>
        item.querySelector('b').textContent + ': ' + item.querySelector('p').textContent)`,
    )
  return {
    page,
    complaints,
    input,
    click,
    say: async (text: string) => {
      await input.fill(text)
      await click('Send')
    },
    expectOnline: (...names: string[]) => expect.poll(online, PATIENCE).toEqual(names),
    /** Waits for exactly these room buttons, each as `# <room>` followed by its unread badge, if any. */
    expectRooms: (...labels: string[]) => expect.poll(rooms, PATIENCE).toEqual(labels),
    /** Waits for exactly these messages, each as `<author>: <text>`. */
    expectMessages: (...lines: string[]) => expect.poll(messages, PATIENCE).toEqual(lines),
  }
}
