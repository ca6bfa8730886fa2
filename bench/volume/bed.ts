import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Backend } from '../../server/backend/index.ts'
import { freePort } from '../../test/support/network/free-port.ts'
import { SECRET } from '../../test/support/token/tokens.ts'
import { waitUntil } from '../../test/support/topologies/ask-node.ts'
import { LOAD_CPU, start, startRedis, YOUNG_GENERATION } from '../servers.ts'
import { Line, times } from './line.ts'

const NODE_FLAGS = [YOUNG_GENERATION, '--max-old-space-size=256']
const PASSWORD = 'a-password-for-the-benchmark'

/** What is measured. */
export interface Setup {
  /** The directory of the server's build. */
  readonly root: string
  /** The directory of the library's build. */
  readonly library: string
  readonly isGateway: boolean
}

/** A process that replies to any bytes at `port`. */
export interface Measured {
  readonly pid: number
  readonly port: number
}

/** A server with a 256 MB heap and the default limits, and its clients. */
export interface Bed {
  readonly setup: Setup
  /** The server, or the application once it has started. */
  measured: Measured
  /** The public HTTP listener. */
  readonly url: string
  readonly backend: Backend
  /** A RESP2 connection with all permissions. */
  readonly admin: Line
  /** Creates a folder that is removed with the bed. */
  folder(name: string): string
  /** Opens another such connection. */
  connect(): Line
  /** Logs in `user-0`, `user-1` and so on, and subscribes each to its channels. */
  sessions(count: number, channelsOf: (at: number) => readonly string[]): Promise<void>
  /** Starts a script with the backend's variables. Its arguments are the probe's port, the HTTP port and the library. @returns Its URL. */
  application(file: string, env?: NodeJS.ProcessEnv): Promise<string>
}

/** Starts a bed, and stops it after `use`. */
export async function withBed<Result>(
  setup: Setup,
  directives: readonly string[],
  use: (bed: Bed) => Promise<Result>,
): Promise<Result> {
  const dir = mkdtempSync(join(tmpdir(), 'respcast-volume-'))
  const cleanups: (() => unknown)[] = [() => rmSync(dir, { recursive: true })]
  const startNode = async (
    argsOf: (port: number, httpPort: number) => string[],
    env?: NodeJS.ProcessEnv,
  ): Promise<Measured & { url: string }> => {
    const [port, http] = [await freePort(), await freePort()]
    const args = [...NODE_FLAGS, ...argsOf(port, http)]
    const child = await start('respcast', process.execPath, args, port, http, '-v', undefined, env)
    cleanups.push(() => child.stop())
    return { pid: child.pid, port, url: `http://127.0.0.1:${http}` }
  }
  try {
    const adminPort = await freePort()
    const lines = [
      `admin-port ${adminPort}`,
      `dir ${dir}`,
      'loglevel warning',
      'http-api yes',
      `user backend on >${PASSWORD} ~* &* +@all`,
      'jwt-issuer bench',
      'jwt-audience bench',
      `jwt-secret ${SECRET.toString()}`,
      ...directives,
    ]
    if (setup.isGateway) {
      const valkey = await startRedis('valkey-server', await freePort(), LOAD_CPU)
      cleanups.push(() => valkey.stop())
      lines.push(`upstream redis://127.0.0.1:${valkey.port}`, 'upstream-control yes')
    }
    const server = await startNode((port, httpPort) => {
      const file = join(dir, 'respcast.conf')
      writeFileSync(file, [`port ${port}`, `http-port ${httpPort}`, ...lines, ''].join('\n'))
      return [join(setup.root, 'dist/server/main.js'), file]
    })
    await waitUntil('ready', async () => (await fetch(`http://127.0.0.1:${adminPort}/readyz`)).ok)
    const env = {
      RESPCAST_URL: server.url,
      RESPCAST_PASSWORD: PASSWORD,
      RESPCAST_JWT_SECRET: SECRET.toString(),
      RESPCAST_JWT_ISSUER: 'bench',
      RESPCAST_JWT_AUDIENCE: 'bench',
    }
    const { createBackend } = await import(join(setup.library, 'dist/server/backend.js'))
    const backend: Backend = createBackend({ env, timeoutMs: 120_000 })
    // The first operation of a process loads the validator.
    await backend.channels('none')
    const connect = (): Line => {
      const line = new Line(server.port)
      cleanups.push(() => line.close())
      return line
    }
    const bed: Bed = {
      setup,
      measured: server,
      url: server.url,
      backend,
      admin: connect(),
      connect,
      folder: (name) => mkdtempSync(join(dir, name)),
      sessions: (count, channelsOf) =>
        times(count, 100, async (at) => {
          const channels = channelsOf(at)
          const token = await backend.token(`user-${at}`, { channels })
          const line = connect()
          await line.ask('HELLO', '3', 'AUTH', 'jwt', token)
          line.send('SUBSCRIBE', ...channels)
          await line.ask('PING')
        }),
      async application(file, more) {
        const child = await startNode((port, http) => [file, `${port}`, `${http}`, setup.library], {
          ...env,
          ...more,
        })
        bed.measured = child
        return child.url
      },
    }
    return await use(bed)
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup()
  }
}

/** Sends a request, and reads its body. @throws Unless the status is one of `statuses`. */
export async function request(url: string, init: RequestInit, statuses = [200]): Promise<string> {
  const response = await fetch(url, init)
  const body = await response.text()
  if (statuses.includes(response.status)) return body
  throw new Error(`status ${response.status}: ${body.slice(0, 200)}`)
}
