import type { BrowserContext, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startServer, type TestGateway } from '../../support/server.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { startStandalone, type Standalone } from '../../support/topologies/standalone.ts'
import { complaintsOf, describeInChromium } from '../../browser/chromium.ts'
import { ADMIN, ConsolePage } from '../../browser/console-page.ts'
import { see } from '../../browser/playground-page.ts'

const READER = 'role:reader off resetchannels -@all +subscribe &news &weather'

describeInChromium('an operator at one gateway, and a page at another one', (browser) => {
  let upstream: Standalone
  let gateways: TestGateway[] = []
  let context: BrowserContext
  let console: ConsolePage

  beforeAll(async () => {
    context = await browser().newContext({ viewport: { width: 1200, height: 800 } })
    upstream = await startStandalone()
    gateways = await Promise.all(
      ['left', 'right'].map((name) =>
        startServer({
          directives: {
            'http-playground': 'yes',
            upstream: upstream.url,
            'upstream-control': 'yes',
            'upstream-lease': '5',
            'node-name': name,
            user: [ADMIN, READER.split(' ')],
          },
        }),
      ),
    )
    for (const { adminPort } of gateways) {
      const isReady = async () => (await fetch(`http://127.0.0.1:${adminPort}/readyz`)).ok
      await waitUntil('the gateway is ready', isReady)
    }
    console = new ConsolePage(await context.newPage(), gateways[0] as TestGateway)
    await console.logIn()
    await console.waitFor('status', 'Online as admin')
  })

  afterAll(async () => {
    await context.close()
    await Promise.all(gateways.map((gateway) => gateway.stop()))
    await upstream.stop()
  })

  /** Opens the page of the other gateway with a token of the role, subscribed to `news`. */
  async function openReader(): Promise<{ page: Page; complaints: readonly string[] }> {
    const right = gateways[1] as TestGateway
    const page = await context.newPage()
    onTestFinished(() => page.close())
    page.setDefaultTimeout(20_000)
    const complaints = complaintsOf(page)
    const token = await right.mint('ann', { roles: ['reader'] })
    await page.goto(`${right.url}/#token=${token}`)
    await page.locator('[data-testid=subscription][data-name=news][data-state=live]').waitFor()
    return { page, complaints }
  }

  test('a channel that the operator takes from a role closes the page with 4403 permissions-changed, and it shows why', async () => {
    const { page, complaints } = await openReader()
    await upstream.node.ask('PUBLISH', 'news', 'before')
    await see(page, 'message', 'before')

    await console.goTo('gateways')
    await console.waitFor('gateway-totals', '2 gateways')
    await console.goTo('users?name=role:reader')
    const rules = await console.rulesAsText()
    const withNews = await rules.inputValue()
    expect(withNews).toContain('&news')
    await rules.fill(withNews.replace('&news', ''))
    await console.waitFor('rule-check', 'The rules are valid.')
    await console.page.getByTestId('save-user').click()
    await console.waitFor('affected', /^Of 1 live connection, 1 will be closed.*ann/)
    await console.page.getByTestId('confirm').click()
    await console.waitFor('notice', 'role:reader saved')
    // It was saved when all had confirmed: from now on nothing gets through.
    await upstream.node.ask('PUBLISH', 'news', 'secret now')

    await see(page, 'notice', 'Connection closed: permissions-changed (4403)')
    await see(page, 'notice', 'Subscription to channel news denied. You do not have access.')
    await page.locator('[data-testid=subscription][data-name=news][data-state=denied]').waitFor()
    await see(page, 'status', 'Online')
    expect(await page.getByTestId('message').allTextContents()).toHaveLength(1)
    expect([...console.complaints, ...complaints]).toEqual([])
  })

  // This test restarts the shared upstream, so it comes last.
  test('the operator sees both gateways, goes to the console of the other one, and is told when they are cut off', async () => {
    await console.goTo('gateways')
    await console.waitFor('gateway-totals', '2 gateways')
    const left = console.page.getByRole('row').filter({ hasText: 'left' })
    const right = console.page.getByRole('row').filter({ hasText: 'right' })
    await left.filter({ hasText: '(current)' }).filter({ hasText: 'serving' }).waitFor()
    await right.filter({ hasText: 'serving' }).waitFor()
    expect(await console.page.getByTestId('gateway-warning').count()).toBe(0)

    const opened = context.waitForEvent('page')
    await right.getByRole('link', { name: 'right' }).click()
    const other = await opened
    await other.getByLabel('Password').waitFor()
    expect(new URL(other.url()).port).toBe(String(gateways[1]?.adminPort))
    await other.close()

    await upstream.node.kill()
    await console.waitFor('gateway-warning', 'This gateway is fenced')
    await console.waitFor('gateway-warning', 'The state of right is unknown')
    await console.goTo('overview')
    await console.waitFor('gateway-warning', 'This gateway is fenced')
    await upstream.node.start()
    await console.page.getByTestId('gateway-warning').waitFor({ state: 'detached' })
    expect(console.complaints).toEqual([])
  })
})
