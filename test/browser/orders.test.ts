import { describe, expect, test } from 'vitest'
import { variants } from '../support/variants.ts'
import { describeInChromium } from './chromium.ts'
import { openPage, PATIENCE, screenshot } from './example.ts'
import { expectTable, playOrders, startOrders, withCuts } from './orders-page.ts'

describeInChromium('the orders example', (browser) => {
  test('shows its database after paging, an outage, a removal and a restart', async () => {
    await playOrders(browser(), await startOrders(), 'orders')
  })

  describe.each(variants(['closed', 'silent', 'offline'] as const))(
    'with a network that is %s',
    (kind) => {
      async function openLive() {
        const orders = await startOrders()
        const { page } = await openPage(browser(), orders.port)
        const network = await withCuts(page, kind)
        await page.reload()
        await page.getByText('Live').waitFor()
        // A message shows that the first load is over.
        await orders.post('orders/12/payment')
        await expectTable(page, orders, 1)

        /** Keeps the cut for 10 s, and then expects a page of the database. */
        async function expectRecovery(number, name) {
          await network.pass(10)
          expect(await page.getByRole('status').innerText()).not.toBe('Live')
          // Without backoff, each failure would start the next query.
          expect(network.failures()).toBeLessThan(10)
          await screenshot(page, `orders-${kind}-${name}`)
          await network.mend()
          // Ends the backoffs, of the connection and then of the load.
          await expect
            .poll(() => network.pass(2).then(() => page.getByRole('status').innerText()), PATIENCE)
            .toBe('Live')
          await expectTable(page, orders, number)
        }
        return { orders, page, network, expectRecovery }
      }

      test('shows a row that changed just as the cut began', async () => {
        const { orders, network, expectRecovery } = await openLive()
        network.cutAtQuery()
        await orders.post('orders/11/payment')
        await expect.poll(network.failures, PATIENCE).toBeGreaterThan(0)
        await expectRecovery(1, 'change')
      })

      test('shows the next page that was asked for during the cut', async () => {
        const { page, network, expectRecovery } = await openLive()
        await network.cut()
        await page.getByRole('button', { name: 'Next' }).click()
        await expectRecovery(2, 'next')
      })
    },
  )
})
