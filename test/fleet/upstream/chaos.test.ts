import { describe, expect, test } from 'vitest'
import { chaos, type ChaosOptions } from '../../chaos/chaos.ts'
import { UPSTREAM } from '../../support/programs/programs.ts'
import { variants } from '../../support/variants.ts'

/** Promises of docs/reference/gateways.md, while something goes wrong. `npm run chaos` takes longer, and knows more faults. */
const RUNS: readonly Pick<ChaosOptions, 'topology' | 'faults'>[] = [
  { topology: 'standalone', faults: ['kill', 'kill-subscribers', 'cut'] },
  { topology: 'sentinel', faults: ['failover', 'kill-subscribers'] },
  { topology: 'cluster', faults: ['move-slot', 'kill-subscribers'] },
]

describe.concurrent('Clients of two gateways and of their upstream', () => {
  test.each(variants(RUNS))(
    'get every message once and in one order or are told of a gap: $topology, $faults',
    async ({ topology, faults }) => {
      const { violations, figures, rounds } = await chaos({
        topology,
        program: UPSTREAM,
        faults,
        gateways: 2,
        rate: 100,
        seed: 7,
        rounds: faults.length,
        seconds: 300,
        isStable: true,
        longEvery: 1_000,
      })
      expect(violations).toEqual([])
      expect(rounds).toBe(faults.length)
      expect(figures.deliveries).toBeGreaterThan(100)
      expect(figures.exactNumbers).toBeGreaterThan(0)
      expect(figures.gaps).toBeGreaterThan(0)
    },
    300_000,
  )
})
