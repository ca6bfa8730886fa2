import type { BrowserContext, Page } from 'playwright-core'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStandalone, type Standalone } from '../../support/topologies/standalone.ts'
import { complaintsOf, describeInChromium } from '../../browser/chromium.ts'

/** The page of the server at one gateway. */
interface Opened {
  readonly page: Page
  readonly complaints: readonly string[]
}

describeInChromium('two pages at two gateways of one Valkey', (browser) => {
  let upstream: Standalone
  let context: BrowserContext

  beforeEach(async () => {
    context = await browser().newContext({ viewport: { width: 900, height: 700 } })
    context.setDefaultTimeout(20_000)
    upstream = await startStandalone()
  })

  afterEach(async () => {
    await context.close()
    await upstream.stop()
  })

  /** Its lease outlasts an outage of the Valkey, however slowly a page loads meanwhile. */
  async function startGateway(): Promise<GatewayProcess> {
    const directives = ['--upstream-lease', '60']
    const gateway = await GatewayProcess.start({ upstream: upstream.url, directives })
    onTestFinished(() => gateway.stop())
    return gateway
  }

  /** Opens the page of a gateway, logged in and subscribed to `news`. */
  async function open(gateway: GatewayProcess, sub: string): Promise<Opened> {
    const page = await context.newPage()
    const complaints = complaintsOf(page)
    const { host } = new URL(gateway.wsUrl)
    await page.goto(`http://${host}/#token=${await gateway.mint(sub)}`)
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
    const [left, right] = await Promise.all([startGateway(), startGateway()])
    const pages = [await open(left, 'ann'), await open(right, 'ben')] as const
    expect(await publish(pages[0], 'before')).toBe('Published to 2 receivers')
    for (const opened of pages) await see(opened, 'message', 'before')

    await upstream.node.kill()
    // Nothing is queued for a better time, and nothing is said to have arrived.
    await expect.poll(() => publish(pages[1], 'lost')).toContain('TRYAGAIN')
    await upstream.node.start()
    for (const opened of pages) await see(opened, 'notice', 'Gap: messages from the last')
    // The link that publishes reconnects independently of the one that subscribes.
    await waitUntil('the gateway is ready', async () => (await right.readiness()).isReady)

    // Both subscriptions are in force again, whoever publishes.
    expect(await publish(pages[1], 'after')).toBe('Published to 2 receivers')
    await upstream.node.ask('PUBLISH', 'news', 'from a backend')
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
    const gateway = await startGateway()
    const page = await context.newPage()
    const opened = { page, complaints: complaintsOf(page) }
    await upstream.node.kill()
    await page.goto(`http://${new URL(gateway.wsUrl).host}/#token=${await gateway.mint('ann')}`)
    await see(opened, 'notice', 'Subscription to channel news paused')
    const row = page.locator('[data-testid=subscription][data-name=news]')
    expect(await row.getAttribute('data-state')).toBe('asked')

    await upstream.node.start()
    await see(opened, 'notice', 'Gap: messages from the last')
    await upstream.node.ask('PUBLISH', 'news', 'back again')
    await see(opened, 'message', 'back again')
    expect(await row.getAttribute('data-state')).toBe('live')
  })
})
