import { expect, test } from 'vitest'
import { check, type Guarantee, type Published } from '../../chaos/publish/checker.ts'
import { publishChaos } from '../../chaos/publish/publish-chaos.ts'
import { FAULTS } from '../../chaos/publish/stage.ts'

/** `npm run chaos -- publish` has 500 clients and ten rounds. */
test('resolved messages arrive once and in order while connections and gateways fail', async () => {
  const size = { gateways: 3, clients: 45, rate: 200, rounds: 1, restMs: 400 }
  const report = await publishChaos({ ...size, seed: 1, faults: Object.keys(FAULTS) })
  expect(report.violations).toEqual([])
  expect(report.repeats).toBeGreaterThan(0)
}, 180_000)

const rejected = (reason: string, mayBePublished = false) => ({ reason, mayBePublished })

test.each<[Guarantee | undefined, Published['outcome'], string]>([
  [undefined, 'resolved', 'ab'],
  [undefined, rejected('REJECTED', true), 'ba'],
  ['at most once', 'resolved', 'aba'],
  ['resolved messages arrive', 'resolved', 'b'],
  ['in order', 'resolved', 'ba'],
  ['rejected messages do not arrive', rejected('REJECTED'), 'ab'],
  ['retries succeed', rejected('ERR_TIMEOUT'), 'b'],
])(
  'the checker reports %s if the first message is %j and %j arrive',
  (guarantee, outcome, arrived) => {
    const published = [outcome, 'resolved' as const].map((one, serial) => ({
      ...{ payload: 'ab'.charAt(serial), publisher: 0, serial, isHurried: false },
      ...(one && { outcome: one }),
    }))
    const found = check(published, arrived.split('')).map((violation) => violation.guarantee)
    expect(found).toEqual(guarantee ? [guarantee] : [])
  },
)
