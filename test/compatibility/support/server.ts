import { join } from 'node:path'
import { ask, type Plain } from '../../support/ask.ts'
import { freePort } from '../../support/free-port.ts'
import { connectRaw, type RawClient } from '../../support/resp-client.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { Child } from '../../support/topologies/child.ts'

/** The user and password of the administrator in all fixtures. */
export const ADMIN = ['ops', 'ops-password'] as const

/** Options of {@link ServerProcess.start}. */
export interface ServerOptions {
  /** The folder that holds the build's `dist`. */
  readonly root: string
  /** The data directory, with `respcast.conf` in it. */
  readonly dir: string
  /** The port of the upstream on loopback. */
  readonly upstreamPort?: number | undefined
  readonly name?: string
  /** False leaves the directive `warm-up` alone, which not every release has. */
  readonly skipWarmUp?: boolean
}

/** A server process of any release, on free loopback ports, with a data directory that outlives it. */
export class ServerProcess {
  readonly port: number
  readonly httpPort: number
  readonly adminPort: number
  readonly #child: Child
  readonly #clients: RawClient[] = []

  private constructor(ports: readonly [number, number, number], child: Child) {
    ;[this.port, this.httpPort, this.adminPort] = ports
    this.#child = child
  }

  /** Starts a server and waits until it is ready. @throws Error With the end of its log, if it does not get ready. */
  static async start(options: ServerOptions): Promise<ServerProcess> {
    const { root, dir, upstreamPort, name, skipWarmUp = true } = options
    const ports = [await freePort(), await freePort(), await freePort()] as const
    const command = [
      ...[process.execPath, join(root, 'dist/server/main.js'), 'respcast.conf'],
      ...['--port', `${ports[0]}`, '--http-port', `${ports[1]}`, '--admin-port', `${ports[2]}`],
      ...(upstreamPort === undefined ? [] : ['--upstream', `redis://127.0.0.1:${upstreamPort}`]),
      ...(name === undefined ? [] : ['--node-name', name]),
      ...(skipWarmUp ? ['--warm-up', 'no'] : []),
    ]
    const env = { PATH: process.env['PATH'] }
    const child = new Child(command, { cwd: dir, env }, join(dir, 'output.txt'))
    const server = new ServerProcess(ports, child)
    child.spawn()
    try {
      await waitUntil('the server is ready', async () => !child.isAlive || (await server.isReady()))
      if (!child.isAlive) throw new Error('the server exited')
    } catch (cause) {
      await child.kill()
      throw new Error(`the server did not start: ${child.log.slice(-2000)}`, { cause })
    }
    return server
  }

  async isReady(): Promise<boolean> {
    const response = await fetch(`http://127.0.0.1:${this.adminPort}/readyz`)
    await response.body?.cancel()
    return response.ok
  }

  /** Opens a RESP2 connection that is closed with the server. */
  async connect(): Promise<RawClient> {
    const client = await connectRaw(this.port)
    this.#clients.push(client)
    return client
  }

  /** Runs a command as the administrator, over RESP3. */
  async ask(...command: readonly string[]): Promise<Plain> {
    const client = await connectRaw(this.port)
    try {
      const hello = await ask(client, 'HELLO', '3', 'AUTH', ...ADMIN)
      if (typeof hello === 'string') throw new Error(`the administrator cannot log in: ${hello}`)
      return await ask(client, ...command)
    } finally {
      client.destroy()
    }
  }

  /** As {@link ask}. @throws Error The reply is an error. */
  async run(...command: readonly string[]): Promise<Plain> {
    const reply = await this.ask(...command)
    if (typeof reply === 'string' && reply.startsWith('-')) {
      throw new Error(`${command.join(' ')}: ${reply}`)
    }
    return reply
  }

  /** Shuts the server down cleanly, without a drain. */
  async stop(): Promise<void> {
    for (const client of this.#clients.splice(0)) client.destroy()
    await this.#child.kill('SIGINT')
  }
}
