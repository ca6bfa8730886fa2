import { defineChannels } from '../../server/backend/channels/define.ts'
import { createBackend } from '../../server/backend/index.ts'
import { folderWith } from './folder.ts'
import { freePort } from './network/free-port.ts'
import { VARIABLES } from './platform/variables.ts'
import { respcast } from './process.ts'
import { textOf, waitUntil } from './topologies/ask-node.ts'
import { Node } from './topologies/node.ts'

const CALLERS = 200
const SESSIONS = 1_000
const HEAP_PROBE = `process.on('SIGUSR2', () => { gc(); gc(); console.log('heap', process.memoryUsage().heapUsed) })`

const channels = defineChannels({ 'job:{id}': { history: { count: 1 }, subscribe: () => true } })

/** A server under `--platform`, whose messages and ids expire after so many seconds. */
async function serve(onEnd, seconds, env = {}) {
  const port = await freePort()
  const run = respcast({ onEnd }, ['--platform', '--dir', '.'], {
    cwd: folderWith({ 'probe.cjs': HEAP_PROBE }, onEnd),
    env: {
      ...VARIABLES,
      PORT: `${port}`,
      NODE_OPTIONS: '--expose-gc --require ./probe.cjs',
      RESPCAST_CHANNELS: 'job:*',
      RESPCAST_CONF_HTTP_BIND: '127.0.0.1',
      RESPCAST_CONF_HISTORY: `job:* count 1 age ${seconds}`,
      RESPCAST_CONF_HTTP_IDEMPOTENCY_WINDOW: `${seconds}`,
      ...env,
    },
  })
  const url = `http://127.0.0.1:${port}`
  await run.says('ready to accept')
  await waitUntil('the server is ready', async () => (await fetch(`${url}/readyz`)).ok)
  const heaps = () => run.output().match(/(?<=^heap )\d+$/gm) ?? []
  const heap = async () => {
    const { length } = heaps()
    run.child.kill('SIGUSR2')
    await waitUntil('the heap is reported', () => heaps().length > length)
    return Number(heaps().at(-1))
  }
  return { url, heap, log: run.output }
}

async function publishJobs(url, jobs) {
  const { RESPCAST_PASSWORD: password, RESPCAST_JWT_SECRET: secret } = VARIABLES
  const backend = createBackend({ url, password, jwt: { secret }, channels })
  let next = 0
  const caller = async () => {
    while (next < jobs) await backend.publish(`job:${next++}`, { percent: 100 })
  }
  await Promise.all(Array.from({ length: CALLERS }, caller))
}

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

/** Publishes short-lived channels through two gateways, while an application writes its sessions to the same Valkey. Sizes are bytes. */
export async function churnUpstream(onEnd, { jobs, seconds, maxmemory }) {
  const valkey = await Node.start({ directives: ['--maxmemory', `${maxmemory}`] })
  onEnd(() => valkey.stop())
  const used = async () => Number(/used_memory:(\d+)/.exec(textOf(await valkey.ask('INFO')))?.[1])
  // Together, a fifth of the memory.
  const session = 'x'.repeat(maxmemory / 5 / SESSIONS)
  const write = (at) => valkey.ask('SET', `session:${at % SESSIONS}`, session).catch(() => null)
  for (let at = 0; at < SESSIONS; at++) await write(at)
  const env = { REDIS_URL: `redis://127.0.0.1:${valkey.port}` }
  const gateways = await Promise.all([1, 2].map(() => serve(onEnd, seconds, env)))
  const result = { start: await used(), peak: 0, writes: 0, failedWrites: 0 }
  const state = { isPublishing: true }
  const application = async () => {
    for (; state.isPublishing; await sleep(20)) {
      if ((await write(result.writes++)) !== 'OK') result.failedWrites++
      result.peak = Math.max(result.peak, await used())
    }
  }
  const urls = gateways.map(({ url }) => url)
  await Promise.all([
    application(),
    publishJobs(urls, jobs).finally(() => (state.isPublishing = false)),
  ])
  const key = '{respcast:default:data}:'
  const isEmpty = async () => (await valkey.ask('EXISTS', `${key}ids`, `${key}history:index`)) === 0
  await sleep(seconds * 1000)
  await waitUntil('the channels and ids have gone', isEmpty, 60_000)
  const recorded = Number(textOf(await valkey.ask('HGET', `${key}history`, 'head')))
  return { ...result, end: await used(), recorded, log: gateways[0].log() }
}

/** The same through a standalone server. Sizes are those of its heap. */
export async function churnStandalone(onEnd, { jobs, seconds }) {
  const { url, heap } = await serve(onEnd, seconds)
  const start = await heap()
  await publishJobs(url, jobs)
  const peak = await heap()
  await sleep(seconds * 1000 + 20_000)
  return { start, peak, end: await heap() }
}
