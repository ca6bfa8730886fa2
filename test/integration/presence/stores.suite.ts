import { expect, test } from 'vitest'
import type { Launch } from '../../support/deployments.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, tokenOf } from '../../support/upstream/real-fleet.ts'
import type { Directives } from '../../support/core/settings.ts'

/** The tests that both stores of presence must pass. */
export function testPresenceStore(launch: Launch): void {
  async function bed(more: Directives = {}) {
    const ports = await launch({
      presence: [['room:*']],
      'notify-events': 'members occupancy sessions',
      ...more,
    })
    const [watcher, backend] = [
      await LineConnection.open(ports.first),
      await LineConnection.open(ports.backend),
    ]
    backend.raw.command('PSUBSCRIBE', '__respcast__:*')
    await backend.ask('PING')
    expect(await watcher.ask('PRESENCE', 'WATCH', 'room:1')).toEqual(['OK'])
    const join = async (sub: string, port = ports.second, info?: unknown) => {
      const token = await tokenOf(sub, 0, { presence: ['room:*'], info })
      const member = await LineConnection.open(port, token)
      member.raw.command('SUBSCRIBE', 'room:1')
      await member.ask('PING')
      return member
    }
    const users = () => Object.keys(watcher.view('room:1').members ?? { unknown: 0 }).toSorted()
    const events = (kinds: RegExp) =>
      backend
        .pushes('pmessage')
        .map(([, , channel = '', payload]) => `${channel.slice(13)} ${payload}`)
        .filter((event) => kinds.test(event))
    return { ports, watcher, join, users, events }
  }

  test('lists a user once, with info from its token and state from any of its tabs', async () => {
    const { ports, watcher, join, events } = await bed()
    const members = () => watcher.view('room:1').members
    await eventually(members).toEqual({})
    const first = await join('ann', ports.first, { name: 'Änn' })
    const second = await join('ann', ports.second, { name: 'Änn' })
    await join('bob')
    const info = Buffer.from('{"name":"Änn"}').toString('latin1')
    await eventually(members).toEqual({ 'jwt:ann': [info, null], 'jwt:bob': [null, null] })
    expect(await second.ask('PRESENCE', 'SET', 'room:1', '1 - \xff')).toEqual(['OK'])
    await first.ask('AUTH', 'jwt', await tokenOf('ann', 0, { info: 7 }))
    await eventually(() => members()?.['jwt:ann']).toEqual(['7', '1 - \xff'])
    expect(await watcher.ask('PRESENCE', 'COUNT', 'room:1', 'room:2')).toEqual(['2', '0'])

    first.raw.command('UNSUBSCRIBE')
    await first.ask('PING')
    expect(await first.ask('PRESENCE', 'UNWATCH')).toEqual(['OK'])
    expect(await watcher.ask('PRESENCE', 'COUNT', 'room:1')).toEqual(['2'])
    second.raw.command('UNSUBSCRIBE')
    await eventually(members).toEqual({ 'jwt:bob': [null, null] })
    await eventually(() => events(/^(join|leave|occupied|vacated)/)).toEqual([
      'occupied:room:1 ',
      'join:room:1 jwt:ann',
      'join:room:1 jwt:bob',
      'leave:room:1 jwt:ann',
    ])
  })

  test('clears a state after its TTL, unless a later write has replaced the TTL', async () => {
    const { ports, watcher, join } = await bed()
    const members = () => watcher.view('room:1').members
    const writes = {
      removed: ['a PX 3000', 'a'],
      extended: ['b px 3000', 'b PX 86400000'],
      shortened: ['c PX 86400000', 'c PX 3000'],
      expired: ['away', 'd PX 3000'],
    }
    for (const [sub, states] of Object.entries(writes)) {
      const member = await join(sub, ports.first, 1)
      for (const state of states) {
        expect(await member.ask('PRESENCE', 'SET', 'room:1', ...state.split(' '))).toEqual(['OK'])
      }
    }
    const expected = {
      'jwt:removed': ['1', 'a'],
      'jwt:extended': ['1', 'b'],
      'jwt:shortened': ['1', null],
      'jwt:expired': ['1', null],
    }
    // A change, so that the states are not null merely because the watcher has not seen them yet.
    await (await join('last')).ask('PRESENCE', 'SET', 'room:1', 'e')
    await eventually(members).toEqual({ ...expected, 'jwt:last': [null, 'e'] })
  })

  test('sets a state with NX only if the member has none', async () => {
    const { ports, watcher, join } = await bed()
    const [first, second] = [await join('ann', ports.first), await join('ann', ports.second)]
    const set = async (tab: LineConnection, ...args: string[]) =>
      (await tab.ask('PRESENCE', 'SET', 'room:1', ...args))[0] === 'OK'
    expect(await set(first, 'a', 'nx', 'PX', '1')).toBe(true)
    await eventually(() => set(second, '', 'NX')).toBe(true)
    expect(await set(first, 'b', 'PX', '1', 'NX')).toBe(false)
    // Expires after the TTL that was not set would have.
    await set(await join('bob'), 'c', 'PX', '1')
    await set(await join('cy'), 'd')
    await eventually(() => watcher.view('room:1').members).toEqual({
      'jwt:ann': [null, ''],
      'jwt:bob': [null, null],
      'jwt:cy': [null, 'd'],
    })
  })

  test('shows nothing of a reload, and a leave after the grace period', async () => {
    const { ports, join, users, events } = await bed({ 'presence-grace': '3' })
    const before = await join('ann', ports.first)
    await eventually(users).toEqual(['jwt:ann'])
    before.raw.destroy()
    await eventually(() => events(/^disconnect/)).toHaveLength(1)
    const after = await join('ann', ports.second)
    after.raw.destroy()
    await eventually(users).toEqual([])
    await eventually(() => events(/^(join|leave|vacated)/)).toEqual([
      'join:room:1 jwt:ann',
      'leave:room:1 jwt:ann',
      'vacated:room:1 ',
    ])
  })

  test('removes revoked members without grace, also during it', async () => {
    const { watcher, join, users, events } = await bed({ 'presence-grace': '3600' })
    const [, , carol, dave] = [
      await join('ann'),
      await join('bob'),
      await join('carol'),
      await join('dave'),
    ]
    dave.raw.command('SUBSCRIBE', 'room:2')
    await dave.ask('PING')
    carol.raw.destroy()
    await eventually(() => events(/^disconnect/)).toHaveLength(1)
    await watcher.ask('TOKEN', 'REVOKE', 'SUB', 'ann')
    await watcher.ask('TOKEN', 'REVOKE', 'SUB', 'carol')
    await watcher.ask('TOKEN', 'REVOKE', 'CHANNEL', 'room:1', 'FOR', 'SUB', 'dave', 'PERSIST')
    await eventually(users).toEqual(['jwt:bob'])
    // The connection was closed for room:1 alone.
    expect(await watcher.ask('PRESENCE', 'COUNT', 'room:2')).toEqual(['1'])
    await eventually(() => events(/^disconnect:jwt:ann/)[0] ?? '').toMatch(
      / {"id":"\d+","transport":"tcp","reason":"revoked"}$/,
    )
  })

  test('turns a large room into a count, and back', async () => {
    const { watcher, join, users } = await bed({ 'presence-max-list': '3' })
    const members = await Promise.all(['a', 'b', 'c', 'd'].map((sub) => join(sub)))
    await eventually(() => watcher.view('room:1')).toMatchObject({ count: 4, members: undefined })
    const scanned: string[] = []
    let cursor = '0'
    do {
      const [next = '', ...page] = await watcher.ask(
        'PRESENCE',
        'SCAN',
        'room:1',
        cursor,
        'COUNT',
        '3',
      )
      scanned.push(...page)
      cursor = next
    } while (cursor !== '0')
    expect(scanned.toSorted()).toEqual(['jwt:a', 'jwt:b', 'jwt:c', 'jwt:d'])
    members[0]?.raw.command('UNSUBSCRIBE')
    await eventually(() => watcher.view('room:1')).toMatchObject({ count: 3, members: undefined })
    members[1]?.raw.command('UNSUBSCRIBE')
    await eventually(users).toEqual(['jwt:c', 'jwt:d'])
  })

  test('rejects what the contract forbids', async () => {
    const { watcher, join } = await bed()
    const ann = await join('ann')
    for (const [connection, command, error] of [
      [ann, 'PRESENCE SET room:2 x', 'NOTMEMBER subscribe first'],
      [watcher, 'PRESENCE SET room:1 x', 'NOTMEMBER subscribe first'],
      [ann, `PRESENCE SET room:1 ${'x'.repeat(513)}`, 'ERR state is larger than 512 bytes'],
      [ann, 'PRESENCE SET room:2 x PX 1 NX', 'NOTMEMBER subscribe first'],
      [ann, 'PRESENCE SET room:1 x PX', 'ERR syntax error'],
      [ann, 'PRESENCE SET room:1 x XX', 'ERR syntax error'],
      ...['0', '-1', '1.5', 'NX', '86400001'].map(
        (ms) =>
          [
            ann,
            `PRESENCE SET room:1 x PX ${ms}`,
            'ERR PX must be an integer from 1 to 86400000 (milliseconds)',
          ] as const,
      ),
      [watcher, 'PRESENCE WATCH news', "NOPRESENCE no presence rule matches 'news'"],
      [ann, 'PRESENCE COUNT room:1 user:1', 'NOPERM No permissions to access a channel'],
      [watcher, 'PRESENCE SCAN room:1 x', 'ERR invalid cursor'],
      [ann, 'SUBSCRIBE __respcast__:join:room:1', 'NOPERM No permissions to access a channel'],
      [
        watcher,
        'PUBLISH __respcast__:join:room:1 x',
        "ERR channels that begin with '__respcast__:' are reserved for events",
      ],
    ] as const) {
      expect(await connection.ask(...command.split(' '))).toEqual([error])
    }
  })

  test('repeats each event as JSON on the feed', async () => {
    const { join, events } = await bed({ 'notify-events': 'members occupancy sessions feed' })
    const feed = () => events(/^events /).map((event) => JSON.parse(event.slice(7)) as unknown)
    const ann = await join('ann')
    ann.raw.command('UNSUBSCRIBE', 'room:1')
    await eventually(feed).toHaveLength(5)
    expect(feed()).toEqual([
      { type: 'connect', user: 'jwt:ann', id: expect.any(String) as unknown, transport: 'tcp' },
      { type: 'occupied', channel: 'room:1' },
      { type: 'join', channel: 'room:1', user: 'jwt:ann' },
      { type: 'leave', channel: 'room:1', user: 'jwt:ann' },
      { type: 'vacated', channel: 'room:1' },
    ])
    expect(events(/^(?!events )/)).toHaveLength(5)
  })

  test('hides events from a token session that listens to everything', async () => {
    const { join, events } = await bed()
    const spy = await join('spy')
    spy.raw.command('PSUBSCRIBE', '*')
    await spy.ask('PING')
    await join('ann')
    await eventually(() => events(/jwt:ann/)).toHaveLength(2)
    await spy.ask('PUBLISH', 'news', 'last')
    await eventually(() => spy.pushes('pmessage')).toEqual([['pmessage', '*', 'news', 'last']])
  })
}
