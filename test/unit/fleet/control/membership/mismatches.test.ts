import { expect, test } from 'vitest'
import { decodeNode } from '../../../../../server/fleet/control/codec.ts'
import { MismatchWatch } from '../../../../../server/fleet/control/membership/mismatches.ts'
import { FakeClock } from '../../../../support/core/fake-clock.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'

test.each([
  [
    'that last, each time',
    ['b', 'b', 'b', 'b', 'a', 'b', 'b', 'b'],
    [/mismatch/, /again/, /mismatch/],
  ],
  ['unless they are brief', ['b', 'b', 'a'], []],
])('key mismatches are logged %s', (_name, heartbeats, expected) => {
  const clock = new FakeClock()
  const { log, lines } = recordedLog()
  const watch = new MismatchWatch(clock, log)
  const own = { issuers: 'i', acl: 'a', keys: 'a', users: 'u' }
  for (const keys of heartbeats) {
    watch.check(own, [decodeNode('two', 2, JSON.stringify({ digests: { ...own, keys } }))])
    clock.advance(2_000)
  }
  expect(lines.map(({ msg }) => msg)).toEqual(expected.map((text) => expect.stringMatching(text)))
})
