import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { ADMIN, startProcess } from '../../compatibility/support/server.ts'
import { issuerSecret, issuerUrl } from '../../compatibility/support/state.ts'
import { newDirectory } from '../../compatibility/support/test-servers.ts'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'

export const PATIENCE = { timeout: 60_000, interval: 50 }

const DIRECTIVES = `history room:* count 100000 age 3600
presence room:*
drain-grace-seconds 0
drain-seconds 0
`

/** Starts two gateways of a build. Each keeps its disk and ports when it restarts, and has a `link` to the upstream that a test can hold. */
export async function startFleet({ root }) {
  const upstream = await upstreamForTest()
  const gateways = []
  for (const name of ['a', 'b']) {
    const dir = newDirectory({ signed: true, merges: true })
    appendFileSync(join(dir, 'respcast.conf'), DIRECTIVES)
    const link = await TcpProxy.start(upstream.port)
    const options = { dir, name, upstreamPort: link.port }
    const gateway = { name, link, options, server: await startProcess(root, options) }
    onTestFinished(() => gateway.server.stop().then(() => link.stop()))
    gateways.push(gateway)
  }

  /** Waits until either gateway can take over the recording of history. */
  async function expectStandby() {
    for (const { server } of gateways) {
      const states = async () =>
        (await server.run('INFO', 'history')).match(/state=(writing|standby)/g)
      await expect.poll(states, PATIENCE).toHaveLength(2)
    }
  }

  async function restart(gateway, build) {
    const { port, httpPort, adminPort } = gateway.server
    await gateway.server.stop()
    gateway.server = await startProcess(build.root, gateway.options, [port, httpPort, adminPort])
    await expectStandby()
  }

  await expectStandby()
  return { gateways, restart, upstream }
}

/** The backend library of a build, for one or more gateways. A user may read a room unless `removed` has the user. */
export function backendOf({ library }, gateways, removed = new Set()) {
  const subscribe = (user) => !removed.has(user)
  return library.createBackend({
    channels: library.defineChannels({ 'room:{id}': { history: true, presence: true, subscribe } }),
    url: gateways.map(({ server }) => `http://127.0.0.1:${server.adminPort}`),
    username: ADMIN[0],
    password: ADMIN[1],
    jwt: { secret: issuerSecret('default'), issuer: issuerUrl('default'), audience: 'chat' },
    timeoutMs: 30_000,
  })
}
