import { expect, onTestFinished, test } from 'vitest'
import { openEvents } from '../../support/wire/event-source.ts'
import {
  BEARER,
  embedIn,
  hostApplication,
  TOKEN,
} from '../../support/application/host-application.ts'
import { eventually, fieldsOf, RealFleet, type Member } from '../../support/upstream/real-fleet.ts'
import { connectWebSocket } from '../../support/wire/resp-client.ts'

const RULES = { history: [['room:*']], presence: [['room:*']] }

async function recorded(gateway: Member): Promise<unknown[]> {
  const entries = (await gateway.ask('XRANGE room:1 - +')) as [string, string[]][]
  return entries.map(([, fields]) => fieldsOf(fields)['payload'])
}

test('an application publishes from its first moment to its last, in order and recorded', async () => {
  const fleet = await RealFleet.start()
  const app = hostApplication()
  const upstream = `redis://127.0.0.1:${fleet.upstream.port}`
  await embedIn(app, { directives: { upstream, ...RULES } })
  const { respcast } = app
  app.addHook('onReady', async () => {
    await respcast.publish('room:1', '3')
  })
  await Promise.all([
    respcast.position('room:1'),
    respcast.publish('room:1', '1'),
    respcast.spublish('shard', 'x'),
    respcast.publish('room:1', '2'),
    app.listen({ port: 0, host: '127.0.0.1' }),
  ])
  await Promise.all([respcast.publish('room:1', '4'), app.close()])
  expect(await recorded(await fleet.add('a', { directives: RULES }))).toEqual(['1', '2', '3', '4'])
})

test('logins and commands wait for a gateway that starts, and health checks do not', async () => {
  const directives = { ...RULES, 'ws-password-auth': 'yes' }
  const conf = 'user backend on >secret &* +@all\n'
  const a = await (await RealFleet.start()).add('a', { conf, directives })
  await a.stop()
  a.link.hold('up')
  await a.start({ isUnready: true })
  const post = async (body: string, headers: Record<string, string>) =>
    fetch(`http://127.0.0.1:${a.httpPort}/publish/room:1`, { method: 'POST', headers, body })
  const requests = [
    post('bearer', BEARER),
    post('basic', { authorization: `Basic ${btoa('backend:secret')}` }),
    openEvents(a.httpPort, '/events?channel=room:1', BEARER),
  ]
  const replies = [
    a.ask('PUBLISH room:1 plain'),
    a.ask(`AUTH jwt ${TOKEN}`, 'XPUBLISH id room:1 once'),
    a.ask('MULTI', 'PUBLISH room:1 multi', 'EXEC'),
    a.ask('AUTH backend secret'),
    a.ask('SUBSCRIBE news'),
    a.ask('PRESENCE COUNT room:2'),
    a.ask('XRANGE room:2 - +'),
  ]
  const page = await connectWebSocket(`ws://127.0.0.1:${a.httpPort}/ws`, { token: TOKEN })
  onTestFinished(() => page.destroy())
  expect(await a.ask('PING')).toBe('PONG')
  expect(await a.problems()).not.toEqual([])
  a.link.release()

  expect((await Promise.all(replies)).flat().filter((one) => String(one).startsWith('-'))).toEqual(
    [],
  )
  expect((await Promise.all(requests)).map(({ status }) => status)).toEqual([200, 200, 200])
  await page.takeAccepted('jwt:42')
  await eventually(() => recorded(a)).toHaveLength(5)
})

test('a gateway that cannot begin to record rejects XPUBLISH, and still serves plain subscribers', async () => {
  const fleet = await RealFleet.start()
  await fleet.upstream.ask('HSET', '{respcast:default:data}:history', 'format', '2')
  const a = await fleet.add('a', { directives: RULES, isUnready: true })
  await eventually(() => a.ask('PUBLISH news x')).toBe(0)
  const rejected = '-TRYAGAIN not published'
  expect(await a.ask('PUBLISH room:1 x')).toBe(0)
  expect(await a.ask('XPUBLISH id room:1 x')).toBe(rejected)
  expect(await a.ask('MULTI', 'PUBLISH news x', 'PUBLISH room:1 x', 'EXEC')).toEqual([0, 0])
  expect(await a.ask('SPUBLISH room:1 x')).toBe(0)
})

test('a gateway that takes long to start does not send pages away for seconds', async () => {
  const a = await (await RealFleet.start()).add('a')
  await a.stop()
  a.link.hold('up')
  await a.start({ isUnready: true })
  const page = await connectWebSocket(`ws://127.0.0.1:${a.httpPort}/ws`, { token: TOKEN })
  expect(await page.closed).toMatchObject({ reason: expect.stringContaining('|500|') })
  a.link.release()
})
