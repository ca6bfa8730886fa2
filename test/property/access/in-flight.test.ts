// A page changes its subscriptions while logins are in flight, on a slow network.

import { expect, test } from 'vitest'
import { Dice } from '../../support/model/dice.ts'
import { scaled } from '../../support/model/scale.ts'
import { verifyLater } from '../../support/token/verify-later.ts'
import { pass, World } from './world.ts'

const NAMES = ['doc:1', 'doc:2', 'order:1', 'order:2', 'room:1']
const READER = 'role:reader off resetchannels &*:1 +@pubsub +@stream +presence'

test.each(Array.from({ length: scaled(10) }, (_, at) => at + 1))(
  'the server holds what the page wants, and no message is repeated or silently lost: seed %d',
  async (seed) => {
    const dice = new Dice(seed)
    if (dice.oneIn(2)) verifyLater()
    const recorded = dice.pick(['doc:*', '[do]*:*'])
    const roles = dice.oneIn(3) && { user: READER, 'jwt-default-roles': 'reader' }
    const world = new World({ seed, directives: { history: recorded, ...roles } })
    world.delayMs = () => 10 + dice.below(60)
    const { client } = world.page('ann', {
      resume: dice.oneIn(2),
      tokenInBand: dice.oneIn(6),
      reconnect: { delayMs: () => 0 },
    })
    const faults = []
    for (const event of ['error', 'denied']) client.on(event, (fault) => faults.push(fault))
    const counts = Object.fromEntries(NAMES.map((name) => [name, 0]))
    const [readers, rooms] = [[], []]
    const publish = () => NAMES.forEach((name) => world.publish(name, ++counts[name]))
    const leave = (list) => list.splice(dice.below(list.length), 1)[0]?.view.unsubscribe()
    const subscribe = () => {
      const name = dice.pick(NAMES)
      const hasHistory = name[0] === 'd' || (name[0] === 'o' && recorded !== 'doc:*')
      const starts = hasHistory ? [{ from: 'start' }, { latest: true }] : []
      const options = dice.pick([{}, { onStale() {} }, ...starts])
      const reader = { name, last: options.from && 0, maySkip: false }
      const hear = ({ data }) => {
        const maySkip = reader.maySkip || options.latest
        if (data <= reader.last || (data > reader.last + 1 && !maySkip))
          faults.push(`${name}: ${data} after ${reader.last}`)
        Object.assign(reader, { last: data, maySkip: false })
      }
      const gap = () => (reader.maySkip = !options.from)
      reader.view = client.subscribe(name, hear, { ...options, on: { gap } })
      readers.push(reader)
    }
    const steps = [
      ...[subscribe, subscribe, subscribe, publish, publish],
      ...[readers, readers, readers, rooms].map((list) => () => leave(list)),
      () => rooms.push({ view: client.presence('room:1', { countOnly: dice.oneIn(2) }) }),
      // Without `TRY`, the client takes a declaration's word that a channel has no history.
      () => ((world.hasTry = recorded !== 'doc:*' || !dice.oneIn(4)), world.cut()),
      () => client.refreshToken(),
      () => dice.oneIn(3) && world.hosts[0].recheck('ann'),
      () => dice.oneIn(3) && world.hosts[0].recheckChannel(dice.pick(NAMES)),
    ]
    for (let round = 0; round < 6; round++) {
      for (let step = 0; step < 12; step++) {
        dice.pick(steps)()
        if (dice.oneIn(2)) await pass(dice.below(200) / 1000)
      }
      await pass(12)
      publish()
      await pass(1)
      expect(faults).toEqual([])
      for (const { view } of [...readers, ...rooms]) expect(view.status).toBe('live')
      for (const { name, last } of readers) expect(last).toBe(counts[name])
      const { subscriptions } = [...world.core.clients.all()].find(({ isWeb }) => isWeb)
      expect(
        new Set([
          ...subscriptions.names('channel').keys(),
          ...subscriptions.names('follow').keys(),
        ]),
      ).toEqual(new Set(readers.map(({ name }) => name)))
      expect(subscriptions.names('watch').size).toBe(Math.min(rooms.length, 1))
      if (dice.oneIn(2)) while (readers.length > 0) void leave(readers)
    }
  },
)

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
