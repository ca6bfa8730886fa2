import { expect, test, vi } from 'vitest'
import type { RespcastClient } from '../../../../../web/client/index.ts'
import { FakeNetwork, STREAM_FAULTS } from '../support/fake-network.ts'

/** Subscribes over SSE to channels with names of 100 characters. */
async function subscribe(count: number, streamFault: FakeNetwork['streamFault']) {
  const network = new FakeNetwork()
  network.socketFault = 'refused'
  const client = network.client()
  await network.pass(5)
  network.attempts.length = 0
  network.streamFault = streamFault
  const denials = new Set<string>()
  client.on('denied', ({ message }) => denials.add(message))
  const all = Array.from({ length: count }, (_, at) =>
    client.subscribe(String(at).padStart(100, 'c')),
  )
  await network.pass(30)
  const live = (): number => all.filter(({ status }) => status === 'live').length
  return { network, live, denials: [...denials] }
}

test('requests for streams and history bypass the HTTP cache', async () => {
  const network = new FakeNetwork()
  network.socketFault = 'refused'
  network.streamFault = (url) => (url.includes('/history') ? STREAM_FAULTS.refused() : undefined)
  const spy = vi.fn<typeof fetch>(fetch)
  vi.stubGlobal('fetch', spy)
  const client = network.client()
  await network.pass(5)
  await expect(client.history('news')).rejects.toThrow('no valid response')
  const seen = spy.mock.calls.map(
    ([url, init]) => `${/events|history/.exec(url as string)?.[0]} ${init?.cache}`,
  )
  expect(new Set(seen)).toEqual(new Set(['events no-store', 'history no-store']))
})

test('a stream ends with its page', async () => {
  const page = new EventTarget()
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page))
  const { network } = await subscribe(1, undefined)
  expect(network.working).toEqual(['sse'])
  page.dispatchEvent(new Event('pagehide'))
  expect(network.working).toEqual([])
})

test('a stream keeps the 64 channels that the server allows', async () => {
  const error = {
    code: 'ERR',
    message: 'at most 64 names in one command are allowed on this connection',
  }
  const headers = { 'respcast-reason': 'too-many-names' }
  const { network, live, denials } = await subscribe(200, (url) =>
    new URL(url).searchParams.getAll('channel').length > 64
      ? Promise.resolve(Response.json({ error }, { status: 400, headers }))
      : undefined,
  )
  expect([live(), denials, network.working]).toEqual([64, [`ERR ${error.message}`], ['sse']])
  expect(network.attempts.length).toBeLessThan(25)
})

test.each<[string, (client: RespcastClient) => { readonly status: string }]>([
  ['following', (client) => client.subscribe('news', { from: 'now' })],
  ['watching', (client) => client.presence('room')],
  ['watching', (client) => client.presence('room', { countOnly: true })],
])('a stream without the comment %s is a failed connection (%#)', async (comment, open) => {
  const network = new FakeNetwork()
  network.socketFault = 'refused'
  const client = network.client()
  await network.pass(5)
  const states: unknown[] = []
  client.on('state', (state) => states.push(state))
  const handle = open(client)
  await network.pass(1)
  expect(states[0]).toMatchObject({
    status: 'waiting',
    cause: { text: `the event stream lacks the confirmation ': ${comment}'` },
  })
  await network.pass(30)
  expect(handle.status).toBe('pending')

  const head = `retry: 1\n: ${comment}\n\nevent: token\ndata: {"about":"accepted","leftMs":999999}\n\n`
  network.streamFault = async () =>
    new Response(new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from(head)) }))
  await network.pass(30)
  states.length = 0
  await network.pass(10)
  expect([client.state.status, states]).toEqual(['online', []])
})

test.each([
  ['414', async () => new Response('', { status: 414 })],
  ['431', async () => new Response('', { status: 431 })],
  ['the 400 of a proxy', STREAM_FAULTS['HTML with 400']],
  ['a response without CORS headers', STREAM_FAULTS.refused],
])('channels that do not fit into the URL are denied, after %s', async (_name, reject) => {
  const { network, live, denials } = await subscribe(200, (url) =>
    url.length > 8192 ? reject() : undefined,
  )
  expect([live(), network.working]).toEqual([74, ['sse']])
  expect(denials).toEqual([expect.stringContaining('URL of the event stream is too long')])
  expect(network.attempts.length).toBeLessThan(20)
})

test('a network failure is not taken for a URL that is too long', async () => {
  const { network, live, denials } = await subscribe(200, STREAM_FAULTS.refused)
  network.streamFault = undefined
  await network.pass(90)
  expect([live(), denials]).toEqual([200, []])
})

test.each([
  ['431', async () => new Response('', { status: 431 })],
  ['a response without CORS headers', STREAM_FAULTS.refused],
])(
  'a token that may not fit into the headers is named as the cause, after %s',
  async (_name, reject) => {
    const network = new FakeNetwork()
    network.socketFault = 'refused'
    network.streamFault = reject
    const client = network.client({ token: 'x'.repeat(20_000) })
    const causes: string[] = []
    client.on('state', (state) => 'cause' in state && causes.push(state.cause.text))
    await network.pass(10)
    expect(causes).toContain('request failed: the token may be too large (a header of 20007 bytes)')
  },
)
