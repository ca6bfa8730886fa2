import { expect, test } from 'vitest'
import { faultsOf, rollingRestart } from '../../chaos/restart/rolling-restart.ts'
import { variant } from '../../support/variants.ts'

/** `npm run chaos -- rolling-restart` has 5,000 WebSockets and 2,000 messages a second. */
const OPTIONS = {
  gateways: 3,
  webSockets: 150,
  perChannel: 5,
  messagesPerSecond: 200,
  graceSeconds: 2,
  drainSeconds: 3,
  restSeconds: 1,
}

variant(
  'Three gateways are restarted one after another, and each client returns at its first attempt, knows its gaps, and finds an even load',
  async () => {
    const report = await rollingRestart(OPTIONS)
    expect(faultsOf(report, OPTIONS)).toEqual([])
    expect(report.received).toBeGreaterThan(report.published)
  },
  180_000,
)

test('With history, clients that resume get every message once in a rolling restart, and no gap', async () => {
  const options = {
    ...OPTIONS,
    hasHistory: true,
    skipsWarmUp: true,
    gateways: 2,
    webSockets: 60,
    graceSeconds: 1,
    drainSeconds: 1,
    restSeconds: 0,
  }
  const report = await rollingRestart(options)
  expect(faultsOf(report, options)).toEqual([])
  expect(report.published).toBeGreaterThan(0)
  expect(report.received).toBe(report.published * options.perChannel)
}, 180_000)
