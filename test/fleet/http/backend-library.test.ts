import { request } from 'node:http'
import { expect, test } from 'vitest'
import { BACKEND_ACL, backendAt, listening } from '../../support/application/backend-library.ts'
import { opener } from '../../support/wire/opened.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { variants } from '../../support/variants.ts'

const open = opener()

const urlOf = ({ adminPort }: GatewayProcess): string => `http://127.0.0.1:${adminPort}`

async function twoGateways(): Promise<[GatewayProcess, GatewayProcess]> {
  const upstream = await startStandalone()
  open.onEnd(() => upstream.stop())
  const start = async (): Promise<GatewayProcess> => {
    const gateway = await GatewayProcess.start({
      upstream: upstream.url,
      acl: BACKEND_ACL,
      // A ban waits for the end of a killed gateway's lease.
      directives: ['--history', 'room:*', '--upstream-lease', '5'],
    })
    open.onEnd(() => gateway.stop())
    return gateway
  }
  return [await start(), await start()]
}

async function connectTo({ port }: GatewayProcess) {
  const client = await connectRaw(port)
  open.onEnd(() => client.destroy())
  return client
}

test.each(variants(['before', 'after'], (_, at) => at === 1))(
  'with a gateway killed %s the calls took effect, a publish arrives once and a ban holds',
  async (moment) => {
    const [victim, survivor] = await twoGateways()
    const relay = await withholdingRelay(victim.adminPort)
    const { publish, ban, token } = backendAt([relay.url, urlOf(survivor)])
    const [subscriber, session] = [await connectTo(survivor), await connectTo(survivor)]
    await subscriber.subscribe('news', 1, 2)
    await session.assertReply(['AUTH', 'jwt', await token('42')], '+OK\r\n')

    if (moment === 'before') victim.pause()
    const calls = Promise.all([publish('news', 'once'), ban('42')])
    await expect.poll(() => (moment === 'before' ? relay.requests : relay.successes)).toBe(2)
    await victim.kill('SIGKILL')
    expect(await calls).toMatchObject([undefined, { subject: '42' }])

    await publish('news', 'last')
    expect((await subscriber.takeUntil('last\r\n')).match(/once/g)).toEqual(['once'])
    await session.closed
    await victim.start()
    for (const gateway of [survivor, victim]) {
      const client = await connectTo(gateway)
      client.command('AUTH', 'jwt', await token('42'))
      expect(await client.takeLine()).toMatch(/^-.*revoked/)
      await client.assertReply(['AUTH', 'jwt', await token('43')], '+OK\r\n')
    }
  },
)

test('consume continues at the other gateway when its own freezes', async () => {
  const [victim, survivor] = await twoGateways()
  const { publish, position } = backendAt(urlOf(survivor))
  const from = await position('room:7')
  const { consume } = backendAt([urlOf(victim), urlOf(survivor)], { timeoutMs: undefined })
  await publish('room:7', '0')
  const received: string[] = []
  for await (const { payload } of consume('room:7', { from })) {
    if (received.push(payload) === 6) break
    if (received.length === 3) victim.pause()
    await publish('room:7', `${received.length}`)
  }
  expect(received.join('')).toBe('012345')
})

/** Passes requests and the end of a connection, but no response, so that a call stays in flight after it took effect. */
async function withholdingRelay(port: number) {
  const relay = { url: '', requests: 0, successes: 0 }
  relay.url = await listening((incoming, response) => {
    const { method, url: path, headers } = incoming
    if (method !== 'POST') return void response.end()
    const outgoing = request({
      host: '127.0.0.1',
      port,
      method,
      path,
      headers: { ...headers, host: `127.0.0.1:${port}` },
    })
    outgoing.once('finish', () => relay.requests++)
    outgoing.once('response', ({ statusCode }) => statusCode === 200 && relay.successes++)
    outgoing.once('socket', (socket) => socket.once('close', () => response.destroy()))
    incoming.pipe(outgoing.on('error', () => {}))
  })
  return relay
}
