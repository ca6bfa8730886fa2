import { Chat } from '@ai-sdk/react'
import { lastAssistantMessageIsCompleteWithToolCalls as hasToolResults } from 'ai'
import { expect, onTestFinished, test, vi } from 'vitest'
import { RespcastChatTransport } from '../../../../web/ai/index.ts'
import { connect } from '../../../../web/client/index.ts'
import { publishStream, StreamError } from '../../../../web/ai/stream/index.ts'
import { MARK } from '../../../../shared/protocol/answers/protocol.ts'
import { manualSource, streamBed, watch } from '../../../support/client/streams.ts'
import { inherited } from '../../../support/client/inherited.ts'

const START = { type: 'start' }
const TEXT = { type: 'text-start', id: 't' }
const delta = (text) => ({ type: 'text-delta', id: 't', delta: text })
const DATA = { type: 'data-note', data: 1 }

const textsOf = (chat) => chat.messages.map(({ parts }) => parts.map(({ text }) => text).join(''))

/** A backend with one answer, which the test writes. */
function start(options = {}) {
  const { server, client } = streamBed()
  const [source, abort] = [manualSource(), new AbortController()]
  onTestFinished(() => abort.abort())
  let handle
  const fetch = vi.fn<typeof globalThis.fetch>(async (_url, { method }) => {
    if (method === 'POST') handle = await publishStream(server, 'answer:9', source.chunks, abort)
    if (method === 'DELETE') abort.abort()
    return handle ? Response.json(handle) : new Response(null, { status: 204 })
  })
  const transport = new RespcastChatTransport({ client, fetch, ...options })
  const open = (messages = []) => new Chat({ id: 'a/b?', messages, transport })
  return { server, source, fetch, transport, open, chat: open() }
}

test.each([
  ['an id', [{ ...START, messageId: 'm' }], /^m$/],
  [
    'transient data and an id',
    [
      { ...DATA, transient: true },
      { ...START, messageId: 'm' },
    ],
    /^m$/,
  ],
  ['no id', [START], /^answer:9:/],
  ['no start', [], /^answer:9:/],
  ['data before its id', [DATA, { ...START, messageId: 'm' }], /^answer:9:/],
])('an answer that begins with %s is one message after any resume', async (_, head, id) => {
  const { server, source, chat, open } = start()
  source.write(...head, TEXT, delta('a\ud83d'))
  void chat.sendMessage({ text: 'q' })
  await expect.poll(() => textsOf(chat)).toEqual(['q', 'a\ud83d'])
  await chat.stop()
  await expect.poll(() => [chat.status, server.subscribers('answer:9')]).toEqual(['ready', 0])
  expect(source.isCancelled).toBe(false)

  const chats = [chat, open(structuredClone(chat.messages)), open(chat.messages.slice(0, 1))]
  const resumed = Promise.all(chats.map((each) => each.resumeStream()))
  source.write(delta('\ude00b'))
  source.end()
  await resumed
  for (const each of chats) {
    expect([each.status, textsOf(each)]).toEqual(['ready', ['q', 'a😀b']])
    expect(each.lastMessage.id).toMatch(id)
  }
})

test('joins adjacent deltas of one part, and keeps their metadata', async () => {
  const { source, transport } = start()
  const others = [
    { ...delta('c'), providerMetadata: { model: { signature: 's' } } },
    { ...delta('d'), id: 'u' },
    { ...delta('e'), id: 'u', type: 'reasoning-delta' },
  ]
  const stream = await transport.sendMessages({ chatId: '1', messages: [] })
  const seen = watch(stream)
  source.write(START)
  await expect.poll(() => seen.chunks).toHaveLength(1)
  source.write(delta('a'), delta('b'), ...others)
  source.end()
  expect((await seen.settled).chunks.slice(1)).toEqual([delta('ab'), ...others])
})

test.each([
  ['a tool result', { state: 'output-available', output: 1 }, []],
  [
    'an approval',
    { state: 'approval-responded', approval: { id: 'p', approved: true } },
    [{ type: 'tool-output-available', toolCallId: 'c', output: 1 }],
  ],
])(
  'after %s, sendMessage continues the stored message, also from a repeated handle',
  async (_, state, head) => {
    const { server, fetch, open } = start()
    const handle = await publishStream(server, 'answer:9', [START, ...head, TEXT, delta('b')])
    fetch.mockImplementation(async () => Response.json(handle))
    const parts = [
      { type: 'text', text: 'a' },
      { type: 'tool-t', toolCallId: 'c', input: {}, ...state },
    ]
    for (let load = 0; load < 2; load++) {
      const chat = open([{ id: 'm', role: 'assistant', parts: structuredClone(parts) }])
      await chat.sendMessage()
      expect(chat.messages).toMatchObject([
        {
          id: 'm',
          parts: [{ text: 'a' }, { state: 'output-available', output: 1 }, { text: 'b' }],
        },
      ])
    }
  },
)

test.each([
  ['cancelled', ({ transport, chat }) => transport.cancel(chat.id), undefined],
  ['failed', ({ source }) => source.fail(new Error('x')), 'ERR_STREAM_FAILED'],
  ['plain text', ({ source }) => source.write('word'), 'ERR_STREAM_FRAME'],
  ['fullStream', ({ source }) => source.write({ ...delta(), text: 'b' }), 'ERR_STREAM_FRAME'],
])('a %s answer keeps its text, in a late tab too', async (_, act, code) => {
  const bed = start()
  const { server, source, chat } = bed
  source.write(START, TEXT, ...'abcdefgh'.split('').map(delta))
  const sent = chat.sendMessage({ text: 'q' })
  await expect.poll(() => textsOf(chat)).toEqual(['q', 'abcdefgh'])
  await act(bed)
  await sent
  const late = bed.open(chat.messages.slice(0, 1))
  await late.resumeStream()
  for (const each of [chat, late])
    expect([each.status, each.error?.code, textsOf(each)]).toEqual([
      code ? 'error' : 'ready',
      code,
      ['q', 'abcdefgh'],
    ])
  await expect.poll(() => server.subscribers('answer:9')).toBe(0)
})

test('cancel waits for the request that starts the answer, even after stop', async () => {
  const { chat, fetch, transport } = start()
  let respond
  fetch.mockReturnValueOnce(new Promise((resolve) => (respond = resolve)))
  const sent = chat.sendMessage({ text: 'q' })
  await expect.poll(() => fetch.mock.calls).toHaveLength(1)
  const cancelled = transport.cancel(chat.id)
  await Promise.all([chat.stop(), sent, new Promise(setImmediate)])
  expect([chat.status, fetch.mock.calls.length]).toEqual(['ready', 1])
  respond(Response.json({}))
  await cancelled
  expect(fetch.mock.lastCall).toMatchObject(['/api/chat/a%2Fb%3F/stream', { method: 'DELETE' }])
})

test('an abandoned request neither blocks nor cancels the next answer', async () => {
  const { chat, fetch, transport } = start()
  let respond
  fetch.mockReturnValueOnce(new Promise((resolve) => (respond = resolve)))
  const abandoned = chat.sendMessage({ text: 'q' })
  await expect.poll(() => fetch.mock.calls).toHaveLength(1)
  const stale = transport.cancel(chat.id)
  await Promise.all([chat.stop(), abandoned])
  const sent = chat.sendMessage({ text: 'again' })
  await expect.poll(() => fetch.mock.calls).toHaveLength(2)
  await Promise.all([transport.cancel(chat.id), sent])
  respond(Response.json({}))
  await stale
  expect(fetch.mock.calls.map(([, { method }]) => method)).toEqual(['POST', 'POST', 'DELETE'])
})

test("sends the requests of the SDK's default transport", async () => {
  const { chat, fetch, source } = start({
    api: '/chat/?v=1',
    credentials: 'include',
    headers: async () => ({ a: '1', b: '1' }),
    body: { model: 'x', id: 'overridden' },
  })
  await chat.resumeStream()
  expect([chat.status, chat.messages]).toEqual(['ready', []])
  expect(fetch.mock.lastCall).toMatchObject([
    '/chat/a%2Fb%3F/stream?v=1',
    { method: 'GET', body: null },
  ])
  source.end()
  await chat.sendMessage({ text: 'q' }, { headers: new Headers({ B: '2' }), body: { more: 1 } })
  const [url, { credentials, headers, body }] = fetch.mock.lastCall
  expect([url, credentials, Object.fromEntries(headers), JSON.parse(body)]).toEqual([
    '/chat/?v=1',
    'include',
    { a: '1', b: '2', 'content-type': 'application/json' },
    { model: 'x', more: 1, id: chat.id, messages: chat.messages, trigger: 'submit-message' },
  ])
})

test.each([
  ['POST /api/chat failed with 429', new Response('', { status: 429 })],
  ['got 204', new Response(null, { status: 204 })],
  ['got 200 with text/plain', new Response('<!doctype html>')],
  [
    'text/event-stream',
    new Response(new ReadableStream(), { headers: { 'content-type': 'text/event-stream' } }),
  ],
  ['got null', Response.json(null)],
  ['position must', Response.json({ channel: 'answer:9' })],
])('reports a wrong response with "%s"', async (message, response) => {
  const { chat } = start({ fetch: async () => response })
  await chat.sendMessage({ text: 'q' })
  expect(chat.error).toMatchObject({
    name: 'StreamError',
    message: expect.stringContaining(message),
  })
})

test.each(['', '.', '..', undefined, {}])('rejects the chat id %j', async (id) => {
  await expect(start().transport.cancel(id)).rejects.toThrow('A chat id must be')
})

test('options may be inherited', async () => {
  const fetch = vi.fn<typeof globalThis.fetch>(async () => new Response(null, { status: 500 }))
  const transport = new RespcastChatTransport(
    inherited({ client: streamBed().client, fetch, headers: { a: '1' }, body: () => ({ b: 2 }) }),
  )
  await new Chat({ transport }).sendMessage({ text: 'q' })
  const request = new Request('http://test', fetch.mock.calls[0][1])
  expect([request.headers.get('a'), await request.json()]).toMatchObject(['1', { b: 2 }])
})

const CALL = { type: 'tool-input-available', toolCallId: 'c', toolName: 't', input: {} }
const methodsOf = (fetch) => fetch.mock.calls.map(([, { method }]) => method)

test.each([
  ['a result', [CALL, { type: 'tool-output-available', toolCallId: 'c', output: 1 }]],
  ['a call whose result is late', [CALL]],
])('no tab continues an answer that is cancelled after %s', async (_, chunks) => {
  const { server, source, fetch, transport } = start()
  const client = connect('ws://test/ws', { token: 'any', WebSocket: server.WebSocket })
  onTestFinished(() => client.close())
  const tabs = [transport, new RespcastChatTransport({ client, fetch })].map(
    (each) => new Chat({ id: '7', transport: each, sendAutomaticallyWhen: hasToolResults }),
  )
  source.write(START, ...chunks)
  const sent = tabs[0].sendMessage({ text: 'q' })
  await expect.poll(() => tabs[0].status).toBe('streaming')
  const resumed = tabs[1].resumeStream()
  await expect.poll(() => tabs[1].status).toBe('streaming')
  await Promise.all([transport.cancel('7'), sent, resumed])
  for (const tab of tabs) await tab.addToolOutput({ toolCallId: 'c', output: 1 })
  await expect.poll(() => tabs.map(({ status }) => status)).toEqual(['ready', 'ready'])
  expect(methodsOf(fetch)).toEqual(['POST', 'GET', 'DELETE'])
})

test.each([[{ text: 'q' }], [{ parts: [] }]])(
  'a cancel in the tick of sendMessage(%j) stops its answer',
  async (message) => {
    const { chat, fetch, source, transport } = start()
    await Promise.all([chat.sendMessage(message), transport.cancel(chat.id)])
    expect([chat.status, source.isCancelled, methodsOf(fetch)]).toEqual([
      'ready',
      true,
      ['POST', 'DELETE'],
    ])
  },
)

test.each(['cancelled', 'finished', 'failed'])(
  'a page that cancels before it learns of a lost stream shows the stored text of a %s answer',
  async (ending) => {
    // The token comes last, so the page cannot subscribe before it cancels.
    let grant
    const granted = new Promise((resolve) => (grant = resolve))
    const { WebSocket } = streamBed().server
    const client = connect('ws://test/ws', { token: () => granted, WebSocket })
    onTestFinished(() => client.close())
    const { chat, fetch, transport } = start({
      client,
      setMessages: (update) => (chat.messages = update(chat.messages)),
    })
    const [question, answer] = [
      { id: 'q', role: 'user', parts: [{ type: 'text', text: 'q' }] },
      { id: 'a', role: 'assistant', parts: [{ type: 'text', text: 'so far' }] },
    ]
    // The server does not know this epoch, as after a crash.
    let stored = { state: 'running', channel: 'answer:9', position: '77-0', messages: [question] }
    fetch.mockImplementation(async (_url, { method }) => {
      if (method !== 'DELETE') return Response.json({ ...MARK, ...stored })
      stored = { state: ending, error: 'x', messages: [question, answer] }
      return new Response(null, { status: 204 })
    })
    const resumed = chat.resumeStream()
    await expect.poll(() => textsOf(chat)).toEqual(['q'])
    const cancelled = transport.cancel(chat.id)
    await expect.poll(() => stored.state).toBe(ending)
    grant('any')
    await Promise.all([resumed, cancelled])
    expect([chat.status, textsOf(chat)]).toEqual(['ready', ['q', 'so far']])
  },
)

test('a question in the tick after a cancel is answered', async () => {
  const { chat, fetch, source, transport } = start()
  fetch.mockResolvedValueOnce(new Response(null, { status: 204 }))
  source.write(TEXT, delta('a'))
  source.end()
  await Promise.all([transport.cancel(chat.id), chat.sendMessage({ text: 'q' })])
  expect([textsOf(chat), methodsOf(fetch)]).toEqual([
    ['q', 'a'],
    ['DELETE', 'POST'],
  ])
})

test('a long outage is both a StreamError and a disconnect for the SDK', async () => {
  const { server, transport } = start({ timeoutMs: 10, offlineMs: 10 })
  const onFinish = vi.fn<() => void>()
  const chat = new Chat({ transport, onFinish })
  server.stop()
  await chat.sendMessage({ text: 'q' })
  expect([chat.error instanceof StreamError, chat.error.code]).toEqual([true, 'ERR_STREAM_OFFLINE'])
  expect(onFinish.mock.calls).toMatchObject([[{ isDisconnect: true }]])
})
