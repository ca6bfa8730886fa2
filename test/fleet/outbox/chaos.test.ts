import { expect, test } from 'vitest'
import { outboxChaos } from '../../chaos/outbox/outbox-chaos.ts'
import { TOPOLOGIES } from '../../chaos/outbox/stage.ts'
import { variants } from '../../support/variants.ts'

test.each(variants(TOPOLOGIES, (topology) => topology === 'gateways'))(
  'the outbox keeps its guarantees under faults: %s',
  async (topology) => {
    const { violations, counts } = await outboxChaos({ topology, writers: 4 })
    expect(violations.slice(0, 10)).toEqual([])
    for (const name of ['commits', 'rollbacks', 'removals', 'deadLetters', 'interrupted'])
      expect(counts[name], name).toBeGreaterThan(0)
  },
  300_000,
)
