import { readFileSync, rmSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { context, propagation, trace } from '@opentelemetry/api'
import { collectSpans } from '../../support/trace-sdk.ts'
import { expect, onTestFinished, vi } from 'vitest'
import type { Client } from '../../../server/access/client/client.ts'
import { notReady } from '../../../server/commands/command/server/readiness.ts'
import { DIRECTIVES } from '../../../server/foundation/config/directives.ts'
import { connectRaw, connectWebSocket, type RawClient } from '../../support/wire/resp-client.ts'
import { startServer, type TestGateway } from '../../support/server.ts'
import type { Directives } from '../../support/core/settings.ts'
import type { Subject } from './subjects.ts'

/** A channel with 1 MB of history and a member list of 30 KB. */
export const FULL = 'full'

/** Begins the channels that have a publish hook. */
export const HOOKED = 'hooked-'

/** In every kept message. */
export const KEPT = 'kept-message'

/** A trusted proxy turns them on. Each cell sets the one that it tests. */
const NO_PUBLIC_LIMITS = Object.fromEntries(
  DIRECTIVES.filter(({ beyondLoopback }) => beyondLoopback).map((each) => [
    each.name,
    each.default,
  ]),
)

const EVERYTHING = { channels: ['*'], presence: ['*'] }

export async function until(test: () => unknown): Promise<void> {
  await vi.waitUntil(test, { interval: 2, timeout: 15_000 })
}

/** What a gateway's bed needs of its upstream. */
export interface Upstream {
  readonly directives: Directives
  /** Holds back the upstream's replies until the returned function is called. */
  hold(): () => void
  /** Every command that it has executed so far, as MONITOR shows it. */
  commands(): Promise<string>
}

/** One connection of a token session, whatever it speaks. */
export class Peer {
  /** All that it has received since its login. */
  #text = ''
  /** The end of `#text`, since the last search for the final reply. Searching megabytes at each poll is quadratic. */
  #unsearched = ''
  /** The server's side of a RESP connection. */
  client!: Client
  readonly raw: RawClient
  readonly isHttp: boolean

  constructor(raw: RawClient, isHttp: boolean) {
    this.raw = raw
    this.isHttp = isHttp
  }

  get text(): string {
    const received = this.raw.takeAll()
    this.#unsearched += received
    return (this.#text += received)
  }

  /** Waits for the end of what was sent: the reply to one more command, or one HTTP response. */
  async answer(): Promise<string> {
    if (!this.isHttp) this.raw.command('ECHO', 'the-end')
    await until(() => this.raw.isClosed || this.#isAnswered())
    return this.text
  }

  #isAnswered(): boolean {
    const { text } = this
    if (!this.isHttp) {
      // After MULTI or RESET, ECHO has another reply.
      if (/the-end\r\n|\+QUEUED|-NOAUTH/.test(this.#unsearched)) return true
      this.#unsearched = this.#unsearched.slice(-'the-end\r'.length)
      return false
    }
    const head = text.indexOf('\r\n\r\n')
    const length = /content-length: (\d+)/i.exec(text.slice(0, head))?.[1] ?? 0
    return head >= 0 && text.length >= head + 4 + Number(length)
  }
}

/** A server with history and presence on every channel. All cells of the matrix share it, each as a user of its own. */
export class GuardBed {
  server!: TestGateway
  admin!: RawClient
  upstream: Upstream | undefined
  /** By channel: gives the hook's answer. */
  readonly hookCalls = new Map<string, (answer: object) => void>()
  readonly #folder = mkdtempSync(join(tmpdir(), 'respcast-guards-'))
  readonly #members: RawClient[] = []
  #exporter
  #names = 0

  async start(upstream?: Upstream): Promise<void> {
    this.upstream = upstream
    this.#exporter = collectSpans()
    this.server = await startServer({
      logFile: join(this.#folder, 'log'),
      directives: {
        history: [['name-*'], [FULL, 'count', '200', 'age', '3600']],
        presence: '*',
        'http-api': 'yes',
        'http-api-users': [['backend', 'limited', 'open', 'jwt', 'default']],
        'http-admin-users': [['root', 'default', 'jwt']],
        'trusted-proxy-hops': '1',
        ...NO_PUBLIC_LIMITS,
        opentelemetry: 'yes',
        'notify-events': 'occupancy',
        'tcp-max-channel-length': '256',
        'tcp-max-pattern-length': '512',
        'auth-failure-delay': '0',
        'publish-hook-timeout': '60000',
        ...upstream?.directives,
      },
    })
    this.server.core.hooks.add(
      `${HOOKED}*`,
      'onPublish',
      ({ channel }) => new Promise((answer) => this.hookCalls.set(channel, answer)),
    )
    await until(() => notReady(this.server.core).length === 0)
    this.admin = await connectRaw(this.server.port)
    for (let i = 0; i < 100; i++) await this.publish(FULL, KEPT.padEnd(10_000, '.'))
    await this.recorded()
    for (let i = 0; i < 60; i++) {
      const member = await this.#logIn('tcp', await this.server.mint(`member${i}`, EVERYTHING))
      this.#members.push(member)
      await member.subscribe(FULL)
      await member.assertReply(['PRESENCE', 'SET', FULL, KEPT.padEnd(512, '.')], '+OK\r\n')
    }
  }

  async stop(): Promise<void> {
    for (const raw of [this.admin, ...this.#members]) raw.destroy()
    await this.server.stop()
    for (const api of [trace, context, propagation]) api.disable()
    rmSync(this.#folder, { recursive: true })
  }

  get log(): string {
    return readFileSync(join(this.#folder, 'log'), 'latin1')
  }

  get spans(): string {
    return JSON.stringify(
      this.#exporter
        .getFinishedSpans()
        .map(({ name, attributes, events, status }) => [name, attributes, events, status]),
    )
  }

  /** A name that no other cell uses. */
  newName(): string {
    return `name-${this.#names++}-`
  }

  /** Sets a directive until the test ends. */
  set(name: string, value: string): void {
    const { config } = this.server.core
    const before = config.get([name])[0]![1]
    expect(config.set([[name, value]])).toBeUndefined()
    onTestFinished(() => void config.set([[name, before]]))
  }

  async publish(channel: string, payload: string): Promise<void> {
    this.admin.command('PUBLISH', channel, payload)
    expect(await this.admin.takeLine()).toMatch(/^:/)
  }

  /** Waits until all published messages are in the history, which a gateway writes after its reply. */
  async recorded(): Promise<void> {
    this.admin.command('XSCAN', '0', 'COUNT', '1')
    this.admin.command('ECHO', 'recorded')
    expect(await this.admin.takeUntil('recorded\r\n')).toMatch(/^\*/)
  }

  /** Gives whatever the server would do next the time of many commands that go to the upstream. */
  async settle(): Promise<void> {
    for (let i = 0; i < 15; i++) await this.publish('barrier', '')
  }

  /** A new user, whose connections close when the test ends. */
  async user(grants: object = EVERYTHING) {
    const sub = this.newName()
    const token = await this.server.mint(sub, grants)
    const name = `jwt:${sub}`
    const clients = () => [...this.server.core.clients.ofUser(name)]
    const connect = async (transport: Subject['transport']): Promise<Peer> => {
      const isHttp = transport === 'http' || transport === 'sse'
      const raw = await (isHttp ? connectRaw(this.server.httpPort) : this.#logIn(transport, token))
      onTestFinished(() => raw.destroy())
      const peer = new Peer(raw, isHttp)
      peer.client = clients().at(-1)!
      return peer
    }
    /** Sends a subject's request on a new connection. */
    const send = async (subject: Subject, channel: string, times = 1): Promise<Peer> => {
      const peer = await connect(subject.transport)
      for (let i = 0; i < times; i++) peer.raw.send(subject.encode(channel, token))
      return peer
    }
    return { name, token, clients, connect, send }
  }

  async #logIn(transport: 'tcp' | 'websocket', token: string): Promise<RawClient> {
    const { port, wsUrl } = this.server
    const raw = await (transport === 'tcp' ? connectRaw(port) : connectWebSocket(wsUrl, { token }))
    if (transport === 'tcp') raw.command('HELLO', '3', 'AUTH', 'jwt', token)
    raw.command('ECHO', 'logged-in')
    await raw.takeUntil('logged-in\r\n')
    return raw
  }
}
