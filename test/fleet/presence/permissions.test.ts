import { describe, expect, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import type { Directives } from '../../support/core/settings.ts'

const KEY = '{respcast:default:data}:presence'
const PLAIN = [null, null]
const EVENTS_RULE = '&__respcast__:*'
const WITHOUT_EVENTS = 'resetchannels &{respcast:* &room:*'

async function start(directives: Directives, rules = '', isUnready = false) {
  const fleet = await RealFleet.start()
  const setRules = (text: string) =>
    fleet.upstream.ask('ACL', 'SETUSER', 'default', ...text.split(' '))
  if (rules !== '') await setRules(rules)
  const gateway = await fleet.add('a', {
    directives: { ...directives, 'upstream-gap-tcp': 'ignore' },
    isUnready,
  })
  const logIn = async (sub: string) => LineConnection.open(gateway.port, await tokenOf(sub))
  const expectProblem = (text: string) =>
    eventually(() => gateway.problems()).toContainEqual(expect.stringContaining(text))
  return { fleet, gateway, setRules, logIn, expectProblem }
}

describe('an upstream user that loses a permission', () => {
  const directives = { presence: 'room:*', 'notify-events': 'members occupancy' }

  test.each([
    [WITHOUT_EVENTS, EVENTS_RULE],
    // Only this room's events are denied, which no check in advance can find.
    [`${WITHOUT_EVENTS} &__respcast__:*:room:x`, '+publish on __respcast__:join:room:1'],
    ['-spublish', '+spublish'],
    ['-srem', '+srem'],
    ['-zrem', '+zrem'],
  ])('%s: no change is half applied, and /readyz names %s', async (rules, missing) => {
    const { fleet, gateway, setRules, logIn, expectProblem } = await start(directives)
    const [ann, bob] = [await logIn('ann'), await logIn('bob')]
    // Keeps the gateway subscribed, so that the join and the leave wait for nothing.
    const watcher = await LineConnection.open(gateway.port)
    watcher.raw.command('SUBSCRIBE', 'room:1')
    ann.raw.command('SUBSCRIBE', 'room:1')
    await watcher.ask('PRESENCE', 'WATCH', 'room:1')
    await eventually(() => watcher.view('room:1').members).toEqual({ 'jwt:ann': PLAIN })
    const stored = () => fleet.upstream.ask('HKEYS', `${KEY}:r:room:1`)
    const before = await stored()

    await setRules(rules)
    ann.raw.command('UNSUBSCRIBE')
    bob.raw.command('SUBSCRIBE', 'room:1')
    await bob.ask('PING')
    await expectProblem(missing)
    expect(await stored()).toEqual(before)

    await setRules('allchannels +@all')
    await gateway.ready()
    await eventually(() => watcher.view('room:1').members).toEqual({ 'jwt:bob': PLAIN })
  })

  test.each([
    [WITHOUT_EVENTS, EVENTS_RULE],
    ['-hscan', '+hscan'],
  ])('%s: an idle gateway is not ready, and names %s', async (rules, missing) => {
    const { gateway, setRules, expectProblem } = await start(directives)
    await setRules(rules)
    await expectProblem(missing)
    await setRules('allchannels +@all')
    await gateway.ready()
  })
})

test('a gateway stays unready while it cannot write one of its members', async () => {
  const { fleet, gateway, logIn, expectProblem } = await start(
    { presence: 'room:*', 'notify-events': 'members' },
    `${WITHOUT_EVENTS} &__respcast__:*:room:x`,
  )
  const ann = await logIn('ann')
  ann.raw.command('SUBSCRIBE', 'room:1')
  await expectProblem(EVENTS_RULE)
  // Each attempt registers another holder.
  const holders = async () => Number(await fleet.upstream.ask('ZCARD', `${KEY}:holders`))
  const first = await holders()
  while ((await holders()) < first + 3) expect(await gateway.problems()).not.toEqual([])
  ann.raw.command('UNSUBSCRIBE')
  await gateway.ready()
})

describe('session events that the upstream denies', () => {
  test('keep a gateway with presence from becoming ready', async () => {
    const directives = { presence: 'room:*', 'notify-events': 'sessions' }
    const { expectProblem } = await start(directives, WITHOUT_EVENTS, true)
    await expectProblem(EVENTS_RULE)
  })

  test('make a gateway unready until they are allowed', async () => {
    const { gateway, setRules, logIn, expectProblem } = await start({ 'notify-events': 'sessions' })
    await setRules(WITHOUT_EVENTS)
    await logIn('ann')
    await expectProblem(EVENTS_RULE)
    await setRules('allchannels')
    await gateway.ready()
  })
})
