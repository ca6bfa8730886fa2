import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { CallQueue, type Claim } from '../../../server/hook/calls.ts'

const LIMITS = { maxCalls: 4, maxCallsPerUser: 2, maxWaiting: 8 }

test('one user fills neither the calls nor the queue', () => {
  const queue = new CallQueue(LIMITS)
  const add = (user: string) => queue.add({ user, start: () => {} })
  expect(Array.from({ length: 6 }, () => add('a'))).toEqual([true, true, true, true, false, false])
  expect([add('b'), queue.running, queue.waiting]).toEqual([true, 3, 2])
})

test('guests may use every call, but a user enters a full queue and goes before them', () => {
  const queue = new CallQueue(LIMITS)
  const events: string[] = []
  const claimOf = (user: string): Claim => ({
    user,
    isGuest: user.startsWith('guest'),
    start: () => events.push(`start ${user}`),
    evicted: () => events.push(`evict ${user}`),
  })
  const guests = Array.from({ length: 13 }, (_, at) => claimOf(`guest${at}`))
  expect(guests.filter((claim) => !queue.add(claim))).toEqual([guests[12]])
  expect([queue.running, events.splice(0).length]).toEqual([4, 4])
  for (const user of ['a', 'b', 'c']) expect(queue.add(claimOf(user))).toBe(true)
  for (const claim of guests.slice(0, 4)) queue.delete(claim)
  expect(events).toEqual([
    ...['evict guest4', 'evict guest5', 'evict guest6'],
    // The guests keep the share of one user.
    ...['start a', 'start b', 'start guest7', 'start guest8'],
  ])
})

test('keeps to its limits, leaves no call unused, and starts the claims of a user in order', async () => {
  const step = fc.oneof(
    fc.constantFrom('a', 'b', 'c', 'd', 'e', 'guest1', 'guest2', 'guest3'),
    fc.nat(20),
  )
  const check = (steps: (string | number)[]) => {
    const queue = new CallQueue(LIMITS)
    const live: Claim[] = []
    const running = new Set<Claim>()
    const runningOf = (user: string) => [...running].filter((one) => one.user === user).length
    for (const one of steps) {
      if (typeof one === 'string') {
        const claim: Claim = {
          user: one,
          isGuest: one.startsWith('guest'),
          start: () => void running.add(claim),
          evicted: () => void live.splice(live.indexOf(claim), 1),
        }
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
  await fc.assert(fc.property(fc.array(step, { maxLength: 60, size: 'max' }), check), {
    seed: 1,
    numRuns: 60,
  })
})
