import { expect, test } from 'vitest'
import { Fleet } from '../../../../support/upstream/control-fleet.ts'

/** `two` misses a revocation of `one`. Then both are disconnected, and the upstream loses it. */
async function afterLoss(loss: string, awayMs: number, directives = {}) {
  const fleet = new Fleet()
  const [one, two] = [await fleet.add(), await fleet.add({ directives })]
  await fleet.pass(2_000)
  two.model.cut()
  await fleet.pass(awayMs)
  const restore = fleet.server.copy()
  await fleet.revoke(one, '1', { wait: { count: 0, ms: 0 } })
  one.model.cut()
  if (loss === 'flush') fleet.server.flush()
  else restore()
  two.model.connect(loss === 'failover')
  return { fleet, one, two }
}

test.each(['flush', 'failover'])(
  'after a %s a fenced gateway serves once its peer has restored what it missed',
  async (loss) => {
    const { fleet, one, two } = await afterLoss(loss, 10_000)
    await fleet.pass(5_000)
    expect(two.control.refusal).toMatch(/^TRYAGAIN/)
    expect(two.control.problems).toEqual([
      expect.stringMatching(/waiting for gateway-1 .* at most [56] s$/),
    ])
    let hadIt = false
    two.control.onFence(() => (hadIt = two.revocations.values.has('1')))
    one.model.connect(loss === 'failover')
    await fleet.pass(3_000)
    expect([hadIt, one.control.refusal, two.control.refusal]).toEqual([true, undefined, undefined])
  },
)

test('a gateway that was briefly disconnected gets no new lease from an emptied upstream until then', async () => {
  const { fleet, two } = await afterLoss('flush', 5_000)
  await fleet.pass(1_000)
  expect(two.control.refusal).toBeUndefined()
  await fleet.pass(4_000)
  expect(two.control.refusal).toMatch(/^TRYAGAIN/)
})

test('the wait ends after upstream-rejoin-wait', async () => {
  const { fleet, two } = await afterLoss('flush', 10_000, { 'upstream-rejoin-wait': '20' })
  await fleet.pass(19_000)
  expect(two.control.refusal).toMatch(/^TRYAGAIN/)
  await fleet.pass(2_500)
  expect(two.control.refusal).toBeUndefined()
})

test('a gateway that stayed connected through a FLUSHALL has missed nothing, and does not wait', async () => {
  const fleet = new Fleet()
  const [one, two] = await fleet.of(2)
  await fleet.pass(2_000)
  one!.model.cut()
  fleet.server.flush()
  await fleet.pass(15_000)
  expect(two!.fences).toEqual([false])
})

test.each([
  ['do not wait for the crashed run of a gateway that is back', true, [false]],
  ['wait for a second gateway of the same name', false, [false, true]],
])('after a loss of state, gateways %s', async (_name, isCrashed, fences) => {
  const fleet = new Fleet()
  const [earlier, other] = [await fleet.add({ name: 'a' }), await fleet.add()]
  await fleet.pass(2_000)
  if (isCrashed) earlier.model.cut()
  const later = await fleet.add({ name: 'a' })
  await fleet.pass(5_000)
  for (const { model } of [earlier, later, other]) model.cut()
  fleet.server.flush()
  await fleet.pass(1_000)
  for (const { model } of [later, other]) model.connect(false)
  await fleet.pass(9_500)
  expect([other.fences, later.fences]).toEqual([fences, fences])
})
