// A page changes its subscriptions while logins are in flight, on a slow network.

import { expect, test } from 'vitest'
import { finished, pass, World } from './world.ts'

test('gives up a plain subscription while a trial that would share it is skipped', async () => {
  const world = new World({ directives: { history: 'order:*' } })
  const page = world.page('ann', { resume: false })
  const plain = page.open('order:1')
  await pass(1)
  const follower = page.client.subscribe('order:1', () => undefined, { onStale() {} })
  void plain.unsubscribe()
  await pass(1)
  void follower.unsubscribe()
  await pass(1)
  const [{ subscriptions }] = world.core.clients.all()
  expect(subscriptions.total).toBe(0)
})

test('resumes a channel with a rule on the server, beside one without', async () => {
  const world = new World({ directives: { history: 'order:*' } })
  const page = world.page('ann')
  const [, order] = [page.open('room:1'), page.open('order:1')]
  await pass(1)
  world.cut()
  world.publish('order:1', 'missed')
  await pass(5)
  expect(order.messages).toEqual(['missed'])
})

test.each([
  ['in the upgrade', true],
  ['after the login', false],
])(
  'a recheckChannel directly after a subscription %s leaves the socket open',
  async (_when, hasTry) => {
    const world = Object.assign(new World(), { hasTry, delayMs: () => 50 })
    const page = world.page('ann')
    const [rechecked, other] = [page.open('order:1'), page.open('order:2')]
    await finished(rechecked.ready)
    const [before] = world.core.clients.all()
    await finished(world.hosts[0].recheckChannel('order:1'))
    world.publish('order:2', 'kept')
    await pass(5)
    expect([before.closed, rechecked.status, other.statuses, other.messages]).toEqual([
      false,
      'live',
      ['live'],
      ['kept'],
    ])
  },
)
