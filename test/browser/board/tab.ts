import type { BrowserContext } from 'playwright-core'
import { expect } from 'vitest'
import { complaintsOf } from '../chromium.ts'
import { PATIENCE } from '../example.ts'

/** Opens the board. Cards are named by their index in the database, and positions are percentages. */
export async function openTab(context: BrowserContext, board, path = '') {
  const page = await context.newPage()
  page.setDefaultTimeout(PATIENCE.timeout)
  const complaints = complaintsOf(page)
  const sockets = []
  page.on('websocket', (socket) => sockets.push(socket))
  const card = (at: number) => page.getByRole('button', { name: board.stored()[at].text })
  await page.goto(`${board.origin}/${path}`)
  await card(0).waitFor()

  async function moveTo(x: number, y: number) {
    const box = await page.locator('main').boundingBox()
    await page.mouse.move(box.x + (box.width * x) / 100, box.y + (box.height * y) / 100)
  }
  async function grab(at: number) {
    await card(at).hover()
    await page.mouse.down()
  }
  async function drag(at: number, x: number, y: number) {
    await grab(at)
    await moveTo(x, y)
    await page.mouse.up()
  }
  return { page, complaints, sockets, card, moveTo, grab, drag }
}

/** Waits until every tab is live, and shows the cards of the database with none of them held. */
export async function expectEqualBoards(board, tabs): Promise<void> {
  for (const { page } of tabs) await page.locator('[aria-busy=true]').waitFor({ state: 'detached' })
  const stored = board
    .stored()
    .toSorted((a, b) => (a.id < b.id ? -1 : 1))
    .map(({ text, x, y }) => ['card', text, `${x}cqw ${y}cqh`])
  for (const { page } of tabs) {
    await page.locator('.live').waitFor()
    const shown = () =>
      page.$$eval('.card', (all) =>
        all.map(({ className, textContent, style }) => [className, textContent, style.translate]),
      )
    await expect.poll(shown, PATIENCE).toEqual(stored)
  }
}
