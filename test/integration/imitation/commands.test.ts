/** The server and its imitations give the same answers to the same commands. */
import { describe, expect, test } from 'vitest'
import { bytesOfString, byteString } from '../../../shared/base/bytes.ts'
import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { offerSubprotocols } from '../../../shared/protocol/subprotocol.ts'
import { environmentOf } from '../../../web/client/browser-environment.ts'
import { Link } from '../../../web/client/connection/link.ts'
import type { OpenSocket } from '../../../web/client/environment.ts'
import { opener as eventsOpener } from '../../../web/client/fallback/event-socket.ts'
import { commandOf } from '../../../web/client/imitation/commands.ts'
import { TestServer } from '../../../web/testing/index.ts'
import { ENVIRONMENT } from '../../support/client/browser-client.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { opener, sharedServer } from '../../support/wire/opened.ts'
import { PresenceView } from '../../support/client/presence-view.ts'
import { tokenOf } from '../../support/upstream/real-fleet.ts'
import { openerOf } from '../../unit/web/client/support/fake-tabs.ts'
import { SCRIPTS, type Step } from './scripts.ts'

const open = opener()
const real = sharedServer({
  directives: { history: [['log:*', 'count', '3', 'sender', 'yes']], presence: 'room:*' },
})
let scopes = 0
const { clock } = ENVIRONMENT
const SOON = { interval: 2 }

/** A server, or an imitation with whatever is behind it. */
interface Peer {
  readonly url: string
  readonly token: string
  /** The position that a script calls `@0`. */
  readonly start: { readonly epoch: number; readonly number: number }
  /** Added to the names of a script's channels and user, which keeps it apart from others on the same server. */
  readonly scope: string
  readonly openSocket: OpenSocket
  publish(channel: string, payload: string): unknown
  erase(channel: string): unknown
}

async function realServer(openSocket: OpenSocket): Promise<Peer> {
  const scope = `scope${scopes++}-`
  const backend = await LineConnection.open(real.port)
  const names = ['log', 'room', 'news'].map((kind) => `${kind}:${scope}*`)
  return {
    url: real.wsUrl,
    token: await tokenOf(`${scope}ann`, 0, { channels: names, presence: names }),
    start: { ...real.core.history.head },
    scope,
    openSocket,
    publish: (channel, payload) => backend.ask('PUBLISH', channel, payload),
    erase: (channel) => backend.ask('XTRIM', channel, 'MAXLEN', '0'),
  }
}

const hub = (): Promise<Peer> => realServer(openerOf(clock, ENVIRONMENT.openSocket))

/** The hub must then serve each start from the history, because the server ignores it. */
async function busyHub(): Promise<Peer> {
  const peer = await hub()
  const tab = await Session.open(peer)
  await tab.run(['XSUBSCRIBE WITHTIME STREAMS log:1 $', 'xsubscribe log:1 #', 'xposition @0'])
  return peer
}

function testServer(): Peer {
  const server = new TestServer({
    history: { 'log:*': { count: 3, sender: true } },
    presence: ['room:*'],
    login: (token) => (token === 'ann' ? 'jwt:ann' : undefined),
  })
  server.deny('secret:*')
  return {
    url: 'ws://test/ws',
    token: 'ann',
    start: { epoch: Number(server.position.split('-')[0]), number: 0 },
    scope: '',
    openSocket: environmentOf(server.WebSocket).openSocket,
    publish: (channel, payload) => server.publish(bytesOfString(channel), bytesOfString(payload)),
    erase: (channel) => server.trim(channel),
  }
}

const PEERS: Readonly<Record<string, () => Peer | Promise<Peer>>> = {
  'the server': () => realServer(ENVIRONMENT.openSocket),
  'the SSE socket': () => realServer(eventsOpener(clock)),
  'the tab hub': hub,
  'the tab hub with a second tab': busyHub,
  TestServer: testServer,
}

function wordsOf(value: RespValue): string[] {
  if (value === null) return ['nil']
  if (value instanceof Uint8Array) return [byteString(value)]
  if (isError(value)) return [`-${value.message}`]
  return Array.isArray(value) ? value.flatMap(wordsOf) : [`${value as string | number}`]
}

/** Pushes about the connection. An SSE socket reports a `gap` for each new stream, and only the server offers a `pipeline`. */
const UNRELATED = new Set(['token', 'lag', 'gap', 'pipeline', 'xsenders'])

class Session {
  readonly #peer: Peer
  readonly #link: Link
  readonly #rooms = new Map<string, PresenceView>()
  #pushes: string[] = []
  #isOpen = false
  /** An `xposition` can come at any time, so only the one that ends an expected replay counts. */
  #replay: 'none' | 'requested' | 'confirmed' = 'none'

  private constructor(peer: Peer) {
    this.#peer = peer
    this.#link = new Link(clock, peer.openSocket, peer.url, offerSubprotocols(peer.token), {
      opened: () => (this.#isOpen = true),
      pushed: (kind, items) => this.#pushed(kind, items),
      closed: (code, reason) => this.#pushes.push(`closed ${code} ${reason}`),
      failed: (error) => this.#pushes.push(String(error)),
    })
    open.onEnd(() => this.#link.drop(1000))
  }

  static async open(peer: Peer): Promise<Session> {
    const session = new Session(peer)
    await expect.poll(() => session.#isOpen, SOON).toBe(true)
    return session
  }

  /** @returns The reply, and then all pushes since the last step: a publisher's own message may precede its reply. */
  async run([command, ...expected]: Step): Promise<string[]> {
    const [name = '', channel = '', ...rest] = this.#scoped(command).split(' ')
    const options = { ...SOON, message: command }
    if (name === 'room') {
      await expect.poll(() => [this.#shown(channel)], options).toEqual(expected)
      return [this.#shown(channel)]
    }
    let reply: string[] = []
    if (name === 'backend') for (const payload of rest) await this.#peer.publish(channel, payload)
    else if (name === 'erase') await this.#peer.erase(channel)
    else reply = await this.#send(command, expected)
    const lines = (): string[] => [...reply, ...this.#pushes]
    await expect.poll(() => lines().slice(0, expected.length), options).toEqual(expected)
    return [...reply, ...this.#pushes.splice(0)]
  }

  /** @returns The reply, or nothing if pushes confirm the command. */
  #send(command: string, expected: readonly string[]): Promise<string[]> {
    const { token } = this.#peer
    const [name = '', ...args] = this.#scoped(command).split(' ')
    const keys = expected.flatMap((line) => {
      const [kind, key = ''] = this.#scoped(line).split(' ')
      return kind === name.toLowerCase() ? key.replace(/^nil$/, '') : []
    })
    const names = new Set(keys)
    if (expected.some((line) => line.startsWith('xposition'))) this.#replay = 'requested'
    return new Promise((resolve) => {
      this.#link.send([name, ...args.map((arg) => bytesOfString(arg === 'TOKEN' ? token : arg))], {
        names,
        replied: (value) => resolve([this.#lineOf(value)]),
        confirmed: (_key, { items }) => {
          this.#pushes.push(this.#lineOf(items))
          if (names.size > 0) return
          if (this.#replay === 'requested') this.#replay = 'confirmed'
          resolve([])
        },
        lost: () => resolve(['lost']),
      })
    })
  }

  #pushed(kind: string, items: readonly RespValue[]): void {
    if (kind === 'presence') {
      const channel = wordsOf(items[1] ?? null).join()
      const view = this.#rooms.get(channel) ?? new PresenceView()
      this.#rooms.set(channel, view)
      view.apply(items)
    } else if (kind === 'xposition' ? this.#replay === 'confirmed' : !UNRELATED.has(kind)) {
      if (kind === 'xposition') this.#replay = 'none'
      this.#pushes.push(this.#lineOf(items))
    }
  }

  /** A peer may send a snapshot in place of a change. */
  #shown(channel: string): string {
    const { count, members = {} } = this.#rooms.get(channel) ?? {}
    const states = Object.entries(members).map(([user, [, state]]) => `${user} ${state ?? 'nil'}`)
    return [count, ...states].join(' ').replaceAll(this.#peer.scope, '')
  }

  /** Puts the peer's names and positions into a line of a script. */
  #scoped(line: string): string {
    const { scope, start } = this.#peer
    return line
      .replaceAll(/\b(log|room|news|jwt):/g, `$&${scope}`)
      .replaceAll(/@(\d+)/g, (_, number) => `${start.epoch}-${start.number + Number(number)}`)
  }

  #lineOf(value: RespValue): string {
    const { scope, start } = this.#peer
    return wordsOf(value)
      .join(' ')
      .replaceAll(scope, '')
      .replaceAll(
        new RegExp(`${start.epoch}-(\\d+)`, 'g'),
        (_, number) => `@${number - start.number}`,
      )
      .replaceAll(/\b\d{13}\b/g, 'T')
      .replace(/^([psx]?(?:un)?subscribe \S+) \d+$/, '$1 #')
      // The server says what is wrong with a token, which a TestServer does not read.
      .replace(/^-WRONGPASS .*/, '-WRONGPASS')
      // HTTP calls the id an Idempotency-Key.
      .replace(/^-KEYREUSED .*/, '-KEYREUSED')
  }
}

function withoutWebSocket([command]: Step): Step {
  const { name } = commandOf(command.split(' ').map(bytesOfString))
  return [command, `-ERR ${name} is not available over server-sent events`]
}

describe.each(Object.entries(PEERS))('%s', (peerName, start) => {
  describe.each(Object.entries(SCRIPTS))('%s', (_type, scripts) => {
    test.each(scripts.map((one) => [one.name, one] as const))('%s', async (_name, script) => {
      const session = await Session.open(await start())
      const isRejected = script.needsWebSocket && peerName === 'the SSE socket'
      const steps = isRejected ? script.steps.map(withoutWebSocket) : script.steps
      // The last step finds pushes that no other expects.
      for (const step of [...steps, ['PING', 'PONG'] as const]) {
        expect([step[0], ...(await session.run(step))]).toEqual(step)
      }
    })
  })
})

test.each(Object.entries(SCRIPTS))(
  'a script sends a command of the type %s',
  (type, [{ steps }]) => {
    const typeOf = ([command]: Step): string =>
      commandOf(command.replaceAll('@', '1-').split(' ').map(bytesOfString)).type
    expect(steps.map(typeOf)).toContain(type)
  },
)
