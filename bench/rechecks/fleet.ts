import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Backend } from '../../server/backend/index.ts'
import { freePort } from '../../test/support/network/free-port.ts'
import { AUD, ISS, SECRET } from '../../test/support/token/tokens.ts'
import { LOAD_CPU, publishes, SERVER_CPU, start, startRedis, YOUNG_GENERATION } from '../servers.ts'
import type { BenchServer } from '../servers.ts'
import { Line } from '../volume/line.ts'

const PASSWORD = 'a-password-for-the-benchmark'

/** Two gateways of one build in front of a Valkey. */
export interface Fleet {
  /** The backend calls this one. */
  readonly called: BenchServer
  /** This one has a core to itself, and the sessions. */
  readonly busy: BenchServer
  readonly backend: Backend
  /** Starts a gateway with an empty `dir` on the core of {@link busy}, and waits until it serves. */
  addGateway(): Promise<BenchServer>
  connect(gateway: BenchServer): Line
}

/** Starts a fleet of the build in `root`, and stops it after `use`. */
export async function withFleet<Result>(
  root: string,
  use: (fleet: Fleet) => Promise<Result>,
): Promise<Result> {
  const cleanups: (() => unknown)[] = []
  try {
    const valkey = await startRedis('valkey-server', await freePort(), LOAD_CPU)
    cleanups.push(() => valkey.stop())
    const addGateway = async (cpu = SERVER_CPU): Promise<BenchServer> => {
      const dir = mkdtempSync(join(tmpdir(), 'respcast-rechecks-'))
      cleanups.push(() => rmSync(dir, { recursive: true }))
      const [port, httpPort, file] = [
        await freePort(),
        await freePort(),
        join(dir, 'respcast.conf'),
      ]
      const lines = [
        `port ${port}`,
        `http-port ${httpPort}`,
        `admin-port ${await freePort()}`,
        `dir ${dir}`,
        'maxclients 17000',
        'http-api yes',
        `user backend on >${PASSWORD} ~* &* +@all`,
        `jwt-issuer ${ISS}`,
        `jwt-audience ${AUD}`,
        `jwt-secret ${SECRET.toString()}`,
        'jwt-max-token-size 32kb',
        `upstream redis://127.0.0.1:${valkey.port}`,
      ]
      writeFileSync(file, `${lines.join('\n')}\n`)
      const args = [YOUNG_GENERATION, join(root, 'dist/server/main.js'), file]
      const gateway = await start('respcast', process.execPath, args, port, httpPort, '-v', cpu)
      cleanups.push(() => gateway.stop())
      await publishes(port)
      return gateway
    }
    const [called, busy] = [await addGateway(LOAD_CPU), await addGateway()]
    const { createBackend } = await import(join(root, 'dist/server/backend.js'))
    const backend: Backend = createBackend({
      url: `http://127.0.0.1:${called.httpPort}`,
      password: PASSWORD,
      jwt: { secret: SECRET.toString(), issuer: ISS, audience: AUD, maxTokenBytes: 32_768 },
    })
    const connect = ({ port }: BenchServer): Line => {
      const line = new Line(port)
      cleanups.push(() => line.close())
      return line
    }
    return await use({ called, busy, backend, addGateway, connect })
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup()
  }
}
