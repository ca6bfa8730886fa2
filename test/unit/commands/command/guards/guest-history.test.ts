import { expect, test } from 'vitest'
import { TestCore } from '../../../../support/core/test-core.ts'
import { guestTokenFor, tokenFor } from '../../../../support/token/tokens.ts'

const ALL = { channels: ['*'] }
const FULL = '-TRYAGAIN not published: guests have filled their part of the history\r\n'
const PAYLOAD = 'm'.repeat(10_000)

const range = (length) => Array.from({ length }, (_, at) => at)

/** Guests have room for nine messages in channels of their own. */
function start(...options) {
  const core = new TestCore({
    history: [['doc:*', 'age', '60', ...options]],
    'history-max-memory': '1000000',
  })
  const connect = (token) => {
    const page = core.connect({ transport: 'websocket', token })
    page.read()
    return page
  }
  const guests = range(10).map((at) => connect(guestTokenFor(ALL, at)))
  const accepted = (count, channelOf, payload = PAYLOAD) =>
    range(count).filter((at) => guests[at % 10].send('PUBLISH', channelOf(at), payload) !== FULL)
      .length
  return { core, guests, user: connect(tokenFor(ALL)), accepted }
}

test('a crowd of guests evicts no private history, and can publish again after the age', () => {
  const { core, guests, user, accepted } = start()
  user.send('PUBLISH', 'doc:private', 'secret')
  expect(accepted(150, (at) => `doc:${at}`)).toBe(9)
  expect(guests[0].send('XPUBLISH', 'id', 'doc:0', PAYLOAD)).toBe(FULL)
  expect(user.send('XRANGE', 'doc:private', '-', '+')).toContain('secret')
  expect(user.send('PUBLISH', 'doc:0', PAYLOAD)).toBe(':0\r\n')
  expect(guests[0].send('PUBLISH', 'cursor', PAYLOAD)).toBe(':0\r\n')
  core.clock.advance(60_000)
  expect(accepted(150, (at) => `doc:${at}`)).toBe(9)
})

test('empty messages count with their channels', () => {
  const { core, accepted } = start()
  accepted(300, (at) => `doc:${at}`, '')
  expect(core.history.log.memoryBytes).toBeGreaterThan(99_000)
  expect(core.history.log.memoryBytes).toBeLessThanOrEqual(100_000)
})

test.each([
  ['count', '3'],
  ['bytes', '30000'],
])('a message that the rule has removed for its %s does not count', (...options) => {
  expect(start(...options).accepted(60, () => 'doc:chat')).toBe(60)
})

test('a channel that stays in use does not count its expired messages', () => {
  const { core, accepted } = start()
  for (const _round of range(10)) {
    expect(accepted(2, () => 'doc:chat')).toBe(2)
    core.clock.advance(31_000)
  }
})

test('a message that is too large to keep makes no room', () => {
  const { accepted } = start('bytes', '15000')
  accepted(9, (at) => `doc:${at}`)
  accepted(9, (at) => `doc:${at}`, PAYLOAD + PAYLOAD)
  expect(accepted(1, () => 'doc:more')).toBe(0)
})

test('a transaction counts once, and as a whole', () => {
  const { guests, accepted } = start()
  const transact = (guest, count) => {
    guest.send('MULTI')
    for (const at of range(count)) guest.send('PUBLISH', `doc:${count}-${at}`, PAYLOAD)
    return guest.send('EXEC')
  }
  expect(transact(guests[0], 10)).toContain('guests have filled')
  expect(transact(guests[1], 4)).toBe(`*4\r\n${':0\r\n'.repeat(4)}`)
  expect(accepted(10, (at) => `doc:${at}`)).toBe(5)
})
