import { join } from 'node:path'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { plain, type Plain } from '../../support/wire/ask.ts'
import { freePort } from '../../support/network/free-port.ts'
import { connectRaw, type RawClient } from '../../support/wire/resp-client.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { Child } from '../../support/topologies/child.ts'

/** The user and password of the administrator in all fixtures. */
export const ADMIN = ['ops', 'ops-password'] as const

/** Options of a server, in a process of its own or not. */
export interface ServerOptions {
  /** The data directory, with `respcast.conf` in it. */
  readonly dir: string
  /** The port of the upstream on loopback. */
  readonly upstreamPort?: number | undefined
  readonly name?: string
}

export type Ports = readonly [resp: number, http: number, admin: number]

/** The command line of a server that runs in its data directory. */
export function argumentsOf(options: ServerOptions, ports: Ports): string[] {
  const { upstreamPort, name } = options
  return [
    'respcast.conf',
    ...['--port', `${ports[0]}`, '--http-port', `${ports[1]}`, '--admin-port', `${ports[2]}`],
    ...(upstreamPort === undefined ? [] : ['--upstream', `redis://127.0.0.1:${upstreamPort}`]),
    ...(name === undefined ? [] : ['--node-name', name]),
  ]
}

/**
 * Starts a server process of any build, and waits until it is ready.
 *
 * @param root The folder that holds the build's `dist`.
 * @param reused The ports of a server that it replaces.
 * @throws Error With the end of its log, if it does not get ready.
 */
export async function startProcess(
  root: string,
  options: ServerOptions,
  reused?: Ports,
): Promise<Server> {
  const { dir } = options
  const ports = reused ?? [await freePort(), await freePort(), await freePort()]
  const command = [
    process.execPath,
    join(root, 'dist/server/main.js'),
    ...argumentsOf(options, ports),
  ]
  const env = { PATH: process.env['PATH'] }
  const child = new Child(command, { cwd: dir, env }, join(dir, 'output.txt'))
  const server = new Server(ports, () => child.kill('SIGINT'))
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

/** A running server on free loopback ports, with a data directory that outlives it. */
export class Server {
  readonly port: number
  readonly httpPort: number
  readonly adminPort: number
  readonly #shutDown: () => Promise<void>
  readonly #clients: RawClient[] = []

  constructor(ports: Ports, shutDown: () => Promise<void>) {
    ;[this.port, this.httpPort, this.adminPort] = ports
    this.#shutDown = shutDown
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
      const hello = await replyTo(client, 'HELLO', '3', 'AUTH', ...ADMIN)
      if (typeof hello === 'string') throw new Error(`the administrator cannot log in: ${hello}`)
      return await replyTo(client, ...command)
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

  /** Calls the backend API as the administrator. @throws Error The operation fails. */
  async operate(operation: string, input: object): Promise<void> {
    const response = await fetch(`http://127.0.0.1:${this.adminPort}/api/${operation}`, {
      method: 'POST',
      headers: {
        authorization: `Basic ${btoa(ADMIN.join(':'))}`,
        'content-type': 'application/json',
      },
      body: JSON.stringify(input),
    })
    const body = await response.text()
    if (!response.ok) throw new Error(`${operation}: ${body}`)
  }

  /** Shuts the server down cleanly, without a drain. */
  async stop(): Promise<void> {
    for (const client of this.#clients.splice(0)) client.destroy()
    await this.#shutDown()
  }
}

/** As `ask`, for a connection without pushes: it reads whole chunks, which is much cheaper for a long reply. */
async function replyTo(client: RawClient, ...command: readonly string[]): Promise<Plain> {
  const reader = new RespReader()
  client.command(...command)
  for (;;) {
    reader.push(await client.take(1))
    reader.push(Buffer.from(client.takeAll(), 'latin1'))
    const value = reader.next()
    if (value !== undefined) return plain(value)
  }
}
