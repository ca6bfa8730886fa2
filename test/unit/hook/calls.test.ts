import fc from 'fast-check'
import { expect, test } from 'vitest'
import { CallQueue, type Claim } from '../../../server/hook/calls.ts'

const LIMITS = { maxCalls: 4, maxCallsPerUser: 2, maxWaiting: 8 }

test('one user fills neither the calls nor the queue', () => {
  const queue = new CallQueue(LIMITS)
  const add = (user: string) => queue.add({ user, start: () => {} })
  expect(Array.from({ length: 6 }, () => add('a'))).toEqual([true, true, true, true, false, false])
  expect([add('b'), queue.running, queue.waiting]).toEqual([true, 3, 2])
})

test('keeps to its limits, leaves no call unused, and starts the claims of a user in order', () => {
  const step = fc.oneof(fc.constantFrom('a', 'b', 'c', 'd', 'e'), fc.nat(20))
  const check = (steps: (string | number)[]) => {
    const queue = new CallQueue(LIMITS)
    const live: Claim[] = []
    const running = new Set<Claim>()
    const runningOf = (user: string) => [...running].filter((one) => one.user === user).length
    for (const one of steps) {
      if (typeof one === 'string') {
        const claim: Claim = { user: one, start: () => void running.add(claim) }
        if (queue.add(claim)) live.push(claim)
      } else {
        for (const ended of live.splice(one % live.length, 1)) {
          running.delete(ended)
          queue.delete(ended)
        }
      }
      expect([queue.running, queue.waiting]).toEqual([running.size, live.length - running.size])
      expect(queue.running).toBeLessThanOrEqual(4)
      expect(queue.waiting).toBeLessThanOrEqual(8)
      for (const [at, claim] of live.entries()) {
        expect(runningOf(claim.user)).toBeLessThanOrEqual(2)
        if (running.has(claim)) continue
        expect(running.size === 4 || runningOf(claim.user) === 2).toBe(true)
        expect(
          live.slice(at).some((later) => later.user === claim.user && running.has(later)),
        ).toBe(false)
      }
    }
  }
  fc.assert(fc.property(fc.array(step, { maxLength: 60, size: 'max' }), check), {
    seed: 1,
    numRuns: 60,
  })
})
