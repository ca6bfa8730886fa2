import { expect, onTestFinished } from 'vitest'
import { freePort } from '../network/free-port.ts'
import { respcast } from '../process.ts'
import { Node } from '../topologies/node.ts'
import { startRouter } from './router.ts'

const KILL_MS = 10_000

/** Starts an instance, and waits for its health check. It gets no traffic. */
export async function startInstance(env, onSpawn = (_run) => {}) {
  const port = await freePort()
  const run = respcast({ onEnd: onTestFinished }, ['--platform'], {
    env: { PORT: `${port}`, ...env },
  })
  onSpawn(run)
  await run.says('ready to accept')
  await expect
    .poll(async () => (await fetch(`http://127.0.0.1:${port}/healthz`)).status, {
      timeout: 30_000,
    })
    .toBe(200)
  const stop = () => {
    run.child.kill('SIGTERM')
    const timer = setTimeout(() => run.child.kill('SIGKILL'), KILL_MS)
    return run.ended.finally(() => clearTimeout(timer))
  }
  return { port, stop, kill: () => run.child.kill('SIGKILL') && run.ended }
}

/** An imitation of a hosting platform: variables only, one port behind a proxy, a Valkey with a password, and a new folder for each instance. */
export async function startPlatform(tls?) {
  const valkey = await Node.start()
  onTestFinished(() => valkey.stop())
  const protect = () => valkey.ask('CONFIG', 'SET', 'requirepass', 'canary/of@valkey')
  await protect()
  const redisUrl = `redis://default:canary%2Fof%40valkey@127.0.0.1:${valkey.port}/1`
  const router = await startRouter(tls)
  const instances = []
  let current

  const start = (env) =>
    startInstance({ REDIS_URL: redisUrl, ...env }, (run) => instances.push(run))

  /** Moves the traffic to a new instance, then stops the old one. @returns The exit code of that, or null if it was killed. */
  async function deploy(env, whileBothRun = async () => {}) {
    const old = current
    current = await start(env)
    router.target = current.port
    await whileBothRun()
    return (await old?.stop())?.code
  }

  return {
    url: router.url,
    port: router.port,
    redisUrl,
    start,
    deploy,
    /** Kills the Valkey, which has no disk, and starts it again afterwards. */
    async outage(meanwhile) {
      await valkey.kill()
      await meanwhile()
      await valkey.start()
      await protect()
    },
    killCurrent: () => current.kill(),
    log: () => instances.map((run) => run.output()).join(''),
  }
}
