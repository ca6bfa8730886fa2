import { expect, test } from 'vitest'
import { Forgetting } from '../../../../server/fleet/control/ledger/forgetting.ts'
import { Ledger } from '../../../../server/fleet/control/ledger/ledger.ts'
import { FakePart } from '../../../support/upstream/control-fleet.ts'

test.each(['its replacement is uncommitted', 'a gateway joins', 'this gateway is behind'] as const)(
  'a dropped register stays at the upstream while %s',
  async (cause) => {
    let now: typeof cause | undefined = cause
    const ledger = new Ledger()
    const dropped = Array.from({ length: 1_200 }, (_, at) => `r:${at}`)
    for (const key of dropped) ledger.take({ key, version: 1, uuid: 'a', value: 'v' })
    ledger.take({ key: 'r:0', version: 2, uuid: 'a', value: undefined })
    const forgotten: string[] = []
    const part = Object.assign(new FakePart('r'), { takeDropped: () => dropped.splice(0) })
    const forgetting = new Forgetting({
      ledger,
      parts: new Map([['r', part]]),
      unsettled: () => new Set(now === 'its replacement is uncommitted' ? ['b'] : []),
      hasJoiningPeer: () => now === 'a gateway joins',
      isCurrent: () => now !== 'this gateway is behind',
      isFirst: () => true,
      forget: async (keys) => void forgotten.push(...keys),
    })
    for (let i = 0; i < 2; i++) await forgetting.run()
    expect(forgotten).toEqual([])
    now = undefined
    await forgetting.run()
    // The tombstone stays.
    expect([forgotten.length, ledger.size]).toEqual([1_199, 1])
  },
)

test('a lift and a deleted user are kept, however old they are', async () => {
  const ledger = new Ledger()
  for (const key of ['r:old', 'u:old'])
    ledger.take({ key, version: Date.now() - 400 * 86_400_000, uuid: 'a', value: undefined })
  const forgotten: string[] = []
  await new Forgetting({
    ledger,
    parts: new Map(['r', 'u'].map((prefix) => [prefix, new FakePart(prefix)])),
    unsettled: () => new Set(),
    hasJoiningPeer: () => false,
    isCurrent: () => true,
    isFirst: () => true,
    forget: async (keys) => void forgotten.push(...keys),
  }).run()
  expect([forgotten, ledger.size]).toEqual([[], 2])
})

test('ended registers are forgotten also if more than 200 end each second', async () => {
  const ledger = new Ledger()
  const forgetting = new Forgetting({
    ledger,
    parts: new Map([['r', new FakePart('r')]]),
    unsettled: () => new Set(),
    hasJoiningPeer: () => false,
    isCurrent: () => true,
    isFirst: () => true,
    forget: async () => {},
  })
  const sizes: number[] = []
  for (let second = 0; second < 1_000; second++) {
    for (let at = 0; at < 400; at++)
      ledger.take({ key: `r:${second}-${at}`, version: 1, uuid: 'a', value: 'v' })
    await forgetting.run()
    sizes.push(ledger.size)
  }
  expect(sizes.at(-1)).toBeLessThan(300 * 400)
})
