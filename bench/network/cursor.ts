import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { median } from '../statistics.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { atDistance, type Distant } from './distant.ts'
import type { Product } from './products.ts'
import { visit } from './site.ts'

const ROUND_TRIP_MS = 60
const PER_SECOND = 30
const POSITIONS = 6 * PER_SECOND

/** Opens the React page that shares a cursor, and waits until its channel is live. */
export async function openBoard(browser: Browser, port: number, user: string): Promise<Page> {
  const page = await visit(browser, port, user)
  await page.evaluate(`showCursor('${user}')`)
  await page.waitForFunction('board.isLive')
  return page
}

/**
 * Measures the time from a pointer event in one page until React has committed its position in another.
 *
 * @param screenshots A folder for pictures of the second page, just after the pointer has stopped.
 * @returns A Markdown table.
 */
export async function cursorTable(
  products: readonly Product[],
  runs: number,
  screenshots?: string,
): Promise<string> {
  const results = await atDistance(products, { roundTripMs: ROUND_TRIP_MS, runs }, (distant, run) =>
    measure(distant, run === 0 ? screenshots : undefined),
  )
  const rows: Record<string, (lags: number[]) => number> = {
    'Median lag, ms': median,
    'Lag of the last position, ms': (lags) => lags.at(-1) ?? Number.NaN,
    [`Positions shown, of ${POSITIONS}`]: (lags) => lags.length,
  }
  return markdownTable(
    [
      `A cursor at ${PER_SECOND}/s, with a round trip of ${ROUND_TRIP_MS} ms`,
      ...products.map(({ name }) => name),
    ],
    Object.entries(rows).map(([name, read]) => [
      name,
      ...results.map((own) => medianAndRange(own.map(read), 3)),
    ]),
  )
}

async function measure({ name, browser, relay }: Distant, screenshots?: string): Promise<number[]> {
  const sender = await openBoard(browser, relay.port, 'ann')
  const viewer = await openBoard(browser, relay.port, 'bob')
  await sender.evaluate(`board.move(${POSITIONS}, ${PER_SECOND})`)
  // Leaves the processors to the last position.
  await viewer.waitForTimeout(3 * ROUND_TRIP_MS)
  if (screenshots) await viewer.screenshot({ path: join(screenshots, `${name}.png`) })
  await sender.waitForFunction(`board.outcomes.length === ${POSITIONS}`, undefined, {
    polling: 100,
  })
  await viewer.waitForFunction(
    `board.shown.length >= ${await sender.evaluate<number>('board.outcomes.filter(Boolean).length')}`,
  )
  const shown = await viewer.evaluate<{ serial: number; lagMs: number }[]>('board.shown')
  if (shown.some(({ serial }, at) => at > 0 && serial <= shown[at - 1].serial))
    throw new Error(`${name} repeated or reordered a position`)
  return shown.map(({ lagMs }) => lagMs)
}
