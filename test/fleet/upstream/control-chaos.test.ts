import { describe, expect, test } from 'vitest'
import { controlChaos } from '../../chaos/control/control-chaos.ts'
import { UPSTREAM } from '../../support/programs/programs.ts'
import { variant } from '../../support/variants.ts'

// `npm run chaos -- control` takes longer, and knows more faults.
describe('Operators at two gateways', () => {
  test('take from sessions everywhere what they revoke, for good', async () => {
    const faults = ['flush', 'forge', 'unheard', 'kill-gateway', 'kill'] as const
    const { violations, figures, rounds } = await controlChaos({
      topology: 'standalone',
      program: UPSTREAM,
      faults,
      gateways: 2,
      rate: 80,
      restMs: 150,
      seed: 7,
      rounds: faults.length,
      seconds: 300,
      longEvery: 1_000,
      hasKey: true,
      leaseSeconds: 4,
    })
    expect(violations).toEqual([])
    expect(rounds).toBe(faults.length)
    expect(figures.commits).toBeGreaterThan(10)
    expect(figures.untaken).toBeGreaterThan(0)
    expect(figures.withheld).toBeGreaterThan(0)
    expect(figures.finals).toBe(3)
  }, 300_000)

  variant.each(['wipe-disk-emptied', 'edit-acl-emptied', 'skew-clocks-emptied'] as const)(
    'keep every acknowledged change across restarts on an emptied upstream: %s',
    async (fault) => {
      const { violations, figures, history } = await controlChaos({
        topology: 'standalone',
        program: UPSTREAM,
        faults: [fault],
        gateways: 2,
        rate: 40,
        restMs: 150,
        seed: 7,
        rounds: 1,
        seconds: 300,
        longEvery: 1_000,
        hasKey: true,
        leaseSeconds: 3,
      })
      expect(violations).toEqual([])
      expect(history.coldStarts).toHaveLength(1)
      expect(figures.probes).toBeGreaterThan(20)
      expect(figures.finals).toBe(3)
    },
    300_000,
  )
})
