import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { Balancer } from '../../chaos/restart/balancer.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { composeVariables } from '../../support/programs/compose-gateway.ts'
import { respcast, ROOT } from '../../support/process.ts'
import { TEST_SECRET } from '../../support/server.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

const PASSWORD = 'the password of this test'

const read = (name) => readFileSync(join(ROOT, 'deploy/compose', name), 'utf8')

/** Starts a gateway from deploy/compose's configuration. Only addresses and paths differ, and it has the examples' rules. */
async function startGateway(upstream: string, origin: string, flags: readonly string[]) {
  const [respPort, port, adminPort] = [await freePort(), await freePort(), await freePort()]
  const dir = folderWith({ 'jwt-secret': TEST_SECRET.toString() })
  const file = join(dir, 'respcast.conf')
  writeFileSync(file, read('respcast.conf').replaceAll('/run/secrets', dir))
  const { child, ended } = respcast(
    { onEnd: onTestFinished },
    [
      file,
      ...['--include', join(ROOT, 'web/examples/history.conf'), '--ws-allowed-origins', origin],
      ...['--dir', dir, '--upstream', upstream],
      ...['--bind', '127.0.0.1', '--http-bind', '127.0.0.1'],
      ...['--port', `${respPort}`, '--http-port', `${port}`, '--admin-port', `${adminPort}`],
      ...flags,
    ],
    { env: composeVariables(PASSWORD) },
  )
  const isReady = async (): Promise<boolean> => {
    const response = await fetch(`http://127.0.0.1:${adminPort}/readyz`)
    await response.body?.cancel()
    return response.ok
  }
  await waitUntil('the gateway is ready', isReady, 60_000)
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await ended
  }
  return { respPort, port, isReady, kill }
}

/** Runs deploy/compose as processes until the test ends: Valkey, two gateways, and a load balancer in the place of nginx. */
export async function startCompose(flags: readonly string[] = []) {
  const pagePort = await freePort()
  const origin = `http://127.0.0.1:${pagePort}`
  const upstream = await startStandalone({ directives: ['--appendonly', 'yes'] })
  onTestFinished(() => upstream.stop())
  const first = await startGateway(upstream.url, origin, flags)
  const second = await startGateway(upstream.url, origin, flags)
  const balancer = await Balancer.start()
  onTestFinished(() => balancer.stop())
  for (const gateway of [first, second]) balancer.add(gateway)
  return {
    balancer,
    /** The older gateway: it writes the history, and gets the first connection. */
    first,
    /** The environment of an example. */
    variables: {
      PORT: `${pagePort}`,
      RESPCAST_URL: `http://127.0.0.1:${second.port}`,
      RESPCAST_PUBLIC_URL: `http://127.0.0.1:${balancer.port}`,
      RESPCAST_PASSWORD: PASSWORD,
      RESPCAST_JWT_SECRET: TEST_SECRET.toString(),
      RESPCAST_JWT_ISSUER: 'https://accounts.example.com',
      RESPCAST_JWT_AUDIENCE: 'chat',
    },
  }
}
