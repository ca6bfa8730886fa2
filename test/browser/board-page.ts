import type { Page } from 'playwright-core'

export const numberOf = (position: string) => Number(/-(\d+)/.exec(position)?.[1] ?? 0)

/** The position number of the price that is most out of date; 0 while a symbol has none. */
export async function oldestShown(page: Page): Promise<number> {
  const titles = await page.evaluate<string[]>(
    `Array.from(document.querySelectorAll('#board li'), (tile) => tile.title)`,
  )
  return titles.length === 200 ? Math.min(...titles.map(numberOf)) : 0
}
