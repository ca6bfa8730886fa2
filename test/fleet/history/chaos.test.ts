import { expect, test } from 'vitest'
import { historyChaos } from '../../chaos/follow/history-chaos.ts'
import { UPSTREAM } from '../../support/programs/programs.ts'

// `npm run chaos -- history` runs all faults, on all topologies.
test('followers that move between three gateways keep their guarantees through faults', async () => {
  const { violations, failure, trace } = await historyChaos({
    topology: 'standalone',
    program: UPSTREAM,
    seed: 1,
    faults: ['cut-writer', 'flushall', 'revoke-replay'],
  })
  expect(failure).toBeUndefined()
  expect(violations).toEqual([])
  for (const { events } of trace.followed) {
    expect(events.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['message', 'gap']))
  }
  expect(trace.revocations.filter(({ unreached }) => unreached)).toHaveLength(1)
  const subscribers = trace.plain.filter(({ pushes }) => pushes.length > 0).map(({ name }) => name)
  expect(new Set(subscribers)).toEqual(new Set(['plain', 'pattern', 'native']))
})
