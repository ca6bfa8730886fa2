/** Presence across the streams of an SSE socket. The replies to single commands are in `integration/imitation`. */
import { describe, expect, test } from 'vitest'
import { systemClock, type Clock } from '../../../../server/foundation/base/clock.ts'
import { byteString } from '../../../../shared/base/bytes.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { offerSubprotocols } from '../../../../shared/protocol/subprotocol.ts'
import { Link } from '../../../../web/client/connection/link.ts'
import { opener as eventsOpener } from '../../../../web/client/fallback/event-socket.ts'
import { ENVIRONMENT } from '../../../support/client/browser-client.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { connectByEvents } from '../../../support/client/fallback-client.ts'
import { LineConnection } from '../../../support/wire/line-connection.ts'
import { opener } from '../../../support/wire/opened.ts'
import { PresenceView } from '../../../support/client/presence-view.ts'
import { eventually, tokenOf } from '../../../support/upstream/real-fleet.ts'
import type { Directives } from '../../../support/core/settings.ts'

const open = opener()

const NAMES = ['room:*', 'news']
const GRANTS = { channels: NAMES, presence: NAMES }

function textOf(value: RespValue | undefined): unknown {
  return value instanceof Uint8Array ? byteString(value) : value
}

async function peerOf(url: string) {
  const { clock } = ENVIRONMENT
  const view = new PresenceView()
  const pushes: unknown[][] = []
  let isOpen = false
  const protocols = offerSubprotocols(await tokenOf('ann', 0, GRANTS))
  const link = new Link(clock, eventsOpener(clock), url, protocols, {
    opened: () => (isOpen = true),
    pushed: (kind, items) => {
      pushes.push([kind, textOf(items[1])])
      if (kind === 'presence') view.apply(items)
    },
    closed: () => (isOpen = false),
    failed: (error) => expect.unreachable(String(error)),
  })
  open.onEnd(() => link.drop())
  await eventually(() => isOpen).toBe(true)
  /** @param confirmed The names that pushes confirm. */
  const call = async (command: string, ...confirmed: string[]): Promise<unknown> =>
    link
      .call(command.split(' '), new Set(confirmed))
      .then(textOf, (error: Error) => `-${error.message}`)
  const countOf = (kind: string): number => pushes.filter(([word]) => word === kind).length
  return { view, pushes, call, countOf }
}

async function bed(more: Directives = {}, clock: Clock = systemClock) {
  const directives = {
    presence: [['room:*'], ['secret:*']],
    history: 'room:*',
    'notify-events': 'members',
    'ws-revocation': 'unsubscribe',
    ...more,
  }
  const server = await open.server({ directives, clock })
  const admin = await LineConnection.open(server.port)
  admin.raw.command('PSUBSCRIBE', '__respcast__:*')
  await admin.ask('PING')
  const events = async (): Promise<unknown[]> => {
    await admin.ask('PING')
    return admin.pushes('pmessage').map(([, , channel]) => channel?.slice('__respcast__:'.length))
  }
  return { server, admin, events }
}

describe('PRESENCE over server-sent events', () => {
  test('keeps the member and its state while streams are replaced', async () => {
    const { server, events } = await bed()
    const { call, view } = await peerOf(server.wsUrl)
    await call('SUBSCRIBE room:7', 'room:7')
    await call('PRESENCE SET room:7 away')
    expect(await call(`AUTH jwt ${await tokenOf('ann', 0, { ...GRANTS, info: 1 })}`)).toBe('OK')
    await call('SUBSCRIBE news', 'news')
    expect(await call('SUBSCRIBE secret:1', 'secret:1')).toMatch(/^-NOPERM /)
    await call('PRESENCE WATCH room:7')
    await eventually(() => view.members).toEqual({ 'jwt:ann': ['1', 'away'] })
    expect(await events()).toEqual(['join:room:7'])
  })

  test.each([
    ['SUBSCRIBE room:7', 'UNSUBSCRIBE room:7'],
    ['XSUBSCRIBE STREAMS room:7 $', 'XUNSUBSCRIBE room:7'],
  ])('leaves only the room that it gives up after %s', async (subscribe, unsubscribe) => {
    const clock = new FakeClock(Date.now())
    const { server, events } = await bed({ 'presence-grace': '1' }, clock)
    const { call } = await peerOf(server.wsUrl)
    await call('SUBSCRIBE room:8', 'room:8')
    await call(subscribe, 'room:7')
    await call(unsubscribe, 'room:7')
    // Answered once the new stream is open, so that the grace cannot end between two streams.
    await call('PING')
    await eventually(() => {
      clock.advance(1_500)
      return events()
    }).toEqual(['join:room:8', 'join:room:7', 'leave:room:7'])
  })

  test('keeps its stream when it gives up another channel, or a room is revoked', async () => {
    const { server, admin } = await bed()
    const { call, pushes, countOf } = await peerOf(server.wsUrl)
    await call('SUBSCRIBE news room:7 room:8', 'news', 'room:7', 'room:8')
    await call('PRESENCE WATCH room:7')
    const gaps = countOf('gap')
    await admin.ask('TOKEN', 'REVOKE', 'CHANNEL', 'room:7', 'PERSIST')
    await eventually(() => pushes).toContainEqual(['unwatch', 'room:7'])
    await call('UNSUBSCRIBE news', 'news')
    await call('PING')
    expect(countOf('gap')).toBe(gaps)
  })

  test('answers NOPRESENCE where the server has no presence rule', async () => {
    const { call } = await peerOf((await open.server()).wsUrl)
    expect(await call('PRESENCE SET room:7 x')).toMatch(/^-NOPRESENCE /)
  })
})

describe('client.presence over server-sent events', () => {
  test('shows a join, a state and a leave, and nothing for a new stream', async () => {
    const { server, admin } = await bed({ 'presence-grace': '60' })
    const connect = async (sub: string) => {
      const token = await tokenOf(sub, 0, { ...GRANTS, info: { name: `${sub}é` } })
      const client = connectByEvents(server.wsUrl, { token })
      open.onEnd(() => client.close())
      return client
    }
    const [ann, bob] = [await connect('ann'), await connect('bob')]
    const seen: string[] = []
    const room = bob.presence('room:7', {
      on: {
        change: ({ joined, left }) =>
          seen.push(...joined.map(({ user }) => `+${user}`), ...left.map(({ user }) => `-${user}`)),
      },
    })
    await room.ready
    const subscription = ann.subscribe('room:7')
    const own = ann.presence('room:7', { countOnly: true })
    await Promise.all([subscription.ready, own.ready])
    await own.setState('typing…')
    await Promise.all([ann.subscribe('news').ready, bob.subscribe('news').ready])
    await expect(bob.presence('news').ready).rejects.toMatchObject({ prefix: 'NOPRESENCE' })
    await expect(room.setState('x')).rejects.toMatchObject({ prefix: 'NOTMEMBER' })
    await eventually(() => room.members?.get('jwt:ann')).toEqual({
      user: 'jwt:ann',
      subject: 'ann',
      info: { name: 'anné' },
      state: 'typing…',
    })
    await eventually(() => own.count).toBe(1)
    await admin.ask('CONFIG', 'SET', 'presence-grace', '1')
    await subscription.unsubscribe()
    await eventually(() => room.count).toBe(0)
    expect(seen).toEqual(['+jwt:ann', '-jwt:ann'])
  })
})
