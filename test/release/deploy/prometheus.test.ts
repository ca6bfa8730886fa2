import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ROOT } from '../../support/process.ts'
import { Prometheus } from '../../support/programs/prometheus.ts'
import { connectRaw, connectWebSocket, type RawClient } from '../../support/wire/resp-client.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Postgres } from '../../support/topologies/postgres.ts'
import { startStandalone, type Standalone } from '../../support/topologies/standalone.ts'

const RULES = join(ROOT, 'deploy/prometheus/rules.yml')

/** The parts of a dashboard that ask for figures. */
interface Panel {
  readonly title: string
  readonly targets?: readonly { readonly expr: string }[]
}

const PANELS = (
  JSON.parse(readFileSync(join(ROOT, 'deploy/grafana/respcast.json'), 'utf8')) as {
    readonly panels: readonly Panel[]
  }
).panels.filter(({ targets }) => targets !== undefined)

/** An expression as Grafana sends it, with its variables filled in. */
function filled(expression: string): string {
  return expression
    .replaceAll('$job', 'respcast')
    .replaceAll('$instance', '.*')
    .replaceAll('$__rate_interval', '10s')
}

describe('what deploy/ has for Prometheus and Grafana', () => {
  let upstream: Standalone | undefined
  let postgres: Postgres | undefined
  const gateways: GatewayProcess[] = []
  const clients: RawClient[] = []
  const pages: RawClient[] = []
  const hook = createServer((_request, response) => response.writeHead(204).end())
  let prometheus: Prometheus
  const over = new AbortController()
  let loading: Promise<void> | undefined

  beforeAll(async () => {
    upstream = await startStandalone()
    postgres = await Postgres.start()
    const outbox = await postgres.createDatabase()
    await once(hook.listen(0, '127.0.0.1'), 'listening')
    const hookUrl = `http://127.0.0.1:${(hook.address() as AddressInfo).port}/`
    for (const at of [0, 1]) {
      gateways[at] = await GatewayProcess.start({
        upstream: upstream.url,
        outbox,
        directives: ['--history', 'news', '--publish-hook', 'news', hookUrl],
      })
    }
    prometheus = await Prometheus.start(
      gateways.map(({ adminPort }) => `127.0.0.1:${adminPort}`),
      RULES,
    )
    await Promise.all(gateways.map(listen))
    loading = load()
    await waitUntil(
      'six scrapes of both gateways',
      async () => {
        const series = await prometheus.query('count_over_time(up{job="respcast"}[20s]) >= 6')
        return series.length === gateways.length
      },
      30_000,
    )
  }, 60_000)

  afterAll(async () => {
    over.abort()
    // Its failure is reported after the processes have been stopped.
    await Promise.allSettled([loading])
    for (const client of clients) client.destroy()
    await prometheus?.stop()
    for (const gateway of gateways) await gateway.stop()
    await upstream?.stop()
    await postgres?.stop()
    hook.close()
    await loading
  })

  /** Has a WebSocket and a backend hear what is published. */
  async function listen(gateway: GatewayProcess): Promise<void> {
    const page = await connectWebSocket(gateway.wsUrl, {
      token: await gateway.mint('42', { channels: ['news'] }),
    })
    const backend = await connectRaw(gateway.port)
    clients.push(page, backend)
    pages.push(page)
    page.command('SUBSCRIBE', 'news')
    backend.command('PSUBSCRIBE', 'ne*')
  }

  /** Publishes, mistakes a command, revokes and leaves, again and again. */
  async function load(): Promise<void> {
    for (let round = 0; !over.signal.aborted; round++) {
      for (const page of pages) page.command('PUBLISH', 'news', 'hello')
      for (const { port } of gateways) {
        const client = await connectRaw(port)
        for (let count = 0; count < 50; count++) client.command('PUBLISH', 'news', 'hello')
        client.command('GET', 'x')
        client.command('TOKEN', 'REVOKE', 'SUB', `nobody-${round}`)
        client.command('QUIT')
        await client.closed
      }
      await new Promise((resolve) => setTimeout(resolve, 100))
    }
  }

  // Not synchronous: the load would stop meanwhile, and the panels would find no traffic in their window.
  test.each(['check rules rules.yml', 'test rules rules.test.yml'])(
    'passes promtool %s',
    { timeout: 120_000 },
    async (words) => {
      const run = promisify(execFile)('promtool', words.split(' '), {
        cwd: join(ROOT, 'deploy/prometheus'),
      })
      await expect(run).resolves.toMatchObject({ stdout: expect.stringContaining('SUCCESS') })
    },
  )

  test.each(PANELS)('shows a number under load: $title', async ({ targets = [] }) => {
    const empty = async (): Promise<string[]> => {
      const found: string[] = []
      for (const expression of targets.map(({ expr }) => filled(expr))) {
        const series = await prometheus.query(expression)
        if (!series.some(({ value: [, text] }) => Number.isFinite(Number(text))))
          found.push(expression)
      }
      return found
    }
    // A scrape that takes over a second fails, and hides the gateway's series until the next one.
    await expect.poll(empty).toEqual([])
  })

  test('has alerts of figures that are there, none of which is raised by an ordinary load', async () => {
    const text = readFileSync(RULES, 'utf8')
    const selectors = [...text.matchAll(/^ +expr: (.+)$/gm)].flatMap(([, expression = '']) => [
      ...expression.matchAll(/\b(?:up|(?:respcast|process|nodejs)_\w+)(?:\{[^}]*\})?/g),
    ])
    expect(selectors.length).toBeGreaterThan(18)
    for (const [selector] of selectors) {
      await expect
        .poll(() => prometheus.query(`count by (instance) (${selector})`), { message: selector })
        .toHaveLength(gateways.length)
    }
    // A stall makes an alert pending for a moment. One that the load raises stays pending or firing.
    await expect
      .poll(async () =>
        (await prometheus.rules()).map(({ name, health, state }) => `${name} ${health} ${state}`),
      )
      .toEqual([...text.matchAll(/- alert: (\w+)/g)].map(([, name]) => `${name} ok inactive`))
  })
})
