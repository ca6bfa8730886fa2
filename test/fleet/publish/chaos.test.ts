import { expect, test } from 'vitest'
import { check, type Guarantee, type Published } from '../../chaos/publish/checker.ts'
import { publishChaos, SHORT_RUN } from '../../chaos/publish/publish-chaos.ts'

/** `npm run chaos -- publish` has 500 clients and ten rounds. */
test('resolved messages arrive once and in order while connections and gateways fail', async () => {
  const report = await publishChaos(SHORT_RUN)
  expect(report.violations).toEqual([])
  expect(report.missed).toEqual([])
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
  ['retries succeed', rejected('UNPROCESSABLE'), 'b'],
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

test('the checker reports a bad message that times out, and a stored one that is missing', () => {
  const bad = { payload: 'a', publisher: 0, serial: 0, isHurried: false, isBad: true }
  const found = check([{ ...bad, outcome: rejected('ERR_TIMEOUT') }], ['b'], ['b', 'c'])
  expect(found.map(({ guarantee }) => guarantee)).toEqual([
    'bad messages end',
    'stored messages arrive',
  ])
})
