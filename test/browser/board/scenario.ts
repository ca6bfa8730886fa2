import type { Browser } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { PHONE } from '../chromium.ts'
import { PATIENCE, screenshot } from '../example.ts'
import { dragTogether } from './drag.ts'
import { expectPublicLimits, expectRejections } from './guards.ts'
import { expectEqualBoards, openTab } from './tab.ts'

const MARKUP = '<img src=x> & <b>text</b>'

/** Two tabs of one user and a guest drag for `seconds`, and then go through races and failures. @returns The drag's results. */
export async function playBoard(browser: Browser, board, seconds: number): Promise<string> {
  const [desktop, phone] = [
    await browser.newContext(),
    await browser.newContext({ viewport: PHONE }),
  ]
  for (const context of [desktop, phone]) onTestFinished(() => context.close())
  const [ann, second] = [await openTab(desktop, board), await openTab(desktop, board)]
  const guest = await openTab(phone, board, await ann.page.getByRole('link').getAttribute('href'))
  const tabs = [ann, second, guest]
  const pages = tabs.map(({ page }) => page)
  if (board.gateways) expect(board.gateways.loads()).toEqual([2, 1])

  for (const [at, tab] of tabs.entries()) await tab.grab(at)
  const results = await dragTogether(pages, seconds)
  for (const [at, tab] of tabs.entries()) await tab.moveTo(17 + at * 33, 45 + at * 10)
  for (const [{ page }, names] of [
    [ann, /^Guest \S+,ann$/],
    [guest, /^ann,ann$/],
  ]) {
    const cursors = async () => (await page.locator('.cursor').allTextContents()).toSorted().join()
    await expect.poll(cursors, PATIENCE).toMatch(names)
    await expect.poll(() => page.locator('.held').count(), PATIENCE).toBe(3)
  }
  await screenshot(ann.page, `board-${board.name}-dragging`)
  await screenshot(guest.page, `board-${board.name}-dragging-phone`)
  for (const page of pages) await page.mouse.up()
  await expectEqualBoards(board, tabs)
  expect(board.stored().map(({ version }) => version)).toEqual([2, 2, 2, 1])
  for (const { sockets, complaints } of tabs) {
    expect(sockets.map((socket) => socket.isClosed())).toEqual([false])
    expect(complaints).toEqual([])
  }
  expect(board.output()).toBe('')

  async function play(...steps) {
    for (const step of steps) {
      await step({ board, ann, second, guest, desktop })
      // A browser reports that its network is back, which ends the client's backoff.
      for (const page of pages) await page.evaluate(`dispatchEvent(new Event('online'))`)
      await expectEqualBoards(board, tabs)
    }
  }
  await play(addMarkup, dropAtOnce, loseResponse, overtakeResponse, overtakeReload)
  await play(vanishWhileDragging, dropDuringOutage, crashDuringOutage)
  if (board.gateways) await play(loseUpstream, loseGateways)

  await guest.card(3).press('ArrowDown')
  await expectEqualBoards(board, tabs)
  for (const page of pages) await page.getByText('“Choose a name” by a guest').waitFor()
  await guest.moveTo(50, 90)
  await ann.page.locator('.cursor', { hasText: 'Guest' }).waitFor()
  await screenshot(ann.page, `board-${board.name}-restarted`)
  await guest.page.emulateMedia({ colorScheme: 'dark' })
  await screenshot(guest.page, `board-${board.name}-restarted-phone`)

  await expectRejections(board)
  await expectPublicLimits(board)
  return results
}

const placeOf = (board, at: number) => [board.stored()[at].x, board.stored()[at].y].map(Math.round)

/** Holds a tab's next request to a URL. `route` resolves when the tab has sent it. */
async function holdNext({ page }, url: string) {
  let hold
  const route = new Promise((resolve) => (hold = resolve))
  await page.route(url, (each) => {
    if (!hold) return each.fallback()
    hold(each)
    hold = undefined
  })
  return { route }
}

async function addMarkup({ board, ann, guest }) {
  await guest.page.getByLabel('New card').fill(MARKUP)
  await guest.page.keyboard.press('Enter')
  await ann.page.getByText(`“${MARKUP}” by a guest`).waitFor()
  await board.move(4, 83, 88)
}

async function dropAtOnce({ board, ann, second }) {
  const held = [await holdNext(ann, '**/cards'), await holdNext(second, '**/cards')]
  for (const tab of [ann, second]) await tab.grab(0)
  await ann.moveTo(17, 20)
  await second.moveTo(17, 80)
  for (const { page } of [ann, second]) await page.mouse.up()
  const routes = await Promise.all(held.map(({ route }) => route))
  await Promise.all(routes.map((route) => route.continue()))
  await expectEqualBoards(board, [ann, second])
  expect(board.stored()[0].version).toBe(3)
}

/** The card is stored, but the tab gets neither the response nor, because of `except`, the event. */
async function loseResponse({ board, ann }) {
  const held = await holdNext(ann, '**/cards')
  await ann.drag(1, 50, 30)
  const route = await held.route
  await route.fetch()
  await route.abort()
  expect(placeOf(board, 1)).toEqual([50, 30])
}

async function overtakeResponse({ board, ann }) {
  const held = await holdNext(ann, '**/cards')
  await ann.drag(1, 50, 40)
  const route = await held.route
  const outdated = await route.fetch()
  await board.move(1, 50, 60)
  // Events arrive in order, and the held card does not show its own.
  await board.move(2, 83, 60)
  await ann.page.locator('.card[style*="83cqw 60cqh"]').waitFor()
  await route.fulfill({ response: outdated })
}

async function overtakeReload({ board, guest }) {
  const held = await holdNext(guest, '**/api/boards/launch')
  await guest.page.reload()
  const route = await held.route
  const outdated = await route.fetch()
  const socket = guest.sockets.at(-1)
  const event = socket.waitForEvent('framereceived', ({ payload }) => payload.includes('cardSaved'))
  await Promise.all([event, board.move(1, 50, 70)])
  await route.fulfill({ response: outdated })
}

async function vanishWhileDragging({ board, guest, desktop }) {
  const bob = await openTab(desktop, board, '?user=bob')
  // A new tab gets the last message of the conflated channel.
  await bob.page.getByText('“Record a demo” by bob').waitFor()
  await bob.grab(2)
  await bob.moveTo(50, 50)
  await guest.page.locator('.held').waitFor()
  await bob.page.close()
  await guest.page.locator('.cursor', { hasText: 'bob' }).waitFor({ state: 'detached' })
}

async function dropDuringOutage({ board, ann, guest }) {
  await board.outage(async () => {
    for (const { page } of [ann, guest]) await page.getByText('Connecting…').waitFor()
    await Promise.all([
      ann.page.waitForEvent('requestfailed', (request) => request.url().endsWith('/cards')),
      ann.drag(0, 17, 50),
    ])
    await guest.drag(1, 50, 40)
    await board.move(1, 50, 20)
    await screenshot(ann.page, `board-${board.name}-outage`)
  })
  await expectEqualBoards(board, [ann, guest])
  expect(placeOf(board, 0)).toEqual([17, 50])
  expect(placeOf(board, 1), 'a late drop does not undo a newer one').toEqual([50, 20])
}

/** An embedded server has forgotten the event by the time that the pages return. */
async function crashDuringOutage({ board }) {
  await board.outage(async () => {
    await board.move(2, 50, 45)
    await board.restart('SIGKILL')
  })
  expect(placeOf(board, 2)).toEqual([50, 45])
}

/** The card is stored, and its event fails. */
async function loseUpstream({ board, ann }) {
  await board.gateways.upstreamOutage(async () => {
    await ann.page.getByText('Connecting…').waitFor()
    await ann.drag(0, 17, 70)
    await expect.poll(() => placeOf(board, 0), PATIENCE).toEqual([17, 70])
  })
}

async function loseGateways({ board, ann, guest }) {
  await board.gateways.replace(async (at: number) => {
    await guest.drag(0, 17, 40 - at * 20)
    await expectEqualBoards(board, [ann, guest])
  })
  expect(placeOf(board, 0)).toEqual([17, 20])
}
