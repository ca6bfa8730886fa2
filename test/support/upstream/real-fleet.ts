import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { reloadConfiguration } from '../../../server/host/cli/configuration.ts'
import { loadConfig } from '../../../server/foundation/config/load.ts'
import { Config } from '../../../server/foundation/config/store.ts'
import { RespcastServer } from '../../../server/host/server.ts'
import { mintToken } from '../../../server/access/token/mint.ts'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { folderWith } from '../folder.ts'
import { recordedLog, type LogLine } from '../core/recorded-log.ts'
import { connectRaw } from '../wire/resp-client.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../server.ts'
import { argvOf, IPV4_ONLY, type Directives } from '../core/settings.ts'
import { waitUntil } from '../topologies/ask-node.ts'
import { Node } from '../topologies/node.ts'
import { TcpProxy } from '../topologies/tcp-proxy.ts'

/** Polls a value that changes with the next heartbeat or log entry. */
export function eventually<T>(read: () => T) {
  return expect.poll(read, { timeout: 25_000 })
}

/** A reply with strings in place of bytes. An error is its line, with the leading `-`. */
export type Reply = string | number | null | readonly Reply[]

export interface MemberOptions {
  /** Written to `users.acl` before the start, which then is the `aclfile`. */
  readonly acl?: string
  /** Written to `respcast.conf` before the start, which then is the configuration file. */
  readonly conf?: string
  readonly directives?: Directives
  readonly env?: Readonly<Record<string, string>>
  /** How far its wall clock is ahead, in ms. */
  readonly skewMs?: number
  /** Do not wait for `/readyz`. */
  readonly isUnready?: boolean
}

/** A gateway in this process, with its own disk and its own link to the upstream. It can be restarted. */
export class Member {
  readonly name: string
  /** Holds the operator's files. They survive {@link wipe}. */
  readonly folder = folderWith()
  readonly link: TcpProxy
  /** Its log since the last start. */
  lines: LogLine[] = []
  #options: MemberOptions = {}
  #gateway: RespcastServer | undefined
  #ports = { resp: 0, http: 0, admin: 0 }

  constructor(name: string, link: TcpProxy) {
    this.name = name
    this.link = link
  }

  get dir(): string {
    return join(this.folder, 'data')
  }

  get aclPath(): string {
    return join(this.folder, 'users.acl')
  }

  get port(): number {
    return this.#ports.resp
  }

  get httpPort(): number {
    return this.#ports.http
  }

  /** Starts it. Options that are left out stay as they were, and so do its files. */
  async start(options: MemberOptions = {}): Promise<this> {
    this.#options = { ...this.#options, ...options }
    const { acl, conf, directives, env, skewMs = 0 } = this.#options
    const confPath = join(this.folder, 'respcast.conf')
    if (options.acl !== undefined) writeFileSync(this.aclPath, options.acl)
    if (options.conf !== undefined) writeFileSync(confPath, options.conf)
    mkdirSync(this.dir, { recursive: true })
    const argv = argvOf({
      ...IPV4_ONLY,
      ...{ port: '0', 'http-port': '0', 'admin-port': '0', dir: this.dir },
      ...{ 'jwt-issuer': TEST_ISSUER, 'jwt-audience': TEST_AUDIENCE },
      upstream: `redis://127.0.0.1:${this.link.port}`,
      'node-name': this.name,
      ...(acl === undefined ? {} : { aclfile: this.aclPath }),
      ...directives,
    })
    const config = new Config(
      loadConfig({
        argv: conf === undefined ? argv : [confPath, ...argv],
        env: { RESPCAST_CONF_JWT_SECRET: TEST_SECRET.toString(), ...env },
        cwd: this.dir,
      }),
    )
    const { log, lines } = recordedLog()
    this.lines = lines
    const clock = { ...systemClock, wallMs: () => Date.now() + skewMs }
    this.#gateway = new RespcastServer({ config, log, clock, anyPort: true })
    const { resp, http = 0, admin = 0 } = await this.#gateway.start()
    this.#ports = { resp: resp[0]?.port ?? 0, http, admin }
    if (options.isUnready !== true) await this.ready()
    return this
  }

  async stop(): Promise<void> {
    await this.#gateway?.stop()
    this.#gateway = undefined
  }

  /** Stops it as `kill -9` looks to the upstream: its connections end, and its records stay. */
  async crash(): Promise<void> {
    await this.link.stop()
    await this.stop()
    await this.link.accept()
  }

  async restart(options: MemberOptions = {}): Promise<this> {
    await this.stop()
    return this.start(options)
  }

  /** Does what SIGHUP does. */
  reload(): void {
    const { config, log } = this.#gateway!.core
    reloadConfiguration(config, log)
  }

  /** Stops it and gives it a new disk. */
  async wipe(): Promise<void> {
    await this.stop()
    rmSync(this.dir, { recursive: true })
  }

  /** What `/readyz` reports. */
  async problems(): Promise<string[]> {
    const response = await fetch(`http://127.0.0.1:${this.#ports.admin}/readyz`)
    return ((await response.json()) as { problems: string[] }).problems
  }

  ready(): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      const problems = await this.problems()
      if (problems.length > 0) throw new Error(problems.join('; '))
      return true
    }
    return waitUntil(`${this.name} is ready`, isReady, 60_000)
  }

  /** The value of a metric without labels. */
  async metric(name: string): Promise<number> {
    const text = await (await fetch(`http://127.0.0.1:${this.#ports.admin}/metrics`)).text()
    return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1])
  }

  /** Sends commands, their words separated by spaces, on a new connection. @returns The last reply. */
  async ask(...commands: readonly string[]): Promise<Reply> {
    const client = await connectRaw(this.port)
    const reader = new RespReader()
    const replies: Reply[] = []
    try {
      for (const command of commands) client.command(...command.split(' '))
      await waitUntil(`${this.name} answers ${commands.at(-1)?.slice(0, 40)}`, () => {
        reader.push(Buffer.from(client.takeAll(), 'latin1'))
        for (let value = reader.next(); value !== undefined; value = reader.next()) {
          replies.push(plain(value))
        }
        return replies.length >= commands.length
      })
    } finally {
      client.destroy()
    }
    return replies[commands.length - 1] ?? null
  }

  /** The entries of `RESPCAST NODES` by gateway name. @param login Commands that come first. */
  async nodes(...login: readonly string[]): Promise<Record<string, Record<string, Reply>>> {
    const nodes = (await this.ask(...login, 'RESPCAST NODES')) as readonly Reply[]
    return Object.fromEntries(nodes.map(fieldsOf).map((node) => [node['name'], node]))
  }

  /** Its warnings and errors whose message matches. */
  warnings(pattern: RegExp): LogLine[] {
    return this.lines.filter(({ level, msg }) => /warn|error/.test(level) && pattern.test(msg))
  }
}

/** A real Valkey and the gateways in front of it. All stop when the test ends. */
export class RealFleet {
  readonly upstream: Node

  private constructor(upstream: Node) {
    this.upstream = upstream
  }

  static async start(): Promise<RealFleet> {
    const fleet = new RealFleet(await Node.start())
    onTestFinished(() => fleet.upstream.stop())
    return fleet
  }

  async add(name: string, options: MemberOptions = {}): Promise<Member> {
    const member = new Member(name, await TcpProxy.start(this.upstream.port))
    onTestFinished(async () => {
      await member.stop()
      await member.link.stop()
    })
    return member.start(options)
  }

  /** Restarts the upstream without its data. */
  async restartEmpty(): Promise<void> {
    await this.upstream.kill()
    await this.upstream.start()
  }
}

/** A token that may use all channels, from an issuer with a correct clock. @param ageMs How long ago it was issued. */
export function tokenOf(sub: string, ageMs = 0, grants: object = {}): Promise<string> {
  const request = { iss: TEST_ISSUER, aud: TEST_AUDIENCE, claim: 'respcast', sub }
  return mintToken(
    TEST_SECRET,
    { ...request, lifetimeSeconds: 3600, grants: { channels: ['*'], ...grants } },
    { ...systemClock, wallMs: () => Date.now() - ageMs },
  )
}

/** A RESP2 map as an object. */
export function fieldsOf(reply: Reply): Record<string, Reply> {
  if (!Array.isArray(reply)) throw new Error(`not a map: ${String(reply)}`)
  const items = reply as readonly Reply[]
  return Object.fromEntries(items.flatMap((name, at) => (at % 2 ? [] : [[name, items[at + 1]]])))
}

function plain(value: RespValue): Reply {
  if (isError(value)) return `-${value.message}`
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1')
  return Array.isArray(value) ? value.map(plain) : (value as Reply)
}
