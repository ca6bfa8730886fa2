/** History across the streams of an SSE socket. The replies to single commands are in `integration/imitation`. */
import { describe, expect, test } from 'vitest'
import { byteString } from '../../../../shared/base/bytes.ts'
import { formatPosition } from '../../../../shared/protocol/position.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { offerSubprotocols } from '../../../../shared/protocol/subprotocol.ts'
import { Link } from '../../../../web/client/connection/link.ts'
import { opener as eventsOpener } from '../../../../web/client/fallback/event-socket.ts'
import { ENVIRONMENT } from '../../../support/client/browser-client.ts'
import { connectByEvents } from '../../../support/client/fallback-client.ts'
import { eventually, nextTurn, opener } from '../../../support/wire/opened.ts'
import type { TestGateway } from '../../../support/server.ts'
import { TcpProxy } from '../../../support/topologies/tcp-proxy.ts'

const open = opener()

const GRANTS = { channels: ['room:*', 'news'] }

function textsOf(value: RespValue): unknown {
  if (value instanceof Uint8Array) return byteString(value)
  return Array.isArray(value) ? value.map(textsOf) : value
}

class Peer {
  readonly link: Link
  readonly pushes: string[][] = []
  isOpen = false

  constructor(url: string, token: string) {
    const { clock } = ENVIRONMENT
    this.link = new Link(clock, eventsOpener(clock), url, offerSubprotocols(token), {
      opened: () => (this.isOpen = true),
      pushed: (_kind, items) => this.pushes.push(items.map(textsOf) as string[]),
      closed: () => (this.isOpen = false),
      failed: (error) => expect.unreachable(String(error)),
    })
    open.onEnd(() => this.link.drop())
  }

  static async of(url: string, token: string): Promise<Peer> {
    const peer = new Peer(url, token)
    await eventually('it is open', () => peer.isOpen)
    return peer
  }

  /** @param confirmed The names that pushes confirm. */
  async call(command: string, ...confirmed: string[]): Promise<unknown> {
    return textsOf(await this.link.call(command.split(' '), new Set(confirmed)))
  }

  of(kind: string): string[][] {
    return this.pushes.filter(([word]) => word === kind).map(([, ...rest]) => rest)
  }

  payloads(channel: string): unknown[] {
    return this.of('xmessage').flatMap(([name, payload]) => (name === channel ? [payload] : []))
  }
}

async function bed(): Promise<[TestGateway, Peer, (number: number) => string]> {
  const history = [['room:*', 'count', '10000', 'sender', 'yes']]
  const server = await open.server({ directives: { history, 'ws-revocation': 'unsubscribe' } })
  const peer = await Peer.of(server.wsUrl, await server.mint('42', GRANTS))
  return [server, peer, (number) => formatPosition({ ...server.core.history.head, number })]
}

async function publish(server: TestGateway, channel: string, ...payloads: string[]): Promise<void> {
  for (const payload of payloads)
    await server.core.publish('channel', Buffer.from(channel), Buffer.from(payload))
}

describe('XSUBSCRIBE', () => {
  test('starts each channel where it asks to, and reports a position only for all of them', async () => {
    const [server, peer, at] = await bed()
    for (const room of [1, 2, 3, 4, 5]) await publish(server, `room:${room}`, 'a', 'b', 'c')
    await Promise.all([
      peer.call(`XSUBSCRIBE COUNT 2 STREAMS room:1 room:2 + ${at(5)}`, 'room:1', 'room:2'),
      peer.call('XSUBSCRIBE LATEST STREAMS room:3 0', 'room:3'),
      peer.call('XSUBSCRIBE STREAMS room:4 room:5 $ 1-1', 'room:4', 'room:5'),
    ])
    await eventually('a position', () => peer.of('xposition').length > 0)
    const before = peer.pushes.slice(
      0,
      peer.pushes.findIndex(([kind]) => kind === 'xposition'),
    )
    expect(
      before
        .filter(([kind]) => kind !== 'token' && kind !== 'xsenders')
        .toSorted((a, b) => a.join().localeCompare(b.join())),
    ).toEqual([
      ['xgap', 'room:5', at(15)],
      ['xmessage', 'room:1', 'b', at(2), null],
      ['xmessage', 'room:1', 'c', at(3), null],
      ['xmessage', 'room:2', 'c', at(6), null],
      ['xmessage', 'room:3', 'c', at(9), null],
    ])
  })

  test('loses and repeats nothing while tokens and channels change under load', async () => {
    const [server, peer] = await bed()
    const sent: string[] = []
    const done = new AbortController()
    await peer.call('XSUBSCRIBE STREAMS room:a room:b $ $', 'room:a', 'room:b')
    const publishing = (async () => {
      for (; !done.signal.aborted && sent.length < 9000; await nextTurn()) {
        const payload = String(sent.length)
        sent.push(payload)
        await publish(server, 'room:a', payload)
        await publish(server, 'room:b', payload)
      }
    })()
    for (let round = 0; round < 8; round++) {
      await peer.call(`XSUBSCRIBE STREAMS room:${round} $`, `room:${round}`)
      await peer.call(`AUTH jwt ${await server.mint('42', GRANTS)}`)
      await expect(peer.call('XSUBSCRIBE STREAMS news $', 'news')).rejects.toThrow(/^NOHISTORY /)
      await peer.call(`XUNSUBSCRIBE room:${round}`, `room:${round}`)
    }
    done.abort()
    await publishing
    await eventually('all messages', () => peer.payloads('room:b').length >= sent.length)
    expect(sent.length).toBeGreaterThan(8)
    expect([peer.payloads('room:a'), peer.payloads('room:b')]).toEqual([sent, sent])
    expect([peer.of('xgap'), peer.of('gap')]).toEqual([[], []])
  })

  test('reports a revoked channel', async () => {
    const [server, peer] = await bed()
    await peer.call('XSUBSCRIBE STREAMS room:2 $', 'room:2')
    const admin = await open.tcp(server)
    admin.command('TOKEN', 'REVOKE', 'CHANNEL', 'room:2', 'FOR', 'SUB', '42', 'TTL', '60')
    await eventually('the revocation', () => peer.of('xunsubscribe').length > 0)
    expect(peer.of('xunsubscribe')).toEqual([['room:2', 0]])
  })
})

test('XPOSITION answers NOHISTORY where the server has no history route', async () => {
  const plain = await open.server()
  const other = await Peer.of(plain.wsUrl, await plain.mint('42', GRANTS))
  await expect(other.call('XPOSITION')).rejects.toThrow(/^NOHISTORY /)
})

test('the client resumes across a token refresh and an outage, and joins a later subscriber', async () => {
  const server = await open.server({ directives: { history: 'room:*' } })
  const proxy = await TcpProxy.start(server.httpPort)
  open.onEnd(() => proxy.stop())
  const client = connectByEvents(`ws://127.0.0.1:${proxy.port}/ws`, {
    token: () => server.mint('42', GRANTS),
    resume: true,
    reconnect: { baseMs: 10, maxMs: 20 },
  })
  open.onEnd(() => client.close())
  const first: string[] = []
  const later: string[] = []
  const news: string[] = []
  await publish(server, 'room:1', 'a', 'b')
  const room = client.subscribe('room:1', (one) => first.push(one.text()), { from: { last: 1 } })
  room.addEventListener('gap', () => first.push('gap'))
  const plain = client.subscribe('news', (one) => news.push(one.text()))
  await Promise.all([room.ready, plain.ready])
  await Promise.all([client.refreshToken(), publish(server, 'room:1', 'c')])
  await proxy.stop()
  await publish(server, 'room:1', 'd', 'e')
  await proxy.accept()
  await eventually('the replay', () => first.length >= 4)
  await client.subscribe('room:1', (one) => later.push(one.text()), { from: 'start' }).ready
  await eventually('news is subscribed', () => plain.status === 'live')
  await publish(server, 'news', 'n')
  await publish(server, 'room:1', 'f')
  await eventually('the last message', () => later.includes('f') && news.length > 0)
  expect([first.join(''), later.join(''), news]).toEqual(['bcdef', 'abcdef', ['n']])
})
