import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { mintToken } from '../../../server/access/token/mint.ts'
import { freePort } from '../../support/network/free-port.ts'
import { ROOT } from '../../support/process.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../../support/server.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { Child } from '../../support/topologies/child.ts'
import type { OnEnd } from '../publish/stage.ts'
import { moderate } from './moderation.mjs'

/** Ends a run that hangs. */
export const PATIENCE_MS = 60_000

/** The server of a run. */
export interface DeploymentOptions {
  readonly server: 'standalone' | 'plugin'
  /** Further lines of the configuration. */
  readonly directives?: readonly string[]
}

/** One server, whose ports and `dir` outlive its processes. */
export type Deployment = Awaited<ReturnType<typeof prepareDeployment>>

/** Writes the configuration, and starts no server yet. */
export async function prepareDeployment(
  { server, directives = [] }: DeploymentOptions,
  onEnd: OnEnd,
) {
  const home = mkdtempSync(join(tmpdir(), 'respcast-deploy-'))
  onEnd(() => rmSync(home, { recursive: true, force: true }))
  const [dir, file] = [join(home, 'data'), join(home, 'respcast.conf')]
  const [port, httpPort] = [await freePort(), await freePort()]
  const lines = [
    'bind 127.0.0.1',
    'http-bind 127.0.0.1',
    `port ${port}`,
    `dir ${JSON.stringify(dir)}`,
    `jwt-issuer ${TEST_ISSUER}`,
    `jwt-audience ${TEST_AUDIENCE}`,
    `jwt-secret ${TEST_SECRET.toString()}`,
    'history-save yes',
    ...['room', 'answer', 'secret', 'ballast'].map(
      (name) => `history ${name}:* count 100000 age 86400 bytes 16mb`,
    ),
  ]
  if (server === 'standalone')
    lines.push(
      `http-port ${httpPort}`,
      'admin-port 0',
      `publish-hook room:* ${await startHook(onEnd)}`,
    )
  mkdirSync(dir)
  writeFileSync(file, [...lines, ...directives].join('\n'), { mode: 0o600 })
  const args =
    server === 'standalone'
      ? [join(ROOT, 'dist/server/main.js'), file]
      : [join(import.meta.dirname, 'application.mjs'), file, `${httpPort}`]
  const child = new Child([process.execPath, ...args], { cwd: home, env: {} }, join(home, 'log'))
  onEnd(() => child.kill())
  const failure = (what: string) => new Error(`${what}:\n${child.log.slice(-3000)}`)

  return {
    child,
    /** A folder for backups, beside `dir`. */
    home,
    dir,
    port,
    wsUrl: `ws://127.0.0.1:${httpPort}/ws`,
    /** Resolves once it answers HTTP requests. */
    async start(): Promise<void> {
      child.spawn()
      const answers = () =>
        fetch(`http://127.0.0.1:${httpPort}/none`, { method: 'HEAD' }).then(Boolean)
      await waitUntil('the server listens', () => !child.isAlive || answers(), PATIENCE_MS)
      if (!child.isAlive) throw failure('the server did not start')
    },
    /** Sends SIGTERM, and waits for the exit. */
    async stop(): Promise<void> {
      const deadline = setTimeout(() => void child.kill(), PATIENCE_MS)
      await child.kill('SIGTERM')
      clearTimeout(deadline)
      if (child.exitCode !== 0) throw failure(`the server did not stop cleanly (${child.exitCode})`)
    },
    mint(sub: string): Promise<string> {
      const grants = { channels: ['room:*'], subscribe: ['answer:*'] }
      const issuer = { iss: TEST_ISSUER, aud: TEST_AUDIENCE, claim: 'respcast' }
      return mintToken(TEST_SECRET, { ...issuer, sub, lifetimeSeconds: 3600, grants }, systemClock)
    },
  }
}

/** @returns The URL of the hook. */
async function startHook(onEnd: OnEnd): Promise<string> {
  const server = createServer((request, response) => {
    json(request)
      .then(moderate)
      .then(
        (answer) => response.end(JSON.stringify(answer)),
        () => response.destroy(),
      )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onEnd(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
}
