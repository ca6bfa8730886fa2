import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { mintToken, type TokenRequest } from '../../../server/access/token/mint.ts'
import { freePort } from '../network/free-port.ts'
import { ROOT } from '../process.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../server.ts'
import { waitUntil } from './ask-node.ts'
import { Child } from './child.ts'
import { skewedClockEnv } from './clock-skew.ts'

/** Longest start, on a busy machine. */
const PATIENCE_MS = 60_000

const ACL_FILE = 'users.acl'
const LOG_FILE = 'log'

/** How a gateway is started. */
export interface GatewayOptions {
  /** The directive `upstream`; without it the gateway runs alone. */
  readonly upstream?: string
  /** More of its command line. */
  readonly directives?: readonly string[]
  /** The directive `outbox`. */
  readonly outbox?: string
  /** More environment variables, or other values for the default ones. */
  readonly env?: NodeJS.ProcessEnv
  /** The folder of the built program, `dist` by default. */
  readonly dist?: string
  /** The initial content of its `aclfile`; it has none by default. */
  readonly acl?: string
  /** Starts without waiting for `/readyz`. */
  readonly isUnready?: boolean
  /** Keeps the `warm-up` of production, which costs a second of CPU time. Measurements need it. */
  readonly warmsUp?: boolean
}

/** What may change between two starts of a gateway. */
export type Setup = Required<Pick<GatewayOptions, 'dist' | 'directives'>>

/** An answer of `/readyz`. */
export interface Readiness {
  readonly isReady: boolean
  /** The body: reasons in JSON. */
  readonly body: string
}

/** A process of the built server, on free ports of 127.0.0.1, where nobody needs a password over TCP. */
export class GatewayProcess {
  /** RESP over TCP. */
  readonly port: number
  readonly wsUrl: string
  readonly adminPort: number
  /** The offset of its wall clock from the next start on, in ms. */
  clockSkewMs = 0
  /** Applies from the next start on. */
  setup: Setup
  /** The part of its command line that never changes. */
  readonly #args: readonly string[]
  readonly #acl: string | undefined
  readonly #readyUrl: string
  readonly #child: Child
  readonly #dir: string

  private constructor(
    ports: readonly [number, number, number],
    dir: string,
    child: Child,
    { upstream, directives = [], acl, dist = join(ROOT, 'dist') }: GatewayOptions,
  ) {
    const [resp, http, admin] = ports
    this.setup = { dist, directives }
    this.#args = [
      ...['--bind', '127.0.0.1', '--http-bind', '127.0.0.1', '--admin-bind', '127.0.0.1'],
      ...['--port', `${resp}`, '--http-port', `${http}`, '--admin-port', `${admin}`],
      ...['--dir', dir],
      ...(upstream === undefined ? [] : ['--upstream', upstream]),
      ...(acl === undefined ? [] : ['--aclfile', join(dir, ACL_FILE)]),
    ]
    this.port = resp
    this.wsUrl = `ws://127.0.0.1:${http}/ws`
    this.adminPort = admin
    this.#readyUrl = `http://127.0.0.1:${admin}/readyz`
    this.#dir = dir
    this.#child = child
    this.#acl = acl
  }

  /** Needs a build. @throws Error It ended, or is not ready within a minute. */
  static async start(options: GatewayOptions = {}): Promise<GatewayProcess> {
    const ports = [await freePort(), await freePort(), await freePort()] as const
    const dir = mkdtempSync(join(tmpdir(), 'respcast-gateway-'))
    const child = new Child(
      [],
      {
        cwd: dir,
        env: {
          PATH: process.env['PATH'],
          ...(!options.warmsUp && { RESPCAST_CONF_WARM_UP: 'no' }),
          RESPCAST_CONF_JWT_ISSUER: TEST_ISSUER,
          RESPCAST_CONF_JWT_AUDIENCE: TEST_AUDIENCE,
          RESPCAST_CONF_JWT_SECRET: TEST_SECRET.toString(),
          RESPCAST_CONF_OUTBOX: options.outbox,
          ...options.env,
        },
      },
      join(dir, LOG_FILE),
    )
    const gateway = new GatewayProcess(ports, dir, child, options)
    gateway.wipeDisk()
    try {
      await gateway.start(options.isUnready)
    } catch (error) {
      await gateway.stop()
      throw error
    }
    return gateway
  }

  get isAlive(): boolean {
    return this.#child.isAlive
  }

  /** Of its last process; null if a signal ended that. */
  get exitCode(): number | null {
    return this.#child.exitCode
  }

  get log(): string {
    return this.#child.log
  }

  get pid(): number {
    return this.#child.pid
  }

  get aclPath(): string {
    return join(this.#dir, ACL_FILE)
  }

  /** Gives a stopped gateway a new disk that has only the initial ACL file. Its output is kept. */
  wipeDisk(): void {
    if (this.isAlive) throw new Error('cannot wipe the disk of a running gateway')
    for (const name of readdirSync(this.#dir))
      if (name !== LOG_FILE) rmSync(join(this.#dir, name), { recursive: true })
    if (this.#acl !== undefined) writeFileSync(this.aclPath, this.#acl)
  }

  /** Starts it, also again on its ports. @param isUnready Does not wait for `/readyz`, only for an answer of it. */
  async start(isUnready = false): Promise<void> {
    const { dist, directives } = this.setup
    this.#child.command = [
      process.execPath,
      join(dist, 'server/main.js'),
      ...this.#args,
      ...directives,
    ]
    this.#child.spawn(skewedClockEnv(this.clockSkewMs))
    try {
      await waitUntil(
        `${this.#readyUrl} is ready`,
        async () => {
          if (!this.isAlive) return true
          const { isReady } = await this.readiness()
          return isReady || isUnready
        },
        PATIENCE_MS,
      )
      if (!this.isAlive) throw new Error(`the gateway ended: ${this.log.slice(-1000)}`)
    } catch (error) {
      await this.kill()
      throw error
    }
  }

  /** Asks `/readyz`. @throws Error It does not answer in time. */
  readiness(timeoutMs = 15_000): Promise<Readiness> {
    return new Promise((resolve, reject) => {
      const request = get(this.#readyUrl, { agent: false, timeout: timeoutMs }, (response) => {
        let body = ''
        response.on('data', (chunk: Buffer) => (body += chunk.toString()))
        response.once('end', () => resolve({ isReady: response.statusCode === 200, body }))
        response.once('error', reject)
      })
      request.once('timeout', () => request.destroy(new Error('/readyz does not answer')))
      request.once('error', reject)
    })
  }

  /** A token that may do everything on channels, unless it is given other grants. */
  mint(
    sub: string,
    grants: TokenRequest['grants'] = { channels: ['*'] },
    issuedMs = Date.now(),
  ): Promise<string> {
    const request = {
      iss: TEST_ISSUER,
      aud: TEST_AUDIENCE,
      sub,
      claim: 'respcast',
      lifetimeSeconds: 3600,
      grants,
    }
    return mintToken(TEST_SECRET, request, { ...systemClock, wallMs: () => issuedMs })
  }

  kill(signal?: NodeJS.Signals): Promise<void> {
    return this.#child.kill(signal)
  }

  pause(): void {
    this.#child.pause()
  }

  resume(): void {
    this.#child.resume()
  }

  /** Ends it, and removes its folder. */
  async stop(): Promise<void> {
    await this.kill()
    rmSync(this.#dir, { recursive: true, force: true })
  }
}
