import { expect, onTestFinished, test } from 'vitest'
import { runDrops } from '../../../support/drops/drops.ts'
import { CHANNEL, respcastProduct } from '../../../support/drops/respcast-product.ts'
import { startServer } from '../../../support/server.ts'

/** Each client drops at least once. */
const PROFILE = {
  clients: 10,
  messagesPerSecond: 20,
  durationMs: 2_500,
  outageMs: 400,
  periodMs: 1_500,
  seed: 1,
}

test('clients whose connections drop receive every message once, without a gap', async () => {
  const server = await startServer({ directives: { history: CHANNEL } })
  onTestFinished(() => server.stop())
  const product = await respcastProduct(server, () => server.mint('ann', { subscribe: [CHANNEL] }))

  const result = await runDrops(product, PROFILE)

  expect(result).toMatchObject({ deliveredPercent: 100, duplicates: 0, gaps: 0 })
  expect(result.cutConnections).toBeGreaterThanOrEqual(PROFILE.clients)
})
