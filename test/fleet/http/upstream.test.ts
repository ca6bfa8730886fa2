import { describe, expect, test } from 'vitest'
import { openEvents } from '../../support/wire/event-source.ts'
import { HttpClient } from '../../support/wire/http-client.ts'
import { eventually, opener } from '../../support/wire/opened.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

const open = opener()

/** Starts a gateway before a Valkey, with a stream of the channel `a` and a publisher. */
async function stage() {
  const upstream = await startStandalone()
  open.onEnd(() => upstream.stop())
  const server = await open.server({ directives: { upstream: upstream.url } })
  const isReady = async (): Promise<boolean> =>
    (await fetch(`http://127.0.0.1:${server.adminPort}/readyz`)).ok
  await waitUntil('the gateway is ready', isReady)
  const headers = { authorization: `Bearer ${await server.mint('42', { channels: ['*'] })}` }
  const source = await openEvents(server.httpPort, '/events?channel=a', headers)
  open.onEnd(() => source.destroy())
  const http = new HttpClient(server.httpPort, headers)
  open.onEnd(() => http.close())
  return { server, upstream, isReady, source, http }
}

describe('With an upstream,', () => {
  test('a stream begins with its head, and gets what requests publish', async () => {
    const { source, http } = await stage()
    expect(await source.take(2)).toMatchObject([{ event: 'token' }, { event: 'subscribed' }])
    expect(source.text).toMatch(/^retry: /)
    for (const payload of ['one', 'two']) {
      expect((await http.post('/publish/a', payload)).json).toEqual({ receivers: 1, exact: false })
      expect(await source.take(1)).toEqual([{ event: 'message', data: { channel: 'a', payload } }])
    }
  })

  test('/metrics counts the deliveries of what back ends publish there', async () => {
    const { server, upstream } = await stage()
    const client = await open.tcp(server)
    client.command('PSUBSCRIBE', 'a*')
    await client.takeUntil(':1\r\n')
    await upstream.node.ask('PUBLISH', 'a', 'hello')
    await client.takeUntil('hello\r\n')
    const metrics = await fetch(`http://127.0.0.1:${server.adminPort}/metrics`)
    expect(await metrics.text()).toContain('\nrespcast_messages_delivered_total 2\n')
  })

  test('a stream is told of a gap after a lost link, and goes on', async () => {
    const { upstream, source } = await stage()
    await upstream.node.ask('CLIENT', 'KILL', 'TYPE', 'pubsub')
    await eventually('a gap', () => source.events.some(({ event }) => event === 'gap'))
    await upstream.node.ask('PUBLISH', 'a', 'after')
    await eventually('a message', () => source.text.includes('"payload"'))
    expect(source.events).toContainEqual({
      event: 'message',
      data: { channel: 'a', payload: 'after' },
    })
  })

  test('a request is answered 503 while the upstream is away', async () => {
    const { upstream, isReady, http } = await stage()
    expect((await http.post('/publish/a', 'x')).status).toBe(200)
    await upstream.stop()
    await waitUntil('the gateway knows', async () => !(await isReady()))
    expect(await http.post('/publish/a', 'x')).toMatchObject({
      status: 503,
      headers: { 'retry-after': '1' },
      json: { error: { code: 'TRYAGAIN' } },
    })
  })
})
