/** What a crowd of guests can take from other clients. */
import { describe, expect, test } from 'vitest'
import { hostAndPort } from '../../../../server/foundation/base/addresses.ts'
import { CLOSES } from '../../../../server/access/client/close.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { Dice } from '../../../support/model/dice.ts'
import { guestTokenFor, tokenFor } from '../../../support/token/tokens.ts'

const ALL = { channels: ['*'] }
let serial = 0
const guestToken = (grants = ALL) => guestTokenFor(grants, serial++)
const userToken = () => tokenFor(ALL, { sub: `user${serial++}` })

/** Connects as a listener does. @returns The connection, or the reason of its rejection. */
function arrive(core, ip, token, transport = 'websocket') {
  const rejection = core.admission.admit({ transport, ip, token })
  return rejection ?? core.connect({ transport, address: hostAndPort(ip, 5), token })
}

describe('Default roles', () => {
  test.each([
    ['a user', () => tokenFor({ subscribe: ['open'] }), ['open', 'staff']],
    ['a guest', () => guestToken({ subscribe: ['open'] }), ['open']],
    ['a guest without grants', () => guestTokenFor(undefined, 1), []],
    ['a guest whose token names the role', () => guestToken({ roles: ['member'] }), ['staff']],
  ])('%s', (_who, token, allowed) => {
    const core = new TestCore({
      'jwt-default-roles': 'member',
      'acl-pubsub-default': 'allchannels',
    })
    core.setUser('role:member', 'resetchannels +subscribe &staff')
    const page = arrive(core, '192.0.2.1', token())
    page.read()
    const isAllowed = (name) => !page.send('SUBSCRIBE', name).startsWith('-NOPERM')
    expect(['open', 'staff', 'other'].filter(isAllowed)).toEqual(allowed)
  })
})

describe('At maxclients', () => {
  /** Six public slots: two guests of a school, and four of one address. */
  function full() {
    const { log, lines } = recordedLog()
    const core = new TestCore({ maxclients: '8', 'maxclients-reserve': '2' }, log)
    const addresses = ['192.0.2.1', '192.0.2.1', ...Array(4).fill('192.0.2.66')]
    const guests = addresses.map((ip) => arrive(core, ip, guestToken()))
    const closed = () => guests.flatMap(({ client }, at) => (client.closed ? at : []))
    return { core, guests, closed, lines }
  }

  test.each([
    ['a token in the upgrade', (core) => arrive(core, '192.0.2.66', userToken())],
    [
      'AUTH',
      (core) => {
        const page = arrive(core, '192.0.2.9')
        page.send('AUTH', 'jwt', userToken())
        return page
      },
    ],
  ])('a user who logs in with %s gets the slot of the address with the most guests', (_, logIn) => {
    const { core, guests, closed, lines } = full()
    expect(logIn(core).client).toMatchObject({ authenticated: true, closed: false })
    expect(closed()).toEqual([2])
    expect(guests[2].client.closeCause.close).toEqual({
      code: 4429,
      reason: 'rate-limited|5000|max number of clients reached',
    })
    expect(lines.filter(({ level }) => level === 'warn')).toMatchObject([
      { directives: ['maxclients'] },
    ])
    for (let count = 0; count < 5; count++) expect(logIn(core).client.closed).toBe(false)
    expect([closed().length, core.clients.size]).toEqual([6, 6])
    expect(core.admission.admit({ transport: 'websocket', ip: '192.0.2.9' })).toBe('maxclients')
  })

  test('a backend gets a slot of the reserve, and then that of a guest', () => {
    const { core, closed } = full()
    const connect = () => arrive(core, '127.0.0.1', undefined, 'tcp').send('PING')
    expect([connect(), connect(), closed()]).toEqual(['+PONG\r\n', '+PONG\r\n', []])
    expect([connect(), closed()]).toEqual(['+PONG\r\n', [2]])
    expect(arrive(core, '192.0.2.9', userToken()).client.closed).toBe(false)
    expect([closed(), core.clients.size]).toEqual([[2, 3], 8])
  })

  test('another guest gets none, and evicts no user who is logging in', () => {
    const { core, closed } = full()
    const [user, guest] = [arrive(core, '192.0.2.9'), arrive(core, '192.0.2.7')]
    expect(arrive(core, '192.0.2.7', guestToken())).toBe('maxclients')
    guest.send('AUTH', 'jwt', guestToken())
    expect([guest.client.closeCause, closed()]).toEqual([CLOSES.guestEvicted, []])
    user.send('AUTH', 'jwt', userToken())
    expect([user.client.closed, closed()]).toEqual([false, [2]])
  })

  test('a forged token, a silent connection and a refresh evict no guest', async () => {
    const { core, guests, closed } = full()
    const forged = arrive(core, '192.0.2.9', `${userToken().slice(0, -4)}AAAA`)
    await forged.settled()
    for (let count = 0; count < 50; count++) arrive(core, '192.0.2.9')
    const { sub } = guests[0].client.identity.token
    expect(guests[0].send('AUTH', 'jwt', guestTokenFor(ALL, sub.slice(6)))).toContain('+OK')
    expect([forged.client.closed, closed()]).toEqual([true, []])
    expect(core.clients.sockets).toBeLessThanOrEqual(12)
  })

  test('guests of one address may have every slot while no other client wants one', () => {
    const core = new TestCore({ maxclients: '200', 'maxclients-reserve': '0' })
    for (let count = 0; count < 200; count++) arrive(core, '192.0.2.1', guestToken())
    expect(core.clients.guests.size).toBe(200)
  })
})

test('the next guest to evict is the oldest of an address with the most', () => {
  const [core, dice, live] = [new TestCore(), new Dice(1), []]
  const ipOf = ({ origin }) => origin.address
  for (let step = 0; step < 500; step++) {
    if (dice.oneIn(2)) live.push(arrive(core, `192.0.2.${dice.below(4)}`, guestToken()).client)
    else live.splice(dice.below(live.length + 1), 1)[0]?.close(CLOSES.peerClosed)
    const peersOf = (one) => live.filter((other) => ipOf(other) === ipOf(one))
    const oldest = live.filter(
      (one) =>
        peersOf(one)[0] === one && live.every((x) => peersOf(x).length <= peersOf(one).length),
    )
    expect(core.clients.guests.size).toBe(live.length)
    expect(live.length > 0 ? oldest : [undefined]).toContain(core.clients.guests.nextToEvict)
  }
})

test("guests' patterns count against ws-max-distinct-patterns only for guests", () => {
  const core = new TestCore({ 'ws-max-distinct-patterns': '3' })
  const [guest, user] = [guestToken(), userToken()].map((token) => arrive(core, '::1', token))
  const accepted = (page, prefix) =>
    [1, 2, 3, 4, 5].filter((at) => !page.send('PSUBSCRIBE', `${prefix}${at}*`).includes('-ERR'))
      .length
  expect([accepted(guest, 'a'), accepted(user, 'b')]).toEqual([3, 3])
})

test.each([
  ['guests with a backlog', 200_000, 20_000, 100, false, 35],
  ['idle guests', 20_000, 0, 300, false, 250],
  ['a stalled subscriber', 400_000, 0, 200, true, 200],
])('maxmemory-clients closes %s', (_who, otherBytes, guestBytes, count, isClosed, left) => {
  const core = new TestCore({ 'maxmemory-clients': '1mb' })
  core.eviction.start()
  const measure = (page, queryBytes) => {
    page.read()
    core.eviction.note(Object.assign(page.client, { queryBytes }))
  }
  const other = core.connect()
  measure(other, otherBytes)
  for (let at = 0; at < count; at++) measure(arrive(core, '192.0.2.1', guestToken()), guestBytes)
  expect([other.client.closed, core.clients.guests.size]).toEqual([isClosed, left])
})

test('maxmemory-clients closes no guest for a client that is larger than all of them', () => {
  const core = new TestCore({ 'maxmemory-clients': '1mb' })
  core.eviction.start()
  for (let at = 0; at < 20; at++) core.eviction.note(arrive(core, '192.0.2.1', guestToken()).client)
  const other = core.connect()
  for (let at = 0; at < 50_000 && !other.client.closed; at++) {
    other.send('SUBSCRIBE', `job:${at}`)
    core.eviction.note(other.client)
  }
  expect([other.client.closed, core.clients.guests.size]).toEqual([true, 20])
})
