import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { gapStartsOf } from '../../support/client/gap-starts.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { CLIENTS } from '../../support/client/fallback-client.ts'
import { eventually, opener } from '../../support/wire/opened.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { startStableCluster } from '../../support/topologies/cluster.ts'
import { startStableTrio } from '../../support/topologies/sentinel.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import type { Topology } from '../../support/topologies/topology.ts'

const open = opener()
const reconnect = { baseMs: 50, maxMs: 200 }

async function gatewayOf<Upstream extends Topology>(upstream: Upstream) {
  open.onEnd(() => upstream.stop())
  const server = await open.server({
    directives: { upstream: upstream.url, 'ws-ping-interval': '1' },
  })
  await waitUntil(
    'the gateway is ready',
    async () => (await fetch(`http://127.0.0.1:${server.adminPort}/readyz`)).ok,
  )
  return { upstream, server, token: await server.mint('42', { channels: ['*'] }) }
}

describe.each(CLIENTS)('The client library over %s', (_transport, connectClient) => {
  test('subscribes while the upstream is away, and recovers with a gap', async () => {
    const { upstream, server, token } = await gatewayOf(await startStandalone())
    const client = connectClient(server.wsUrl, { token, reconnect })
    open.onEnd(() => client.close())
    await client.connect()
    await upstream.node.kill()
    const events: string[] = []
    const news = client.subscribe('news', (message) => events.push(message.text()), {
      on: {
        paused: ({ code }) => events.push(code),
        denied: () => events.push('denied'),
        gap: () => events.push('gap'),
      },
    })
    await eventually('an answer', () => events.length > 0)
    expect([events[0], news.status]).toEqual(['TRYAGAIN', 'pending'])
    await upstream.node.start()
    await news.ready
    await upstream.node.ask('PUBLISH', 'news', 'hello')
    await eventually('a message', () => events.includes('hello'))
    expect([...new Set(events)]).toEqual(['TRYAGAIN', 'gap', 'hello'])
  })

  test('covers an upstream outage when it is killed during the outage', async () => {
    const { upstream, server, token } = await gatewayOf(await startStandalone())
    const client = connectClient(server.wsUrl, { token, reconnect, heartbeatMs: 100 })
    open.onEnd(() => client.close())
    await client.subscribe('news', () => undefined).ready
    const gapStarts = gapStartsOf(client)
    await upstream.node.kill()
    const lostMs = performance.now()
    // The gateway keeps answering heartbeats, and never gets to send its own gap.
    await sleep(2000)
    const admin = await open.tcp(server)
    // The client may be back online between two polls of its state.
    const killed = new Promise((resolve) => client.on('state', resolve))
    admin.command('CLIENT', 'KILL', 'USER', 'jwt:42')
    await killed
    await upstream.node.start()
    await eventually('a gap', () => gapStarts.length > 0)
    expect(gapStarts[0]).toBeLessThanOrEqual(lostMs)
  })
})

describe('The lag that a gateway reports', () => {
  test.each([
    ['one server', startStandalone],
    ['Sentinel', startStableTrio],
    ['Cluster', startStableCluster],
  ])('keeps advancing while %s is healthy', async (_name, start) => {
    const { server, token } = await gatewayOf(await start())
    const client = connectBrowser(server.wsUrl, { token })
    open.onEnd(() => client.close())
    await client.subscribe('news', () => undefined).ready
    await client.ssubscribe('shard', () => undefined).ready
    const { brokerStatus, clock } = server.core
    const subscribedMs = clock.monotonicMs()
    await eventually('a later proof', () => clock.monotonicMs() - brokerStatus.lagMs > subscribedMs)
    expect(brokerStatus.lagMs).toBeGreaterThan(0)
  })
})
