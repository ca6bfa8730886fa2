/**
 * The outbox beside a simple relay on the same server (baseline.ts), with PostgreSQL and `fsync`, and messages of 200 bytes.
 *
 * `npm run bench -- outbox [--only commits,latency,drain,rechecks,idle,million --seconds 10 --runs 3]`, with a `valkey-server`.
 */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import { findPostgres } from '../../scripts/test-tools.mjs'
import { SCHEMA_SQL } from '../../server/net/outbox/schema.ts'
import { freePort } from '../../test/support/network/free-port.ts'
import { openReader, tokenOf } from '../../test/support/outbox/reader.ts'
import { waitUntil } from '../../test/support/topologies/ask-node.ts'
import { Child } from '../../test/support/topologies/child.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { GatewayProcess } from '../../test/support/topologies/gateway.ts'
import { Node } from '../../test/support/topologies/node.ts'
import { connectDatabase, Postgres } from '../../test/support/topologies/postgres.ts'
import { percentile } from '../statistics.ts'
import { medianAndRange } from '../table.ts'

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: 'commits,latency,drain,rechecks,idle,million' },
    seconds: { type: 'string', default: '10' },
    runs: { type: 'string', default: '3' },
  },
})
const [seconds, runs] = [Number(values.seconds), Number(values.runs)]

const HISTORY = 'room:*'

/** A database, and servers that end with it. */
async function startBed(settings: Record<string, string> = {}) {
  const stack = new AsyncDisposableStack()
  const keep = <T extends { stop(): Promise<void> }>(each: T) =>
    stack.adopt(each, () => each.stop())
  const postgres = keep(await Postgres.start({ fsync: 'on', ...settings }))
  const url = await postgres.createDatabase()
  const client = stack.adopt(await connectDatabase(url), (each) => each.end())
  await client.query(SCHEMA_SQL)
  let upstream: string | undefined
  const gateway = async (outbox?: string, env?: NodeJS.ProcessEnv) => {
    const directives = upstream ? ['--history', HISTORY] : []
    return keep(await GatewayProcess.start({ upstream, directives, outbox, env }))
  }
  const isEmpty = async () =>
    !(await client.query('select from respcast.outbox order by id limit 1')).rowCount
  return {
    postgres,
    url,
    client,
    gateway,
    useUpstream: async () => void (upstream = `redis://127.0.0.1:${keep(await Node.start()).port}`),
    /** Returns its RESP port. */
    async relay(kind: string): Promise<{ port: number; pid: number }> {
      if (kind === 'outbox') return gateway(url)
      const port = await freePort()
      const directives = { port, ...(upstream && { upstream, history: HISTORY }) }
      const command = [
        join(import.meta.dirname, 'baseline.ts'),
        JSON.stringify({ url, directives }),
      ]
      const options = { cwd: postgres.dir, env: {} }
      const child = new Child(
        [process.execPath, ...command],
        options,
        join(postgres.dir, 'baseline'),
      )
      child.spawn()
      stack.defer(() => child.kill())
      await client.query("select respcast.publish('first', '')")
      await waitUntil('the baseline', isEmpty)
      return { port, pid: child.pid }
    },
    /** Commits calls at once. @returns How many a second were relayed. */
    async drain(call: string, count: number): Promise<number> {
      await client.query(`select count(${call}) from generate_series(1, ${count}) as n`)
      const startMs = performance.now()
      do await sleep(Math.max(20, count / 5_000))
      while (!(await isEmpty()))
      return (1000 * count) / (performance.now() - startMs)
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

const messageOf = (bytes: number) => `respcast.publish('room:' || n % 100, repeat('x', ${bytes}))`

/** Alternates between the kinds, and prints the median and range of each. */
async function compare(title: string, kinds: string[], measure: (kind: string) => Promise<number>) {
  const results = kinds.map((): number[] => [])
  for (let run = 0; run < runs; run++)
    for (const [at, kind] of kinds.entries()) results[at].push(await measure(kind))
  const shown = kinds.map((kind, at) => `${kind} ${medianAndRange(results[at], 3)}`)
  console.log(`${title}: ${shown.join(', ')}`)
}

const PARTS = {
  /** pgbench's 32 writers update a row each. `commit_delay` stands for a slower disk. */
  async commits() {
    for (const flushMs of [0, 2]) {
      await using bed = await startBed({ commit_delay: `${flushMs * 1000}`, commit_siblings: '0' })
      await bed.relay('outbox')
      await bed.client.query('create table items (id int primary key, n int)')
      await bed.client.query('insert into items select generate_series(1, 10000), 0')
      const title = `commits a second, with a flush ${flushMs} ms longer`
      await compare(title, ['without', 'outbox'], async (kind) => {
        const json = JSON.stringify({
          operation: 'publish',
          channel: 'room:1',
          payload: 'x'.repeat(200),
        })
        const call = kind === 'outbox' ? `select respcast.send('${json}');` : ''
        const script = join(bed.postgres.dir, 'script.sql')
        const update = 'update items set n = n + 1 where id = :id;'
        writeFileSync(script, `\\set id random(1, 10000)\nbegin;\n${update}\n${call}\ncommit;\n`)
        const args = ['-n', '-c', '32', '-T', `${seconds}`, '-f', script, bed.url]
        const { stdout } = await promisify(execFile)(join(findPostgres(), 'pgbench'), args)
        return Number(/^tps = ([\d.]+)/m.exec(stdout)[1])
      })
    }
  },

  /** From before the write to a page on another gateway. */
  async latency() {
    for (const kind of ['outbox', 'baseline']) {
      await using bed = await startBed()
      await bed.useUpstream()
      const { wsUrl } = await bed.gateway()
      await bed.relay(kind)
      let delays: number[] = []
      const page = await openReader({ url: wsUrl, token: await tokenOf('ann') }, 'news', (text) =>
        delays.push(performance.now() - parseFloat(text)),
      )
      const writers = await Promise.all(Array.from({ length: 8 }, () => connectDatabase(bed.url)))
      await bed.drain(messageOf(200), 5_000)
      for (const rate of [1, 100, 1_000]) {
        delays = []
        const endMs = performance.now() + seconds * (rate === 1 ? 4_000 : 1_000)
        const write = async (client): Promise<void> => {
          const gap = (): number => (-Math.log(Math.random()) * 1000 * writers.length) / rate
          for (let dueMs = performance.now() + gap(); dueMs < endMs; dueMs += gap()) {
            const waitMs = dueMs - performance.now()
            if (waitMs > 0) await sleep(waitMs)
            const payload = `${performance.now()} `.padEnd(200, 'x')
            await client.query("select respcast.publish('news', $1)", [payload])
          }
        }
        await Promise.all(writers.map(write))
        await sleep(500)
        const shown = [50, 99, 99.999]
          .map((rank) => percentile(delays, rank).toFixed(0))
          .join(' / ')
        console.log(
          `${kind} at ${rate} a second, ms p50 / p99 / worst of ${delays.length}: ${shown}`,
        )
      }
      page.close()
      await Promise.all(writers.map((client) => client.end()))
    }
  },

  async drain() {
    const cases = [
      ['standalone', 200, 100_000],
      ['a gateway with history', 200, 50_000],
      ['standalone', 16_000, 10_000],
    ] as const
    for (const [where, bytes, count] of cases) {
      await compare(
        `rows a second, ${where}, ${bytes} bytes`,
        ['outbox', 'baseline'],
        async (kind) => {
          await using bed = await startBed()
          if (where !== 'standalone') await bed.useUpstream()
          await bed.relay(kind)
          return await bed.drain(messageOf(bytes), count)
        },
      )
    }
  },

  async rechecks() {
    const recheck = "respcast.recheck('user' || n)"
    const calls = { alone: recheck, 'each before a publish': `${recheck} + ${messageOf(200)}` }
    await compare('rechecks a second, on two gateways', Object.keys(calls), async (kind) => {
      await using bed = await startBed()
      await bed.useUpstream()
      await bed.gateway()
      await bed.relay('outbox')
      return await bed.drain(calls[kind], 2_000)
    })
  },

  /** With the database's process for its connection. */
  async idle() {
    for (const kind of ['none', 'outbox', 'baseline']) {
      await using bed = await startBed()
      const server = await (kind === 'none' ? bed.gateway() : bed.relay(kind))
      await sleep(10_000)
      const { rows } = await bed.client.query(
        'select pid from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid()',
      )
      const used = () => [server, ...rows].map(({ pid }) => cpuSeconds(pid))
      const before = used()
      await sleep(2_000 * seconds)
      const shares = used().map((each, at) => ((50 * (each - before[at])) / seconds).toFixed(1))
      console.log(`idle, % of a core for the server + PostgreSQL: ${kind} ${shares.join(' + ')}`)
    }
  },

  async million() {
    for (const where of ['standalone', 'a gateway with history']) {
      await using bed = await startBed()
      if (where !== 'standalone') await bed.useUpstream()
      const env = { NODE_OPTIONS: '--max-old-space-size=256' }
      const server = await bed.gateway(bed.url, env)
      const page = await openReader(server, 'room:7')
      const rate = await bed.drain(messageOf(200), 1_000_000)
      await sleep(500)
      const peak = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'utf8'))[1]
      const [megabytes, got] = [Math.round(Number(peak) / 1024), page.messages.length]
      console.log(
        `a million rows, ${where}: ${Math.round(rate)} a second, peak RSS ${megabytes} MB, ${got} of one channel's 10000 arrived`,
      )
      page.close()
    }
  },
}

for (const name of values.only.split(',')) await PARTS[name]()
