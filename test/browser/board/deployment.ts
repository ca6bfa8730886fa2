import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { Balancer } from '../../chaos/restart/balancer.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { startPlatform } from '../../support/platform/platform.ts'
import { VARIABLES } from '../../support/platform/variables.ts'
import { DelayingRelay } from '../../support/topologies/delaying-relay.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { untilEnd } from '../../support/until-end.ts'
import { EXAMPLES, startExample } from '../example.ts'

const ROUND_TRIP_MS = 60

/** The browsers' link to a port, which a test can stop. */
async function startLink(port: number): Promise<TcpProxy> {
  const relay = await untilEnd(DelayingRelay.start(port, ROUND_TRIP_MS))
  return untilEnd(TcpProxy.start(relay.port))
}

/** Two gateways in front of Valkey, which call the board's hook. */
async function startGateways(folder: string, appPort: number, origin: string) {
  const secrets = { ...VARIABLES, RESPCAST_HOOK_SECRET: `whsec_${btoa('board'.repeat(8))}` }
  const env = {
    ...secrets,
    RESPCAST_ORIGINS: origin,
    RESPCAST_CHANNELS: 'board:*',
    RESPCAST_CONF_HTTP_BIND: '127.0.0.1',
    RESPCAST_CONF_INCLUDE: join(folder, 'history.conf'),
    RESPCAST_CONF_PUBLISH_HOOK: `board:* http://127.0.0.1:${appPort}/api/hook`,
  }
  const platform = await startPlatform()
  const [pages, backend] = [await untilEnd(Balancer.start()), await untilEnd(Balancer.start())]
  async function start() {
    const gateway = { ...(await platform.start(env)), isReady: async () => true }
    for (const balancer of [pages, backend]) balancer.add(gateway)
    return gateway
  }
  const gateways = [await start(), await start()]
  const link = await startLink(pages.port)
  return {
    link,
    loads: () => pages.loads,
    upstreamOutage: (meanwhile) => platform.outage(meanwhile),
    variables: {
      ...secrets,
      RESPCAST_URL: `http://127.0.0.1:${backend.port}`,
      VITE_RESPCAST_URL: `http://127.0.0.1:${link.port}`,
    },
    /** Kills and replaces one gateway after the other. */
    async replace(meanwhile) {
      for (const [at, gateway] of gateways.entries()) {
        await gateway.kill()
        for (const balancer of [pages, backend]) balancer.remove(gateway)
        await meanwhile(at)
        gateways[at] = await start()
      }
    },
  }
}

/** Starts the board with a new database, at a distance, and with a trusted proxy, which turns the public limits on. */
export async function startBoard(name: 'embedded' | 'gateways', folder = EXAMPLES) {
  const cwd = folderWith()
  const port = await freePort()
  const link = await startLink(port)
  const origin = `http://127.0.0.1:${link.port}`
  const gateways = name === 'gateways' ? await startGateways(folder, port, origin) : undefined
  const env = {
    PORT: `${port}`,
    BOARD_FILE: join(cwd, 'board.json'),
    TMPDIR: cwd,
    ...(gateways?.variables ?? { RESPCAST_CONF_TRUSTED_PROXIES: '127.0.0.1' }),
  }
  let running = await startExample('board', env, folder, cwd)
  const stored = () => JSON.parse(readFileSync(env.BOARD_FILE, 'utf8'))[0].cards
  const post = (path, body, headers = { 'x-user': 'bob' }) =>
    fetch(`http://127.0.0.1:${port}/api/${path}`, {
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/json', connection: 'close' },
      body: JSON.stringify(body),
    })
  return {
    name,
    origin,
    gateways,
    socketUrl: `${gateways?.variables.VITE_RESPCAST_URL ?? `${origin}/respcast`}/ws`,
    output: () => running.output().replace(/^Open .*\n/m, ''),
    stored,
    post,
    /** Moves a card as a user whom no outage of the network affects. */
    async move(at: number, x: number, y: number) {
      expect((await post('boards/launch/cards', { ...stored()[at], x, y })).status).toBe(200)
    },
    async outage(meanwhile) {
      await Promise.all([link.stop(), gateways?.link.stop()])
      await meanwhile()
      await Promise.all([link.accept(), gateways?.link.accept()])
    },
    async restart(signal) {
      running.child.kill(signal)
      await once(running.child, 'close')
      running = await startExample('board', env, folder, cwd)
    },
  }
}
