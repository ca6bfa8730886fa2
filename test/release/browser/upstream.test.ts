import type { BrowserContext, Page } from 'playwright-core'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { RealFleet, tokenOf, type Member } from '../../support/upstream/real-fleet.ts'
import { complaintsOf, describeInChromium } from '../../browser/chromium.ts'

/** The page of the server at one gateway. */
interface Opened {
  readonly page: Page
  readonly complaints: readonly string[]
}

describeInChromium('two pages at two gateways of one Valkey', (browser) => {
  let fleet: RealFleet
  let context: BrowserContext

  beforeEach(async () => {
    context = await browser().newContext({ viewport: { width: 900, height: 700 } })
    context.setDefaultTimeout(20_000)
    fleet = await RealFleet.start()
  })

  afterEach(() => context.close())

  /** Its lease outlasts an outage of the Valkey, however slowly a page loads meanwhile. */
  const startGateway = (name: string) =>
    fleet.add(name, { directives: { 'upstream-lease': '60', 'http-playground': 'yes' } })

  /** Opens the page of a gateway, logged in and subscribed to `news`. */
  async function open(gateway: Member, sub: string): Promise<Opened> {
    const page = await context.newPage()
    const complaints = complaintsOf(page)
    await page.goto(`http://127.0.0.1:${gateway.httpPort}/#token=${await tokenOf(sub)}`)
    await page.locator('[data-testid=subscription][data-name=news][data-state=live]').waitFor()
    await page.evaluate('globalThis.wasLoadedOnce = true')
    return { page, complaints }
  }

  async function publish({ page }: Opened, payload: string): Promise<string> {
    const result = page.getByTestId('publish-result')
    const field = page.getByTestId('publish-payload')
    await field.fill(payload)
    await field.press('Enter')
    await expect.poll(() => result.textContent()).not.toBe('')
    return (await result.textContent()) ?? ''
  }

  async function see({ page }: Opened, testId: string, text: string): Promise<void> {
    await page.getByTestId(testId).filter({ hasText: text }).first().waitFor()
  }

  test('the Valkey is killed and comes back: both tell of the gap, and go on without a reload', async () => {
    const [left, right] = await Promise.all([startGateway('left'), startGateway('right')])
    const pages = [await open(left, 'ann'), await open(right, 'ben')] as const
    expect(await publish(pages[0], 'before')).toBe('Published to 2 receivers')
    for (const opened of pages) await see(opened, 'message', 'before')

    await fleet.upstream.kill()
    // Nothing is queued for a better time, and nothing is said to have arrived.
    await expect
      .poll(() => publish(pages[1], 'lost'))
      .toMatch(/^Your message (was not|may not have been) sent/)
    await fleet.upstream.start()
    for (const opened of pages) await see(opened, 'notice', 'Gap: messages from the last')
    // The link that publishes reconnects independently of the one that subscribes.
    await right.ready()

    // Both subscriptions are in force again, whoever publishes.
    expect(await publish(pages[1], 'after')).toBe('Published to 2 receivers')
    await fleet.upstream.ask('PUBLISH', 'news', 'from a backend')
    for (const opened of pages) {
      await see(opened, 'message', 'after')
      await see(opened, 'message', 'from a backend')
      expect(await opened.page.evaluate('globalThis.wasLoadedOnce')).toBe(true)
      expect(await opened.page.getByTestId('message').filter({ hasText: 'lost' }).count()).toBe(0)
      // The connection to the gateway stayed: no notice is about anything else than a gap.
      const others = opened.page.getByTestId('notice').filter({ hasNotText: 'Gap' })
      expect(await others.count()).toBe(0)
      expect(opened.complaints).toEqual([])
    }
  })

  test('a page that subscribes while the Valkey is away is paused, then live with a gap', async () => {
    const gateway = await startGateway('left')
    const page = await context.newPage()
    const opened = { page, complaints: complaintsOf(page) }
    await fleet.upstream.kill()
    await page.goto(`http://127.0.0.1:${gateway.httpPort}/#token=${await tokenOf('ann')}`)
    await see(opened, 'notice', 'Subscription to channel news paused')
    const row = page.locator('[data-testid=subscription][data-name=news]')
    expect(await row.getAttribute('data-state')).toBe('asked')

    await fleet.upstream.start()
    await see(opened, 'notice', 'Gap: messages from the last')
    await fleet.upstream.ask('PUBLISH', 'news', 'back again')
    await see(opened, 'message', 'back again')
    expect(await row.getAttribute('data-state')).toBe('live')
  })
})
