/**
 * Measures the backend API in real processes: the server's CPU for a publish, and `eraseHistory` beside another client.
 *
 * `npm run measure -- api [publish|erase]`. It needs Linux, `taskset` and Valkey.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { Pool } from 'undici'
import { ranMs } from '../../test/chaos/soak/processor.ts'
import { freePort } from '../../test/support/network/free-port.ts'
import { ROOT } from '../../test/support/process.ts'
import { startGateway, startRedis, startRespcast, type BenchServer } from '../servers.ts'
import { markdownTable } from '../table.ts'

const DIRECTIVES = [
  'user backend on >secret &* +@all',
  'ws-password-auth yes',
  'http-api yes',
  'history room:* age 3600 sender yes',
  'history-max-memory 512mb',
]
const CONNECTIONS = 16
const REQUESTS = 16_000
const ROUNDS = 7
const MESSAGE = { channel: 'news', payload: 'x'.repeat(100) }

const quantile = (values: number[], part: number) =>
  values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) * part)]

async function withServer(isGateway: boolean, use: (server: BenchServer, post) => Promise<void>) {
  const [port, httpPort] = [await freePort(), await freePort()]
  const server = await (isGateway
    ? startGateway(port, httpPort, ROOT, await freePort(), DIRECTIVES)
    : startRespcast(port, httpPort, ROOT, 0, DIRECTIVES))
  const pool = new Pool(`http://127.0.0.1:${httpPort}`, { connections: CONNECTIONS })
  const post = async (path: string, input: object, more = {}) => {
    const headers = {
      authorization: `Basic ${btoa('backend:secret')}`,
      'content-type': 'application/json',
      ...more,
    }
    const { statusCode, body } = await pool.request({
      method: 'POST',
      path,
      headers,
      body: JSON.stringify(input),
    })
    if (statusCode !== 200) throw new Error(await body.text())
    return body.json()
  }
  try {
    await use(server, post)
  } finally {
    await pool.destroy()
    await server.stop()
  }
}

async function measurePublish({ pid }: BenchServer, post) {
  const valkey = await startRedis('valkey-server', await freePort())
  const clients = Array.from({ length: CONNECTIONS }, () => new Redis(valkey.port, '127.0.0.1'))
  let keys = 0
  const key = () => ({ 'idempotency-key': `key-${keys++}` })
  const cases = [
    ['POST /publish', pid, () => post('/publish', MESSAGE)],
    ['POST /api/publish', pid, () => post('/api/publish', MESSAGE)],
    ['POST /publish with a key', pid, () => post('/publish', MESSAGE, key())],
    ['POST /api/publish with a key', pid, () => post('/api/publish', MESSAGE, key())],
    [
      'Valkey, PUBLISH over RESP',
      valkey.pid,
      (redis) => redis.publish(MESSAGE.channel, MESSAGE.payload),
    ],
  ] as const
  const samples = cases.map((): number[] => [])
  try {
    // Round 0 warms up.
    for (let round = 0; round <= ROUNDS; round++) {
      for (const [at, [, measured, send]] of cases.entries()) {
        const beforeMs = ranMs(measured)
        await Promise.all(
          clients.map(async (redis) => {
            for (let i = 0; i < REQUESTS / CONNECTIONS; i++) await send(redis)
          }),
        )
        if (round > 0) samples[at].push(((ranMs(measured) - beforeMs) * 1000) / REQUESTS)
      }
    }
  } finally {
    for (const client of clients) client.disconnect()
    await valkey.stop()
  }
  const rows = cases.map(([name], at) => [
    name,
    ...[0.5, 0, 1].map((part) => quantile(samples[at], part).toFixed(1)),
  ])
  console.log(markdownTable(['Request', 'Server CPU, µs', 'Least', 'Most'], rows))
}

async function measureErase({ port }: BenchServer, post, channels: number): Promise<string[]> {
  const redis = new Redis(port, '127.0.0.1')
  try {
    for (let at = 0; at < channels;) {
      const batch = redis.pipeline()
      while (batch.length < 1_000) batch.publish(`room:${at++}`, MESSAGE.payload)
      await batch.exec()
      // A gateway records later.
      while ((await redis.xrange(`room:${at - 1}`, '-', '+')).length === 0) await sleep(5)
    }
    const cells: string[] = []
    // The first pass reads every channel, and finds nothing of that sender.
    for (const [input, field] of [
      [{ sender: '42' }, 'withoutSender'],
      [{}, 'channels'],
    ] as const) {
      const startMs = performance.now()
      const state = { isDone: false }
      const erased = post('/api/eraseHistory', { pattern: 'room:*', ...input }).finally(
        () => (state.isDone = true),
      )
      // At a fixed rate, so that a stall counts for every message that it delays.
      const trips: Promise<number>[] = []
      while (!state.isDone) {
        const sentMs = performance.now()
        trips.push(redis.publish('news', '').then(() => performance.now() - sentMs))
        await sleep(2)
      }
      if ((await erased)[field] !== channels) throw new Error('channels were missed')
      cells.push(
        ((performance.now() - startMs) / 1000).toFixed(1),
        quantile(await Promise.all(trips), 0.99).toFixed(1),
      )
    }
    return cells
  } finally {
    redis.disconnect()
  }
}

const [only] = process.argv.slice(2)
if (only !== 'erase') await withServer(false, measurePublish)
if (only !== 'publish') {
  const rows: string[][] = []
  for (const setup of ['Standalone', 'Gateway']) {
    for (const channels of [25_000, 100_000]) {
      await withServer(setup === 'Gateway', async (server, post) => {
        rows.push([setup, `${channels}`, ...(await measureErase(server, post, channels))])
      })
    }
  }
  console.log(
    markdownTable(['Setup', 'Channels', 'With sender, s', 'p99, ms', 'All, s', 'p99, ms'], rows),
  )
}
