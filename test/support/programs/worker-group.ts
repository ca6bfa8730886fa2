import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { mintToken } from '../../../server/access/token/mint.ts'
import { folderWith } from '../folder.ts'
import { freePort, freePortRun } from '../network/free-port.ts'
import { LineConnection } from '../wire/line-connection.ts'
import { respcast, type Run } from '../process.ts'
import type { LogLine } from '../core/recorded-log.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../server.ts'
import { waitUntil } from '../topologies/ask-node.ts'

/** The built server with two workers, in a directory and namespace of its own. It is killed when the test ends. */
export class WorkerGroup {
  readonly dir: string
  readonly port: number
  readonly httpPort: number
  readonly adminPort: number
  #run: Run | undefined

  private constructor(dir: string, port: number, httpPort: number, adminPort: number) {
    this.dir = dir
    this.port = port
    this.httpPort = httpPort
    this.adminPort = adminPort
  }

  /** Writes the configuration, with `lines` at its end. */
  static async create(upstream: string, lines: readonly string[] = []): Promise<WorkerGroup> {
    const [port, httpPort, adminPort] = [await freePort(), await freePort(), await freePortRun()]
    const conf = [
      'workers 2',
      `upstream ${upstream}`,
      `upstream-namespace n${port}`,
      ...[`port ${port}`, `http-port ${httpPort}`, `admin-port ${adminPort}`],
      ...['bind 127.0.0.1', 'http-bind 127.0.0.1', 'admin-bind 127.0.0.1'],
      ...[`jwt-issuer ${TEST_ISSUER}`, `jwt-audience ${TEST_AUDIENCE}`, 'jwt-secret-file secret'],
      ...['aclfile users.acl', 'drain-grace-seconds 0', 'drain-seconds 0'],
      ...lines,
    ]
    const dir = folderWith({
      'respcast.conf': `${conf.join('\n')}\n`,
      'users.acl': 'user default on nopass ~* &* +@all\n',
      secret: TEST_SECRET.toString(),
    })
    return new WorkerGroup(dir, port, httpPort, adminPort)
  }

  get run(): Run {
    if (this.#run === undefined) throw new Error('the server was not started')
    return this.#run
  }

  path(...names: readonly string[]): string {
    return join(this.dir, ...names)
  }

  /** Runs the command line in its directory. */
  command(...args: readonly string[]): Run {
    return respcast({ onEnd: (end) => onTestFinished(end) }, args, { cwd: this.dir })
  }

  /** Starts the server, and waits until each worker is ready. */
  async start(workers = 2): Promise<this> {
    this.#run = this.command('respcast.conf', '--workers', String(workers))
    // The primary and its workers start one after another.
    await this.run.says('ready to accept connections', 60_000)
    for (let index = 0; index < workers; index++) await this.ready(index)
    return this
  }

  /** @returns The exit code. */
  async stop(): Promise<number | null> {
    this.run.child.kill('SIGTERM')
    return (await this.run.ended).code
  }

  ready(index: number): Promise<void> {
    return waitUntil(`worker ${index} is ready`, async () => {
      const response = await fetch(`http://127.0.0.1:${this.adminPort + index}/readyz`)
      await response.text()
      return response.ok
    })
  }

  /** The log lines with this message so far. */
  logged(message: string): LogLine[] {
    const lines = this.run.output().split('\n').slice(0, -1)
    return lines.map((line) => JSON.parse(line) as LogLine).filter(({ msg }) => msg === message)
  }

  pidOf(index: number): number {
    const line = this.logged('worker started').findLast(({ worker }) => worker === index)
    if (line === undefined) throw new Error(`worker ${index} has not started`)
    return Number(line['pid'])
  }

  /** Opens a connection to one worker, and logs in with `token` if there is one. */
  async connect(index: number, token?: string): Promise<LineConnection> {
    for (let tries = 0; tries < 50; tries++) {
      const connection = await LineConnection.open(this.port)
      if ((await pidBehind(connection)) === this.pidOf(index)) {
        if (token !== undefined) await connection.ask('AUTH', 'jwt', token)
        return connection
      }
      connection.raw.destroy()
    }
    throw new Error(`no connection reached worker ${index}`)
  }
}

/** The process that serves a connection. */
export async function pidBehind(connection: LineConnection): Promise<number> {
  const info = await connection.raw.askBulk('INFO', 'server')
  return Number(/process_id:(\d+)/.exec(info)?.[1])
}

/** A token for all channels. */
export function tokenOf(sub: string): Promise<string> {
  const request = { iss: TEST_ISSUER, aud: TEST_AUDIENCE, claim: 'respcast', lifetimeSeconds: 3600 }
  return mintToken(TEST_SECRET, { ...request, sub, grants: { channels: ['*'] } }, systemClock)
}
