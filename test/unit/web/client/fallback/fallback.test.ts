import { expect, test } from 'vitest'
import { seededRandom } from '../../../../support/model/random.ts'
import { FakeNetwork, SOCKET_FAULTS, STREAM_FAULTS } from '../support/fake-network.ts'
import { record } from '../support/fake-server.ts'

test.each(SOCKET_FAULTS)('a WebSocket that is %s leads to SSE', async (fault) => {
  const network = new FakeNetwork()
  network.socketFault = fault
  const news = network.client().subscribe('news')
  await network.pass(180)
  expect([network.working, news.status]).toEqual([['sse'], 'live'])
})

test.each(Object.entries(STREAM_FAULTS))(
  'a stream that fails (%s) leads back to WebSockets, with a token or a cookie',
  async (_name, fault) => {
    for (const options of [{ token: 'a.b.c' }, {}]) {
      const network = new FakeNetwork()
      network.socketFault = 'refused'
      network.streamFault = fault
      const news = network.client(options).subscribe('news')
      await network.pass(60)
      expect(network.attempts.slice(0, 5).join()).toBe('websocket,websocket,sse,sse,websocket')
      network.socketFault = undefined
      await network.pass(90)
      expect([network.working, news.status]).toEqual([['websocket'], 'live'])
    }
  },
)

test('streams that go silent after the login lead back to WebSockets', async () => {
  const network = new FakeNetwork()
  network.socketFault = 'refused'
  network.silencesStreams = true
  network.client()
  await network.pass(10)
  expect(network.working).toEqual(['sse'])
  network.socketFault = undefined
  await network.pass(180)
  expect(network.working).toEqual(['websocket'])
})

test('a 403 of the server itself stops the client', async () => {
  const network = new FakeNetwork()
  network.socketFault = 'refused'
  const error = { code: 'FORBIDDEN', message: 'origin not allowed' }
  network.streamFault = async () => Response.json({ error }, { status: 403 })
  const client = network.client()
  record(client, 'error')
  await network.pass(10)
  expect(client.state).toMatchObject({ status: 'denied', cause: { name: 'forbidden' } })
})

test('an outage of any length does not move a client from WebSockets to SSE', async () => {
  const network = new FakeNetwork()
  network.client()
  await network.pass(1)
  for (let seconds = 1; seconds < 30; seconds++) {
    network.socketFault = 'refused'
    network.streamFault = STREAM_FAULTS.refused
    network.cut()
    await network.pass(seconds)
    network.socketFault = network.streamFault = undefined
    await network.pass(60)
    expect(network.working, `after ${seconds} s`).toEqual(['websocket'])
  }
})

test.each([
  ['websocket', undefined],
  ['sse', 'refused'],
] as const)(
  'a client that starts in an outage ends on the best transport that works: %s',
  async (transport, fault) => {
    for (let seconds = 6; seconds < 20; seconds++) {
      const network = new FakeNetwork()
      network.socketFault = 'refused'
      network.streamFault = STREAM_FAULTS['HTML with 503']
      network.client()
      await network.pass(seconds)
      network.socketFault = fault
      network.streamFault = undefined
      await network.pass(30)
      expect(network.working, `after ${seconds} s`).toEqual([transport])
    }
  },
)

test('a client on SSE tries no WebSocket while its server restarts, unless that takes long', async () => {
  const network = new FakeNetwork()
  network.socketFault = 'unanswered'
  network.client()
  await network.pass(60)
  network.attempts.length = 0
  network.streamFault = STREAM_FAULTS.refused
  network.stopStreams()
  await network.pass(25)
  expect(new Set(network.attempts)).toEqual(new Set(['sse']))
  network.socketFault = undefined
  await network.pass(35)
  expect(network.working).toEqual(['websocket'])
})

test('disconnecting is not a failure of the transport', async () => {
  const network = new FakeNetwork()
  network.socketFault = 'unanswered'
  const client = network.client()
  for (let count = 0; count < 4; count++) {
    await network.pass(1)
    client.disconnect()
    client.retry()
  }
  expect(new Set(network.attempts)).toEqual(new Set(['websocket']))
})

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'the client finds the transport that works after any order of failures (seed %i)',
  async (seed) => {
    const random = seededRandom(seed)
    const pick = <T>(items: readonly T[]): T | undefined =>
      items[Math.floor(random() * items.length)]
    const streamFaults = Object.values(STREAM_FAULTS)
    const network = new FakeNetwork()
    const client = network.client(undefined, random)
    const states = record(client, 'state')
    const news = client.subscribe('news')
    for (let round = 0; round < 6; round++) {
      for (let step = 0; step < 5; step++) {
        network.socketFault = pick([...SOCKET_FAULTS, undefined])
        network.streamFault = pick([...streamFaults, undefined])
        network.cut()
        await network.pass(random() * 40)
      }
      const working = pick(['websocket', 'sse'])
      network.socketFault = working === 'websocket' ? undefined : pick(SOCKET_FAULTS)
      network.streamFault = working === 'sse' ? undefined : pick(streamFaults)
      network.cut()
      await network.pass(360)
      expect([network.working, news.status], `round ${round}`).toEqual([[working], 'live'])
    }
    expect(states.map(({ status }) => status)).not.toContain('denied')
  },
)
