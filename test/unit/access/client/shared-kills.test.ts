import { describe, expect, test } from 'vitest'
import { KEPT_KILLS, SharedKills } from '../../../../server/access/client/shared-kills.ts'
import { TestCore } from '../../../support/core/test-core.ts'

/** The clock of the upstream, which is not that of this gateway. */
const UPSTREAM_MS = 5_000_000

function gateway() {
  const core = new TestCore()
  const startMs = core.clock.monotonicMs()
  const upstreamMs = () => UPSTREAM_MS + core.clock.monotonicMs() - startMs
  const part = new SharedKills(core.clients, core.clock, upstreamMs)
  const kill = (order: object | string, atMs = upstreamMs()) =>
    part.apply([
      {
        key: 'k:2:0',
        version: 1,
        uuid: '',
        value: `${atMs} ${typeof order === 'string' ? order : JSON.stringify(order)}`,
      },
    ])
  return { core, part, kill, upstreamMs }
}

describe('CLIENT KILL of another gateway', () => {
  test('closes the connections that pass all of its filters, and counts them', () => {
    const { core, kill } = gateway()
    const [one, two, three] = [core.connect(), core.connect(), core.connect({ transport: 'unix' })]
    two.send('SUBSCRIBE', 'news')
    expect(kill({ type: 'normal', transport: 'tcp' })).toBe(1)
    expect([one, two, three].map(({ client }) => client.closed)).toEqual([true, false, false])
    expect(kill({})).toBe(2)
  })

  test.each([
    [{ id: 2 }, [2]],
    [{ addr: '10.0.0.2:2' }, [2]],
    [{ laddr: '127.0.0.1:6380' }, [1, 2, 3]],
    [{ user: 'ann' }, [3]],
    [{ type: 'pubsub' }, [1]],
    [{ type: 'replica' }, []],
    [{ sub: '42' }, []],
    [{ skip: 1 }, [2, 3]],
    [{ skip: 1, user: 'default' }, [2]],
  ])('by %j', (order, killed) => {
    const { core, kill } = gateway()
    core.setUser('ann', 'on nopass +@all')
    const clients = [core.connect(), core.connect({ address: '10.0.0.2:2' }), core.connect()]
    clients[0]?.send('SUBSCRIBE', 'news')
    clients[2]?.send('AUTH', 'ann', 'x')
    expect(kill(order)).toBe(killed.length)
    const closed = clients.filter(({ client }) => client.closed).map(({ client }) => client.id)
    expect(closed).toEqual(killed)
  })

  test('spares connections that are younger than the order, so that a replay kills nothing new', () => {
    const { core, kill, upstreamMs } = gateway()
    const old = core.connect()
    core.clock.advance(500)
    const atMs = upstreamMs()
    // Clocks of two gateways differ by no more than that.
    core.clock.advance(1_000)
    const same = core.connect()
    core.clock.advance(1)
    const young = core.connect()
    core.clock.advance(60_000)
    expect(kill({}, atMs)).toBe(2)
    expect([old, same, young].map(({ client }) => client.closed)).toEqual([true, true, false])
    expect(kill({}, atMs)).toBe(0)
  })

  test('is taken as given now where the clock of the upstream seems to be behind it', () => {
    const { core, kill, upstreamMs } = gateway()
    core.connect()
    expect(kill({}, upstreamMs() + 3_000)).toBe(1)
  })

  test('reckons MAXAGE from the time of the order', () => {
    const { core, kill, upstreamMs } = gateway()
    const [old] = [core.connect(), core.clock.advance(3_000)]
    const young = core.connect()
    const atMs = upstreamMs() + 2_000
    core.clock.advance(10_000)
    expect(kill({ maxAge: 5 }, atMs)).toBe(1)
    expect([old.client.closed, young.client.closed]).toEqual([true, false])
  })

  test.each([
    ['no JSON', '{'],
    ['no object', '[]'],
    ['nothing', 'null'],
    ['a filter that this version does not know', '{"zone":"eu"}'],
    ['a filter of objects', '{"__proto__":1,"constructor":"x"}'],
    ['an id that is none', '{"id":"1"}'],
    ['an age that is none', '{"maxAge":0}'],
    ['a type that is none', '{"type":"foo"}'],
    ['a name that is none', '{"user":7}'],
  ])('kills nobody if it is %s, and is not understood', (_title, order) => {
    const { core, kill, part } = gateway()
    const client = core.connect()
    expect(part.accepts('2:0', `1 ${order}`)).toBe(false)
    expect(kill(order)).toBe(0)
    expect(client.client.closed).toBe(false)
  })

  test('is understood with all filters that this version knows', () => {
    const { part } = gateway()
    expect(part.accepts('2:0', '1 {"id":2,"type":"pubsub","sub":"42","skip":1}')).toBe(true)
  })

  test('is kept, so that it can be committed anew', () => {
    const { kill, part } = gateway()
    kill({ sub: '42' })
    expect([[...part.names()], part.valueOf('2:0')]).toEqual([['2:0'], '5000000 {"sub":"42"}'])
  })
})

test('A kill of this gateway replaces its oldest once all of its names are taken', () => {
  const { core, part } = gateway()
  const keys = Array.from({ length: KEPT_KILLS + 2 }, () => {
    core.clock.advance(1)
    return part.keep({}, 7).key
  })
  expect([new Set(keys).size, ...keys.slice(-2)]).toEqual([KEPT_KILLS, 'k:7:0', 'k:7:1'])
})
