import type { Locator, Page } from 'playwright-core'

/** Double-clicks so slowly that the page shows the first click's effect, and perhaps another button, before the second. */
export async function clickTwice(button: Locator, effect: () => Promise<unknown>): Promise<void> {
  const { mouse } = button.page()
  await button.click()
  await effect()
  await mouse.down({ clickCount: 2 })
  await mouse.up({ clickCount: 2 })
}

/** Reports whether the browser would ask before it reloads the page. */
export function warnsOnLeaving(page: Page): Promise<boolean> {
  return page.evaluate(`!dispatchEvent(new Event('beforeunload', { cancelable: true }))`)
}
