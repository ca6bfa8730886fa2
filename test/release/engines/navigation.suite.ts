import { describe, expect, test } from 'vitest'
import type { OpenTab, Tab } from './browser.ts'
import { MODES, startSite, type Mode } from './site.ts'

const JOIN = `listen('room', { from: 'now' })`

async function followLink(tab: Tab, origin: string): Promise<void> {
  const link = `Object.assign(document.createElement('a'), { href: '${origin}/elsewhere' })`
  await tab.run(`setTimeout(() => ${link}.click())`)
  await tab.expect('document.title').toBe('Away')
}

/** Tests the ways to leave a page in each mode. With `restoresPages`, going back must use the back/forward cache. */
export function describeNavigation(openTab: OpenTab, { restoresPages = false } = {}): void {
  describe.each<Mode>(Object.values(MODES))('navigation over $name', (mode) => {
    test.each([
      ['the same', 'front'],
      ['another', 'other'],
    ] as const)('a link to %s origin leaves the room, and going back rejoins', async (_, to) => {
      const site = await startSite(openTab, mode)
      const tab = await site.join(JOIN)
      for (const round of ['first', 'second']) {
        await followLink(tab, site[to].url)
        await site.expectMembers(0)
        await site.expectConnections(0)
        await tab.run('setTimeout(() => history.back())')
        await site.expectMembers(1)
        await site.redis.publish('room', round)
        await tab.expect('heard.at(-1)').toBe(round)
        if (restoresPages) expect(await tab.run('isRestored')).toBe(true)
      }
      expect(await tab.run('[gaps, uncaught]')).toEqual([0, []])
    })

    test('a reload keeps one connection, and closing the tab leaves the room', async () => {
      const site = await startSite(openTab, mode)
      const tab = await site.join(JOIN)
      await (await tab.select()).navigate().refresh()
      await tab.expect('subscription.status').toBe('live')
      await site.expectConnections(1)
      await site.expectMembers(1)
      expect(await tab.run('uncaught')).toEqual([])
      await tab.close()
      await site.expectMembers(0)
    })

    test.each([
      ['follows a link', followLink],
      ['closes', (tab: Tab) => tab.close()],
    ])('a tab that %s leaves its room, and another tab still receives', async (_, leave) => {
      const site = await startSite(openTab, mode)
      const tab = await site.join(JOIN)
      const other = await site.join(`listen('news', { from: 'now' })`)
      await site.expectMembers(1)
      await leave(tab, site.other.url)
      await site.expectMembers(0)
      await site.redis.publish('news', 'after')
      await other.expect('heard').toEqual(['after'])
      expect(await other.run('[gaps, uncaught]')).toEqual([0, []])
    })
  })
}
