import { describe, expect, test } from 'vitest'
import { useBrowser } from './browser.ts'
import { FIREFOX } from './engines.ts'
import { FALLBACK, MODES, startSite } from './site.ts'

const openTab = useBrowser(FIREFOX)

/** After this many failed WebSockets, Firefox delays the next one by a minute. */
const ATTEMPTS = 16

describe('after a long outage', () => {
  test.each([
    [502, 'same', {}],
    [502, 'other', FALLBACK],
    [503, 'same', { ...FALLBACK, share: 'tabs' }],
    [503, 'other', { share: 'tabs' }],
    [404, 'same', FALLBACK],
    ['refused', 'same', FALLBACK],
    ['refused', 'other', {}],
    ['refused', 'other', { ...FALLBACK, share: 'tabs' }],
  ] as const)('tabs resume on WebSocket (%s, %s origin, %j)', async (outage, origin, options) => {
    const mode = { ...MODES.websocket, options, isCrossOrigin: origin === 'other' }
    const site = await startSite(openTab, mode)
    const follow = `listen('news', { from: 'now' })`
    const tabs = [await site.join(follow), await site.join(follow)]
    // Gives the probe that follows the login a round trip to finish.
    for (const tab of tabs)
      await tab.run(`fetch('${site.front.url}/ws', { mode: 'no-cors' }).then(() => null)`)
    site.front.fail(outage)
    await site.redis.publish('news', 'missed')
    for (const tab of tabs) await tab.expect('causes.length').toBeGreaterThan(ATTEMPTS)
    await site.front.recover()
    for (const tab of tabs) await tab.expect('[heard, uncaught]').toEqual([['missed'], []])
    await site.expectConnections(2)
    expect(site.front.failedUpgrades).toBeLessThan(ATTEMPTS)
  })

  test('a page that was loaded during it connects by WebSocket', async () => {
    const mode = { ...MODES.websocket, options: FALLBACK, isCrossOrigin: true }
    const site = await startSite(openTab, mode)
    site.front.fail(502)
    const tab = await site.open(`listen('news')`)
    await tab.expect('causes.length').toBeGreaterThan(2 * ATTEMPTS)
    await site.front.recover()
    await tab.expect('subscription.status').toBe('live')
    await site.expectConnections(1)
    expect(await tab.run('uncaught')).toEqual([])
  })
})

describe('the HTTP cache', () => {
  test('is bypassed by each GET of the fallback', async () => {
    const site = await startSite(openTab, MODES.sse)
    const tab = await site.join(`listen('news')`)
    await tab.run(`client.history('news')`)
    const seen = site.front.requests.flatMap(({ url = '', headers }) => {
      const path = /^\/(events|history)/.exec(url)?.[0]
      return path ? [`${path} ${headers['cache-control']}`] : []
    })
    expect(new Set(seen)).toEqual(new Set(['/events no-cache', '/history no-cache']))
  })

  test('does not hold back a standard EventSource with the URL of another tab', async () => {
    const site = await startSite(openTab, MODES.sse)
    const path = `/events?channel=news&token=${await site.mint('ann')}`
    for (const count of [1, 2]) {
      const tab = await openTab(`${site.front.url}/elsewhere`)
      await tab.run(`void (window.source = new EventSource('${path}'))`)
      await tab.expect('source.readyState').toBe(1)
      expect(await site.redis.publish('news', 'hello')).toBe(count)
    }
  })
})
