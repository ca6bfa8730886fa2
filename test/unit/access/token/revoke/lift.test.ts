import { expect, test } from 'vitest'
import { standingOf } from '../../../../../server/access/token/revoke/lift.ts'
import { ordersOf, readLift, readOrder } from '../../../../../server/access/token/revoke/order.ts'

const nowMs = 1_800_000_000_000
const issuers = [undefined, 'partner'].map((alias) => ({
  alias,
  leewaySeconds: 5,
  maxLifetimeSeconds: 60,
}))
const terms = { nowMs, issuers }

test.each([
  ['SUB 42 HARD', 'SUB 42', 'same'],
  ['SUB 42 HARD', 'SUB 43', undefined],
  ['SUB 42', 'SUB 42', undefined],
  ['SUB 42 HARD FROM partner', 'SUB 42', 'same'],
  ['SUB 42 HARD FROM partner', 'SUB jwt@partner:42', 'same'],
  ['SUB 42 HARD FROM partner', 'SUB jwt:42', undefined],
  ['SUB 42 HARD', 'SUB jwt:42', 'wider'],
  ['GROUP 42 HARD', 'SUB 42', undefined],
  ['CHANNEL a*', 'CHANNEL a*', 'same'],
  ['CHANNEL a*', 'CHANNEL a\\*', 'wider'],
  ['CHANNEL ab', 'CHANNEL a*', undefined],
  ['CHANNEL a FOR SUB 42 ONLY PUBLISH', 'CHANNEL a', undefined],
  ['CHANNEL a FOR SUB 42', 'CHANNEL a FOR SUB 42 ONLY PUBLISH', undefined],
  ['CHANNEL * FOR SUB 42 ONLY PUBLISH', 'CHANNEL a FOR SUB 42 ONLY PUBLISH', 'wider'],
])('with two issuers, REVOKE %s is to LIFT %s: %s', (revoked, lifted, relation) => {
  const { order } = readOrder([...revoked.split(' '), 'PERSIST'], terms)
  const standing = standingOf(ordersOf(readLift(lifted.split(' '), terms)), [order], {
    nowMs,
    hasOneIssuer: false,
  })
  expect(Object.keys(standing).find((name) => standing[name].length > 0)).toBe(relation)
})

test.each(['SUB 42 DRYRUN', 'SUB 42 TTL 5', 'SUB 42 ONLY PUBLISH', 'KID a', 'ALL'])(
  'LIFT %s is an error',
  (line) => {
    expect(readLift(line.split(' '), terms).error).toMatch(/^ERR /)
  },
)
