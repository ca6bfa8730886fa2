import { expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { adaptWebSocket } from '../../../../web/client/connection/web-socket.ts'
import { connect as connectPage } from '../../../../web/client/index.ts'
import { ENVIRONMENT } from '../../../support/client/browser-client.ts'
import { opener } from '../../../support/wire/opened.ts'
import { push } from '../../../support/wire/resp-client.ts'

const open = opener()
const SUBSCRIBED = push(3, 'subscribe', 'news', 1)
const SKIPPED = '+SKIPPED\r\n'
const encoded = (text) => Buffer.from(text).toString('base64url')
const COMMAND = encoded('TRY SUBSCRIBE news\r\n')

async function connect(commands, options = {}) {
  const server = await open.server({ directives: { history: 'kept', 'ws-max-payload': '1024' } })
  const token = await server.mint('42', { channels: ['news', 'kept'] })
  const protocols = ['resp3', `try.${commands}`]
  return [await open.webSocket(server, { protocols, token, ...options }), server.core]
}

test.each([
  ['TRY SUBSCRIBE news', SUBSCRIBED],
  ['try nohistory subscribe news', SUBSCRIBED],
  ['TRY NOHISTORY SUBSCRIBE news kept', SKIPPED],
  ['TRY SUBSCRIBE news staff', SKIPPED],
  ['TRY PSUBSCRIBE *', SKIPPED],
  ['TRY XSUBSCRIBE STREAMS staff $', SKIPPED],
  ['TRY PRESENCE WATCH staff', SKIPPED],
  ['TRY PRESENCE WATCH', SKIPPED],
  ['TRY PUBLISH news hello', SKIPPED],
  ['TRY TRY SUBSCRIBE news', SKIPPED],
])('%s in the upgrade is answered after the login, without a denial', async (command, reply) => {
  const [client, core] = await connect(encoded(`${command}\r\n`))
  await client.takeExactly(push(3, 'token', 'try', 1, 0))
  await client.takeAccepted('jwt:42')
  await client.takeExactly(reply)
  expect([core.aclLog.list(), core.counters.errorReplies]).toEqual([[], 0])
})

test.each([
  ['empty', '', true],
  ['above ws-max-payload', encoded('PING\r\n'.repeat(200)), true],
  ['above 4 KB', encoded('PING\r\n'.repeat(600)), false],
  ['not base64url', '!', false],
])('runs no commands that are %s', async (_name, commands, hasPush) => {
  const [client, core] = await connect(commands)
  if (hasPush) await client.takeExactly(push(3, 'token', 'try', 0, 0))
  await client.takeAccepted('jwt:42')
  await client.assertPong()
  expect(core.counters.commandsProcessed).toBe(1)
})

test('runs no commands after a rejected token', async () => {
  const [client, { counters }] = await connect(COMMAND, { token: 'a.b.c' })
  expect((await client.closed).code).toBe(4401)
  expect([counters.commandsProcessed, counters.errorReplies]).toEqual([0, 0])
})

test('needs a login', async () => {
  const [client] = await connect(COMMAND, { token: undefined })
  await client.takeExactly(push(3, 'token', 'try', 0, 0))
  client.command('TRY', 'SUBSCRIBE', 'news')
  expect(await client.takeLine()).toMatch(/^-NOAUTH/)
})

test('is unknown over TCP', async () => {
  const client = await open.tcp(await open.server())
  client.command('TRY', 'SUBSCRIBE', 'news')
  expect(await client.takeLine()).toMatch(/^-ERR unknown command/)
})

test('a page connects if its cookies leave no room for subscriptions in the upgrade', async () => {
  const server = await open.server()
  const token = await server.mint('42', { channels: ['*'] })
  const headers = { cookie: `other=${'x'.repeat(14_000)}` }
  const openSocket = (url, protocols, listener) =>
    adaptWebSocket(new WebSocket(url, protocols, { headers }), listener)
  const options = { token, reconnect: { baseMs: 1, maxAttempts: 3 } }
  const client = connectPage(server.wsUrl, options, { ...ENVIRONMENT, openSocket })
  onTestFinished(() => client.close())
  const views = Array.from({ length: 40 }, (_, at) => client.subscribe(`${at}`.padEnd(50, 'x')))
  await client.connect()
  await expect.poll(() => views.every(({ status }) => status === 'live')).toBe(true)
})

test.each([
  ['token', 0],
  ['token', Infinity],
  ['authorize', 0],
  ['authorize', 1],
  ['authorize', 2],
  ['authorize', Infinity],
])(
  'a page with %s and maxAttempts %d passes a proxy that rejects unknown subprotocols',
  async (option, maxAttempts) => {
    const server = await open.server()
    const openSocket = (url, protocols, listener) => {
      const isKnown = protocols.every((name) => /^(resp3$|bearer\.)/.test(name))
      return adaptWebSocket(new WebSocket(isKnown ? url : `${url}/rejected`, protocols), listener)
    }
    const options = {
      [option]: () => server.mint('42', { channels: ['news'] }),
      reconnect: { baseMs: 1, maxAttempts },
    }
    const client = connectPage(server.wsUrl, options, { ...ENVIRONMENT, openSocket })
    onTestFinished(() => client.close())
    const news = client.subscribe('news')
    await expect.poll(() => news.status).toBe('live')
  },
)
