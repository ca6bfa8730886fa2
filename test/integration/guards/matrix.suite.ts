import { describe } from 'vitest'
import { variants } from '../../support/variants.ts'
import { testExposedAdmin } from './admin.suite.ts'
import type { GuardBed } from './bed.ts'
import { testHooks } from './hooks.suite.ts'
import { testNames } from './names.suite.ts'
import { testOperations } from './operations.suite.ts'
import { testOutput } from './output.suite.ts'
import { testRates, testUpstreamSubscriptions } from './rates.suite.ts'
import { testRevocations } from './revocations.suite.ts'
import { testSecrets } from './secrets.suite.ts'

/** Every guard against every command and route that a token can reach, and every operation. A new one is covered without a new test. */
export function testGuards(bed: GuardBed, isGateway: boolean): void {
  const suites = {
    names: () => testNames(bed, isGateway),
    rates: () => testRates(bed),
    ...(isGateway && { 'upstream subscriptions': () => testUpstreamSubscriptions(bed) }),
    revocations: () => testRevocations(bed, isGateway),
    hooks: () => testHooks(bed),
    output: () => testOutput(bed),
    operations: () => testOperations(bed),
    '/admin': () => testExposedAdmin(bed),
    secrets: () => testSecrets(bed),
  }
  // The gate tests the other guards on a standalone server.
  const onGateways = ['upstream subscriptions', 'revocations']
  describe.each(variants(Object.keys(suites), (name) => !isGateway || onGateways.includes(name)))(
    '%s',
    (name) => {
      suites[name]()
    },
  )
}
