import { expect, test } from 'vitest'
import { UpgradeBatches } from '../../../../server/net/transport/upgrade-batches.ts'
import { TestCore } from '../../../support/core/test-core.ts'

function setUp(costMs = 0) {
  const { scheduler, clock, turn } = new TestCore()
  const batches = new UpgradeBatches(scheduler, clock, 'upgrades')
  /** One iteration of 3 ms, in which an upgrade arrives for each letter. @returns Those that ran. */
  const iterate = (names) => {
    for (const name of names)
      batches.add(() => {
        ran.push(name)
        clock.advance(costMs)
      })
    clock.advance(3)
    turn.endOne()
    return ran.splice(0).join('')
  }
  const ran = []
  return { batches, iterate }
}

test.each([
  ['a single upgrade waits for one iteration', 0, 'a,,', ',a,'],
  ['a burst runs together when it ends', 0, 'a,b,,c,', ',,ab,,c'],
  ['an endless burst runs every 12 ms', 0, 'a,b,c,d,e,f,g,h', ',,,abcd,,,,efgh'],
  ['a costly batch yields, and does not wait again', 7, 'abcd,,e,', ',ab,cd,e'],
])('%s', (_name, costMs, arrivals, runs) => {
  expect(arrivals.split(',').map(setUp(costMs).iterate).join()).toBe(runs)
})

test('an upgrade that throws does not strand the others', () => {
  const { batches, iterate } = setUp()
  batches.add(() => {
    throw new Error('broken')
  })
  iterate('a')
  expect(() => iterate('')).toThrow('broken')
  expect(iterate('')).toBe('a')
})
