import { expect, test } from 'vitest'
import { describeInChromium } from './chromium.ts'
import { startTabsSite } from './five-tabs.ts'

describeInChromium('five tabs with a channel each, on a SharedWorker', (browser) => {
  test('stay live through 20 dropped sockets, a sign-out and a sign-in', async () => {
    const site = await startTabsSite(browser())
    for (let count = 0; count < 5; count++) await site.open()
    await site.expectDelivery()
    const { requests } = site
    await site.drop(20)
    expect([site.sockets().length, site.requests]).toEqual([1, requests])
    await site.signOutAndIn()
    expect(site.sockets().length).toBe(1)
  })
})
