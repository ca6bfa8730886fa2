import { convertToModelMessages, stepCountIs, streamText } from 'ai'
import { MockLanguageModelV3 } from 'ai/test'
import { beforeAll, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { createBackend } from '../../../server/backend/index.ts'
import { digestOf } from '../../../server/backend/answers/channels.ts'
import { ChatLog } from '../../../server/backend/answers/chat-log.ts'
import { answerRoutes } from '../../../server/backend/answers/index.ts'
import { backendAt } from '../../support/application/backend-library.ts'
import { freePort } from '../../support/network/free-port.ts'
import { embedIn, hostApplication } from '../../support/application/host-application.ts'
import { answerBed, API, delta, question, startGateway, textsOf, until } from './bed.ts'
import { testProcesses } from './processes.suite.ts'

const gateways = []
const body = { messages: [question('q')] }
const FUNCTIONS = { user: () => 'ann', answer() {}, load() {}, save() {} }
const fail = () => Promise.reject(new Error('secret'))

beforeAll(async () => {
  gateways.push(await startGateway())
  return () => gateways[0].stop()
})

testProcesses(gateways)

test('a question is answered after a cancel during a server-side tool that ignores its signal', async () => {
  const finish = (unified) => ({
    type: 'finish',
    finishReason: { unified },
    usage: { inputTokens: {}, outputTokens: {} },
  })
  const steps = [
    [{ type: 'tool-call', toolCallId: 'c', toolName: 'slow', input: '{}' }, finish('tool-calls')],
    [{ type: 'text-start', id: 't' }, delta('a'), { type: 'text-end', id: 't' }, finish('stop')],
  ]
  const model = new MockLanguageModelV3({
    doStream: async () => ({ stream: ReadableStream.from(steps.shift()) }),
  })
  const execute = vi.fn<() => Promise<void>>(() => new Promise(() => {}))
  const tools = { slow: { inputSchema: z.object({}), execute } }
  const { errors, open, stored } = answerBed(gateways, {
    async answer({ messages, abortSignal }) {
      const prompt = await convertToModelMessages(messages)
      return streamText({ model, tools, prompt, abortSignal, stopWhen: stepCountIs(5) })
    },
  })
  const tab = open()
  const asked = tab.ask('q1')
  await until(() => execute).toHaveBeenCalled()
  await Promise.all([tab.cancel(), asked])
  await tab.ask('q2')
  expect([tab.error, stored(), errors]).toEqual([undefined, ['q1', '', 'q2', 'a'], []])
  expect([execute.mock.calls.length, model.doStreamCalls.length]).toEqual([1, 2])
})

test.each([
  ['lacks toUIMessageStream', ({ stream, tools }) => ({ stream, tools }), 'a'],
  [
    'has its own toUIMessageStream',
    (result) =>
      Object.assign(result, {
        toUIMessageStream: () => ReadableStream.from([{ type: 'text-start', id: 't' }, delta('b')]),
      }),
    'b',
  ],
  ...['toUIMessageStream', Symbol.asyncIterator].map((method) => [
    `is wrapped in a class with ${String(method)}`,
    ({ stream }) => {
      const read = () => ReadableStream.from([{ type: 'text-start', id: 't' }, delta('c')])
      const open = method === 'toUIMessageStream' ? read : () => read().values()
      return Object.assign(Object.create({ [method]: open }), { stream })
    },
    'c',
  ]),
])('a result of streamText that %s is answered', async (_name, change, text) => {
  const chunks = [{ type: 'text-start', id: 't' }, delta('a'), { type: 'text-end', id: 't' }]
  const model = new MockLanguageModelV3({
    doStream: async () => ({ stream: ReadableStream.from(chunks) }),
  })
  const { errors, open, stored } = answerBed(gateways, {
    answer: ({ abortSignal }) => change(streamText({ model, prompt: 'q', abortSignal })),
  })
  await open().ask('q')
  expect([stored(), errors]).toEqual([['q', text], []])
})

test('a cancel does not wait for the work before the model call', async () => {
  const { open, stored } = answerBed(gateways, { answer: () => new Promise(() => {}) })
  const tab = open()
  await Promise.all([tab.sendMessage({ text: 'q' }), tab.cancel()])
  expect([tab.status, textsOf(tab.messages), stored()]).toEqual(['ready', ['q'], ['q']])
})

test('a question is answered after the process of the last answer has crashed', async () => {
  const { backends, id, open } = answerBed(gateways)
  const log = new ChatLog(backends[0], `answer:ann:chat:${await digestOf(['ann', id])}`)
  await log.write({ channel: 'answer:ann:gone', position: '1-1', key: 'k', state: 'running' })
  const tab = open()
  void tab.ask('q')
  await tab.see('q', 'a1')
  expect((await log.read()).runs.map(({ state }) => state)).toEqual(['cancelled', 'running'])
})

test.each([
  [401, 'Sign in', { user: '', body }],
  [409, 'Another user', { headers: { 'respcast-user': 'bob' }, body }],
  [415, 'application/json', { headers: { 'content-type': 'text/plain' }, body }],
  [413, '2000 bytes', { body: { ...body, more: 'x'.repeat(2000) } }],
  ...[7, '', '..', 'a\n', 'x'.repeat(257)].map((id) => [400, 'chat id', { body: { ...body, id } }]),
  [400, 'not be empty', {}],
  ...['q', [null], [{ role: 'user', content: 'q' }]].map((messages) => [
    400,
    'an array of',
    { body: { messages } },
  ]),
  ...[[], [{ type: 'text' }], [{ type: 'step-start' }]].map((parts) => [
    400,
    'valid text',
    { body: { message: { ...question('q'), parts } } },
  ]),
  [400, 'system', { body: { messages: [{ ...question('s'), role: 'system' }, question('q')] } }],
  [409, 'Reload', { body: { trigger: 'regenerate-message', messageId: 'unknown' } }],
])(
  'a request that gets %i with "%s" leaves the running answer alone',
  async (status, text, request) => {
    const { calls, errors, send, stored } = answerBed(gateways, { maxBodyBytes: 2000 })
    await send('POST', { body: { message: question('first') } })
    const response = await send('POST', request)
    expect([response.status, await response.text()]).toEqual([
      status,
      expect.stringContaining(text),
    ])
    expect(await (await send('GET')).json()).toMatchObject({ state: 'running' })
    expect([calls.length, stored(), errors]).toEqual([1, ['first'], []])
  },
)

test.each([
  ['secret', { user: fail }],
  ['secret', { load: fail }],
  ['secret', { save: fail }],
  ['secret', { answer: fail }],
  ["the token's subject", { user: () => ({ id: 'ann' }) }],
  ['load uses chatId without user', { load: ({ chatId }) => new Map().get(chatId) }],
  ['save uses chatId without user', { save: ({ chatId }) => chatId }],
  ['load must return', { load: () => '[]' }],
  ['toUIMessageStreamResponse', { answer: () => new Response('data: ') }],
  ['answer must return', { answer: async () => {} }],
  ['UI message chunks', { answer: () => ReadableStream.from(['word']) }],
])('the error "%s" reaches the application, but not the page', async (text, options) => {
  const { errors, open } = answerBed(gateways, options)
  const tab = open()
  await tab.ask('q')
  expect(tab.error.message).toBe('An error occurred.')
  expect(errors).toMatchObject([{ message: expect.stringContaining(text) }])
})

test('a model call without the signal is reported', async () => {
  const answer = () => ({ toUIMessageStream: () => ReadableStream.from([]) })
  const { errors, open } = answerBed(gateways, { answer })
  await open().ask('q')
  expect(errors).toMatchObject([{ message: expect.stringContaining('abortSignal') }])
})

test.each(['user', 'answer'])('an error response of %s rejects the question', async (name) => {
  const options = { [name]: () => Response.json({ quota: 0 }, { status: 429 }) }
  const { errors, open, stored } = answerBed(gateways, options)
  const tab = open()
  await tab.ask('q')
  expect([tab.error.message, stored(), errors]).toEqual(['{"quota":0}', [], []])
})

test('a chat that is deleted during its answer stays deleted', async () => {
  const { calls, chats, open } = answerBed(gateways)
  const tab = open()
  const asked = tab.ask('q')
  await tab.see('q', 'a1')
  chats.clear()
  calls[0].end()
  await asked
  expect([tab.error.message, chats.size]).toEqual(['The answer could not be saved.', 0])
})

test('a token without the grant gets the fix', async () => {
  const tab = answerBed(gateways).open({ grant: 'room:*' })
  await tab.ask('q')
  expect(tab.error.message).toContain('answerChannels(user)')
})

test.each(['option', 'argument'])(
  'the waitUntil %s lasts until the answer is stored',
  async (kind) => {
    let atEnd = Promise.resolve([])
    const platform = { waitUntil: (work) => (atEnd = work.then(() => stored())) }
    const { calls, id, instances, stored } = answerBed(gateways, kind === 'option' ? platform : {})
    const headers = { user: 'ann', 'content-type': 'application/json' }
    const leaving = new AbortController()
    const init = {
      method: 'POST',
      headers,
      body: JSON.stringify({ id, ...body }),
      signal: leaving.signal,
    }
    await instances[0].POST(new Request(API, init), {}, kind === 'option' ? {} : platform)
    leaving.abort()
    calls[0].end()
    expect(await atEnd).toEqual(['q', 'a1'])
  },
)

test.each([
  [
    503,
    /127\.0\.0\.1/,
    async () => backendAt(`http://127.0.0.1:${await freePort()}`, { timeoutMs: 200 }),
  ],
  [500, /RESPCAST_URL/, () => createBackend({ env: {} })],
  [
    500,
    /history answer:\* count/,
    async () => {
      const app = hostApplication()
      await embedIn(app, { testing: true })
      return app.respcast
    },
  ],
])('status %i comes with the cause %s in the log', async (status, cause, backendOf) => {
  const onError = vi.fn<() => void>()
  const { GET } = answerRoutes(await backendOf(), { ...FUNCTIONS, onError })
  expect((await GET(new Request(`${API}/1/stream`))).status).toBe(status)
  expect(onError.mock.calls).toMatchObject([[{ message: expect.stringMatching(cause) }]])
})

test.each([
  ['createBackend', { publish() {} }, FUNCTIONS],
  ['needs the function save', createBackend(), { ...FUNCTIONS, save: undefined }],
  ['onFinish is not an option', createBackend(), { ...FUNCTIONS, onFinish() {} }],
])('wrong arguments throw "%s"', (text, backend, options) => {
  expect(() => answerRoutes(backend, options)).toThrow(text)
})
