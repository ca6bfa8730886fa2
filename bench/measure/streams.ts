/**
 * Prints the results of docs/reference/performance.md about streams: `npm run measure -- streams [first|late|many]`. The server, the producers and
 * the readers are separate processes that share the cores. It needs Valkey and Chromium.
 */
import { fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { connect } from 'respcast/client'
import { publishStream, readStream } from 'respcast/stream'
import { WebSocket } from 'ws'
import { encodeCommand } from '../../shared/protocol/resp/command.ts'
import { launchChromium } from '../../test/browser/chromium.ts'
import { ROOT } from '../../test/support/process.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../../test/support/server.ts'
import { textOf } from '../../test/support/topologies/ask-node.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { GatewayProcess } from '../../test/support/topologies/gateway.ts'
import { startStandalone } from '../../test/support/topologies/standalone.ts'
import { nowMs, sleep, spread } from './figures.ts'

const STREAMS = 1000
const SECONDS = 20
const DELTA = { type: 'text-delta', id: '0', delta: 'word ' }

async function pageOf(server: GatewayProcess, sub = 'demo') {
  const client = connect(server.wsUrl, { WebSocket, token: await server.mint(sub) })
  await client.connect()
  return client
}

async function first(server: GatewayProcess, redis: Redis) {
  const client = await pageOf(server)
  const times = []
  for (let at = 0; at < 200; at++) {
    const { readable, writable } = new TransformStream()
    const writer = writable.getWriter()
    const reader = readStream(
      client,
      await publishStream(redis, `answer:first:${at}`, readable),
    ).getReader()
    await sleep(20)
    void writer.write(nowMs())
    const { value } = await reader.read()
    times.push(nowMs() - value)
    await writer.close()
  }
  client.close()
  console.log(`  first chunk, from the source to the reader: ${spread(times)}`)
}

/** The worst case, a model so slow that each chunk has its own frame, in the page of the example. */
async function late(server: GatewayProcess, redis: Redis) {
  const handle = { channel: 'answer:demo:late', position: await redis.call('XPOSITION') }
  const frames = [
    { start: handle.position, chunks: [{ type: 'text-start', id: '0' }] },
    ...Array.from({ length: 10_000 }, () => ({ chunks: [DELTA] })),
    { end: true },
  ]
  for (const [seq, frame] of frames.entries())
    await redis.publish(handle.channel, JSON.stringify({ id: 'abcdefgh', seq, ...frame }))
  const example = spawn(process.execPath, [join(ROOT, 'web/examples/streamed-answer/server.js')], {
    env: {
      PORT: '0',
      RESPCAST_URL: server.wsUrl.replace(/\/ws$/, ''),
      RESPCAST_JWT_SECRET: TEST_SECRET.toString(),
      RESPCAST_JWT_ISSUER: TEST_ISSUER,
      RESPCAST_JWT_AUDIENCE: TEST_AUDIENCE,
    },
  })
  const [url] = /http\S+/.exec(String(await once(example.stdout, 'data')))
  const [browser, client] = [await launchChromium(), await pageOf(server)]
  const [inNode, inPage] = [[], []]
  try {
    for (let round = 0; round < 7; round++) {
      let beganMs = nowMs()
      await readStream(client, handle).pipeTo(new WritableStream())
      inNode.push(nowMs() - beganMs)
      const page = await browser.newPage()
      await page.route('**/stream', (route) => {
        beganMs = nowMs()
        return route.fulfill({ json: handle })
      })
      await page.goto(url)
      await page.waitForFunction(
        "document.querySelector('.assistant')?.textContent.length === 50000",
      )
      inPage.push(nowMs() - beganMs)
      await page.close()
    }
  } finally {
    example.kill()
    client.close()
    await browser.close()
  }
  console.log(
    `  late reader of 10,000 chunks: ${spread(inNode)}\n  the same in useChat: ${spread(inPage)}`,
  )
}

/** Keeps to its schedule, and stamps each chunk with the time at which it was due. */
async function* model() {
  const beganMs = Date.now()
  for (let at = 0; at < SECONDS * 50; at++) {
    const dueMs = beganMs + at * 20
    if (dueMs > Date.now()) await sleep(dueMs - Date.now())
    yield { at, dueMs, delta: 'word ' }
  }
}

async function produce(port: number) {
  const redis = new Redis(port, '127.0.0.1', { enableAutoPipelining: true })
  const streams = []
  for (let at = 0; at < STREAMS; at++) {
    const started = publishStream(redis, `answer:${at}:many`, model())
    streams.push(started.then((handle) => (process.send(handle), handle.done)))
    await sleep(1)
  }
  await Promise.all(streams)
}

/** A reader that parses nothing: with the library in all of them, the load would leave the server no core. */
async function bareReader(server: GatewayProcess, sub: string) {
  const headers = { authorization: `Bearer ${await server.mint(sub)}` }
  const socket = new WebSocket(server.wsUrl, { headers })
  await once(socket, 'message')
  return async ({ channel, position }) => {
    socket.send(encodeCommand(['XSUBSCRIBE', 'WITHTIME', 'STREAMS', channel, position]))
    socket.on('message', (data: Buffer) => {
      if (data.includes('xgap\r')) throw new Error(`a gap on ${channel}`)
      if (data.includes('"end":true')) socket.close(1000)
    })
    const [code] = await once(socket, 'close')
    if (code !== 1000) throw new Error(`closed with ${code}`)
  }
}

async function many(server: GatewayProcess, redis: Redis, others: object) {
  const clients = []
  for (let at = 0; at < STREAMS; at++)
    clients.push(
      at % 10 ? await bareReader(server, `${at}`) : read.bind(null, await pageOf(server, `${at}`)),
    )
  const readers: Promise<void>[] = []
  const delays = []
  let isMeasuring = false
  async function read(client, handle) {
    let count = 0
    for await (const { at, dueMs } of readStream(client, handle)) {
      if (at !== count++) throw new Error('a chunk is out of order')
      if (isMeasuring) delays.push(Date.now() - dueMs)
    }
    client.close()
    if (count !== SECONDS * 50) throw new Error('chunks are missing')
  }
  const producer = fork(import.meta.filename, ['produce', `${server.port}`])
  producer.on('message', (handle) => readers.push(clients.pop()(handle)))
  while (readers.length < STREAMS) await sleep(100)
  await sleep(2000)
  const pids = Object.entries({
    server: server.pid,
    ...others,
    producers: producer.pid,
    readers: process.pid,
  })
  const recorded = async () => Number((await redis.call('XPOSITION')).split('-')[1])
  const recordedBefore = await recorded()
  const [beganMs, before] = [nowMs(), pids.map(([, pid]) => cpuSeconds(pid))]
  isMeasuring = true
  await sleep(10_000)
  isMeasuring = false
  const cores = pids.map(
    ([name, pid], at) =>
      `${name} ${(((cpuSeconds(pid) - before[at]) * 1000) / (nowMs() - beganMs)).toFixed(2)}`,
  )
  const rate = Math.round(((await recorded()) - recordedBefore) / ((nowMs() - beganMs) / 1000))
  await Promise.all(readers)
  console.log(
    `  ${STREAMS} streams, ${rate} frames a second. Cores: ${cores.join(', ')}. Delay: ${spread(delays)}`,
  )
}

async function measure(title: string, upstream?: string, others = {}) {
  console.log(title)
  const directives = [
    '--include',
    join(ROOT, 'web/examples/history.conf'),
    '--ws-allowed-origins',
    '*',
  ]
  const server = await GatewayProcess.start({ upstream, directives })
  const redis = new Redis(server.port, '127.0.0.1')
  try {
    for (const run of [first, late, many])
      if (run.name.includes(process.argv[2] ?? '')) await run(server, redis, others)
  } finally {
    redis.disconnect()
    await server.stop()
  }
}

if (process.argv[2] === 'produce') await produce(Number(process.argv[3]))
else {
  await measure('standalone')
  const upstream = await startStandalone()
  const valkey = Number(/process_id:(\d+)/.exec(textOf(await upstream.node.ask('INFO')))[1])
  try {
    await measure('a gateway in front of Valkey', upstream.url, { valkey })
  } finally {
    await upstream.stop()
  }
}
process.exit(0)
