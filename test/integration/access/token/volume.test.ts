import { expect, test } from 'vitest'
import { MAX_REVOCATIONS } from '../../../../server/access/token/revoke/revocation.ts'
import { NOW, revocationOrder } from '../../../support/token/tokens.ts'
import { variant } from '../../../support/variants.ts'
import { revocable } from '../../../unit/access/token/revoke/support.ts'

function filled(count: number) {
  const tested = revocable()
  const table = tested.server.tokens.revocations
  const order = revocationOrder({ beforeMs: NOW * 1000, expiresAtMs: NOW * 1000 })
  for (let at = 0; at < count; at++) table.add({ ...order, target: `u${at}` }, 'backend', 0)
  return { ...tested, table }
}

variant('sign-outs at their limit leave room for all other revocations', async () => {
  const { token } = filled(MAX_REVOCATIONS)
  for (const line of ['SUB 42', 'JTI t', 'CHANNEL a FOR SUB 42 BEFORE NOW']) {
    expect(await token(`REVOKE ${line}`)).toContain('-TRYAGAIN too many')
  }
  for (const line of [
    'SUB 42 HARD',
    'KID k',
    `KEY ${'a'.repeat(64)}`,
    'GROUP g',
    'ALL',
    'CHANNEL a',
    'CHANNEL a FOR SUB 42 ONLY PUBLISH',
  ]) {
    expect(await token(`REVOKE ${line} PERSIST`)).toBe(':0\r\n')
  }
})

/** Counts the records that are read in each iteration. Each takes a hundredth of a millisecond. */
function metered() {
  const tested = filled(5_000)
  const { clock, turn } = tested.server
  const read = new Set<object>()
  let spentMs = 0
  for (const record of tested.table.list()) {
    const get = (): string => {
      if (!read.has(record)) spentMs += 0.01
      read.add(record)
      return 'sub'
    }
    Object.defineProperty(record, 'kind', { get })
  }
  const monotonicMs = clock.monotonicMs.bind(clock)
  clock.monotonicMs = () => monotonicMs() + spentMs
  const mostPerIteration = async (): Promise<number> => {
    let most = 0
    for (let i = 0; i < 100; i++) {
      await new Promise((resolve) => void setImmediate(resolve))
      most = Math.max(most, read.size)
      read.clear()
      turn.endOne()
    }
    return most
  }
  return { ...tested, mostPerIteration }
}

test.each([
  ['REVOCATIONS SUB u7', 3, '*1\r'],
  ['REVOCATIONS USER jwt:u7', 3, '*1\r'],
  ['REVOCATIONS REV COUNT 10', 12, '*10\r'],
  ['LIFT SUB u7', 1, ':0'],
  ['LIFT CHANNEL room', 0, ':0'],
  ['REVOCATIONS', 1_000, '*5000\r'],
  ['REVOCATIONS SEARCH u4999', 1_000, '*1\r'],
])('TOKEN %s reads at most %i of 5,000 records at once', async (line, most, reply) => {
  const { admin, mostPerIteration } = metered()
  admin.write(`TOKEN ${line}\r\n`)
  expect(await mostPerIteration()).toBeLessThanOrEqual(most)
  expect(admin.read().slice(0, 60)).toContain(reply)
})

test.each([
  ['86400', 0],
  ['90000', 5_000],
])(
  'records expire in slices, also just after jwt-max-lifetime is set to %s',
  async (seconds, left) => {
    const { server, table, mostPerIteration } = metered()
    server.clock.advance(86_399_000)
    server.set('jwt-max-lifetime', seconds)
    server.clock.advance(2_000)
    expect(await mostPerIteration()).toBeLessThanOrEqual(1_000)
    expect(table.size).toBe(left)
  },
)
