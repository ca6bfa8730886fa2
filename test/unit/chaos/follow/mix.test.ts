import { expect, test } from 'vitest'
import { faultOf, mixFaults } from '../../../chaos/follow/mix.ts'

function countIn(plan: readonly string[], name: string): number {
  return plan.filter((one) => one === name).length
}

test('draws a fault less often only on the topologies where it is slow', () => {
  const [sentinel, cluster] = [mixFaults('sentinel', 300, 1), mixFaults('cluster', 300, 1)]
  expect(countIn(sentinel, 'manual-failover')).toBeGreaterThan(0)
  expect(countIn(sentinel, 'manual-failover')).toBeLessThan(countIn(sentinel, 'canary') / 2)
  expect(countIn(cluster, 'manual-failover')).toBeGreaterThan(countIn(cluster, 'canary') - 2)
})

test('leaves out and rejects what a topology does not support', () => {
  expect(mixFaults('standalone', 300, 1)).not.toContain('manual-failover')
  expect(() => faultOf('standalone', 'manual-failover')).toThrow('has no fault')
})
