import { test } from 'vitest'
import { describeInChromium } from './chromium.ts'
import { playOrders, startOrders } from './orders-page.ts'

describeInChromium('the orders example', (browser) => {
  test('shows its database after paging, an outage, a removal and a restart', async () => {
    await playOrders(browser(), await startOrders(), 'orders')
  })
})
