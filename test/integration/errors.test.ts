import { expect, onTestFinished, test } from 'vitest'
import { RespcastError as ServerError } from '../../server/index.ts'
import { BackendError, createBackend } from '../../server/backend/index.ts'
import { RespcastError as ClientError } from '../../web/client/index.ts'
import { publishStream, readStream, StreamError } from '../../web/ai/stream/index.ts'
import { connectBrowser } from '../support/client/browser-client.ts'
import { freePort } from '../support/network/free-port.ts'
import { embedIn, hostApplication, serve, TOKEN } from '../support/application/host-application.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { untilEnd } from '../support/until-end.ts'

const failureOf = (call: PromiseLike<unknown>) =>
  call.then(
    () => undefined,
    (error) => error,
  )

async function start() {
  const app = hostApplication()
  const user = 'backend on >secret &kept &news +@all'
  await embedIn(app, { directives: { history: 'kept', 'http-api': true, user } })
  const { port } = await serve(app)
  const proxy = await untilEnd(TcpProxy.start(port))
  const client = connectBrowser(`ws://127.0.0.1:${proxy.port}/ws`, { token: TOKEN })
  onTestFinished(() => client.close())
  await client.connect()
  const backend = createBackend({ url: `http://127.0.0.1:${port}`, password: 'secret' })
  return { app, proxy, client, backend }
}

test('a missing history rule has one cause in every entry point, beside the released code', async () => {
  const { app, client, backend } = await start()
  const handle = { channel: 'news', position: await client.position() }
  for (const [call, type, code] of [
    [() => backend.history('news'), BackendError, 'NOHISTORY'],
    [() => app.respcast.history('news'), BackendError, 'NOHISTORY'],
    [() => app.respcast.position('news'), ServerError, 'ERR_NO_POSITION'],
    [() => app.respcast.position('news', {}), ServerError, 'ERR_NO_POSITION'],
    [() => client.history('news'), ClientError, 'ERR_REPLY'],
    [() => client.subscribe('news', { from: 'start' }).ready, ClientError, 'ERR_DENIED'],
    [() => publishStream(backend, 'news', []), StreamError, 'ERR_STREAM_NO_HISTORY'],
    [() => readStream(client, handle).getReader().read(), StreamError, 'ERR_STREAM_NO_HISTORY'],
  ]) {
    const error = await failureOf(call())
    expect(error).toBeInstanceOf(type)
    expect(error).toMatchObject({ code, causeCode: 'NOHISTORY', retry: false })
  }
})

test('so has a missing permission', async () => {
  const { client, backend } = await start()
  for (const call of [
    () => backend.publish('other', 'x'),
    () => publishStream(backend, 'other', []),
    () => client.publish('__respcast__:events', 'x'),
    () => client.subscribe('__respcast__:events').ready,
  ])
    expect(await failureOf(call())).toMatchObject({ causeCode: 'NOPERM', retry: false })
})

test('without a reply, a read may be repeated, and a publish may not', async () => {
  const { proxy, client } = await start()
  await client.publish('news', 'x', { retry: true })
  proxy.hold('down')
  const soon = { timeoutMs: 50 }
  const unknown = { causeCode: 'UNKNOWN', retry: false }
  for (const [call, expected] of [
    [() => client.history('kept', soon), { causeCode: 'TIMEOUT', retry: true }],
    [() => client.publish('news', 'x', soon), unknown],
    [() => client.publish('news', 'x', { ...soon, retry: true }), unknown],
    [() => client.call('PUBLISH', 'news', 'x', soon), unknown],
  ])
    expect(await failureOf(call())).toMatchObject(Object.assign({ code: 'ERR_TIMEOUT' }, expected))

  const lost = [client.history('kept'), client.publish('news', 'x')].map(failureOf)
  await proxy.stop()
  expect(await Promise.all(lost)).toMatchObject([
    { causeCode: 'UNREACHABLE', retry: true },
    unknown,
  ])
})

test('a call that was never sent may be repeated', async () => {
  const { client } = await start()
  client.disconnect()
  const url = `http://127.0.0.1:${await freePort()}`
  const backend = createBackend({ url, password: 'secret', timeoutMs: 500 })
  for (const call of [() => client.publish('news', 'x'), () => backend.publish('news', 'x')])
    expect(await failureOf(call())).toMatchObject({ causeCode: 'UNREACHABLE', retry: true })
})

test('a setup mistake is CONFIG', async () => {
  const error = await failureOf(embedIn(hostApplication(), { directives: { port: 'x' } }))
  expect(error).toBeInstanceOf(ServerError)
  const missing = await failureOf(createBackend({ env: {} }).publish('news', 'x'))
  for (const each of [error, missing])
    expect(each).toMatchObject({ causeCode: 'CONFIG', retry: false })
})

test.each([
  ['respcast', 'respcast/backend', ['BackendError']],
  ['respcast/client', 'respcast/client', ['RespProtocolError', 'TokenRouteError']],
  ...['react', 'vue', 'svelte'].map((name) => [
    `respcast/${name}`,
    'respcast/client',
    ['RespcastError', 'ConnectionError', 'ReplyError', 'SetupError', 'TokenRouteError'],
  ]),
  ['respcast/ai', 'respcast/stream', ['StreamError']],
  ['respcast/ai/react', 'respcast/stream', ['StreamError']],
])('the built %s exports the same classes as %s', async (entry, other, names) => {
  const [one, two] = [await import(entry), await import(other)]
  for (const name of names) {
    expect(one[name].prototype).toBeInstanceOf(Error)
    expect(one[name]).toBe(two[name])
  }
})
