import { Chat } from '@ai-sdk/react'
import express from 'express'
import { expect, onTestFinished, test, vi } from 'vitest'
import { RespcastChatTransport } from '../../../web/ai/index.ts'
import { answerChannels, answerRoutes } from '../../../server/backend/answers/index.ts'
import { listening } from '../../support/application/backend-library.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { embedIn, hostApplication, serve } from '../../support/application/host-application.ts'
import { delta, question } from './bed.ts'

const TEXT = 'x'.repeat(4000)
const answer = (id, ...parts) => ({ id, role: 'assistant', parts })
const call = (toolCallId, state, fields = {}) => ({
  type: 'tool-t',
  toolCallId,
  state,
  input: TEXT,
  ...fields,
})
const thirty = (itemsOf) => Array.from({ length: 30 }, (_, at) => itemsOf(at)).flat()
const TURNS = thirty((at) => [question(`q${at}`), answer(`a${at}`, { type: 'text', text: TEXT })])
const STEPS = thirty((at) => [
  call(`c${at}`, 'output-available', { output: TEXT }),
  { type: 'step-start' },
])

/** A page that was rendered with the stored messages, and routes behind `express.json()`. */
async function open(initial, { limit = '100kb', ...options } = {}) {
  const app = hostApplication()
  await embedIn(app, {
    testing: true,
    directives: { history: 'answer:* count 20000 age 600 bytes 4mb' },
  })
  const token = await app.respcast.token('42', { subscribe: [answerChannels('42')] })
  const client = connectBrowser(`ws://127.0.0.1:${(await serve(app)).port}/ws`, { token })
  onTestFinished(() => client.close())
  let stored = initial
  const bodies = []
  const routes = answerRoutes(app.respcast, {
    user: () => '42',
    answer({ body }) {
      bodies.push(body)
      return ReadableStream.from([
        { type: 'text-start', id: 't' },
        delta(TEXT),
        { type: 'text-end', id: 't' },
      ])
    },
    load: () => stored,
    save: ({ messages }) => (stored = messages),
  })
  const url = await listening(
    express().use(express.json({ limit })).use('/api/chat', routes.handler),
  )
  const sizes = []
  const transport = new RespcastChatTransport({
    client,
    api: `${url}/api/chat`,
    fetch(address, init) {
      sizes.push(init.body?.length ?? 0)
      return fetch(address, init)
    },
    ...options,
  })
  const chat = new Chat({ id: '1', transport, messages: structuredClone(initial) })
  return { chat, transport, bodies, sizes, stored: () => stored }
}

const ask = (chat) => chat.sendMessage({ text: 'q' })

test('each of 30 questions is one request of the same size', async () => {
  const { chat, sizes, stored } = await open([])
  for (let at = 0; at < 30; at++) await ask(chat)
  expect([chat.error, stored().length, sizes.length]).toEqual([undefined, 60, 30])
  expect(new Set(sizes.slice(1)).size).toBe(1)
})

test.each([
  ['a question', [], ask],
  ['a question after a long answer', [question('q'), answer('a', ...STEPS)], ask],
  ['a question after unanswered ones', thirty((at) => ({ ...question(TEXT), id: `u${at}` })), ask],
  ['a regeneration', [], (chat) => chat.regenerate()],
  ['a regeneration of an earlier answer', [], (chat) => chat.regenerate({ messageId: 'a28' })],
  ['an edit', [], (chat) => chat.sendMessage({ text: 'new', messageId: 'q28' })],
  [
    'a tool result',
    [question('q'), answer('a', ...STEPS, call('c', 'input-available'))],
    async (chat) => {
      await chat.addToolOutput({ tool: 't', toolCallId: 'c', output: 7 })
      await chat.sendMessage()
    },
  ],
  [
    'an approval',
    [
      question('q'),
      answer('a', ...STEPS, call('c', 'approval-requested', { approval: { id: 'p' } })),
    ],
    async (chat) => {
      await chat.addToolApprovalResponse({ id: 'p', approved: true })
      await chat.sendMessage()
    },
  ],
  [
    'a late result for an earlier answer',
    [question('q'), answer('a', call('c', 'input-available'))],
    async (chat) => {
      await ask(chat)
      chat.messages = chat.messages.with(
        TURNS.length + 1,
        answer('a', call('c', 'output-available', { output: 7 })),
      )
      await ask(chat)
    },
  ],
])('%s in a long chat is a small request, also after a reload', async (_, last, act) => {
  for (const resumes of [false, true]) {
    const { chat, transport, bodies, sizes, stored } = await open([...TURNS, ...last])
    const [wholeBodies, send] = [[], transport.sendMessages.bind(transport)]
    vi.spyOn(transport, 'sendMessages').mockImplementation((options) => {
      const { chatId: id, messages, trigger, messageId } = options
      wholeBodies.push(structuredClone({ id, messages, trigger, messageId }))
      return send(options)
    })
    if (resumes) await chat.resumeStream()
    await act(chat)
    expect(chat.error).toBeUndefined()
    expect(stored()).toEqual(chat.messages)
    expect(Math.max(...sizes)).toBeLessThan(10_000)
    // The application may read the chat from the body.
    expect(bodies).toEqual(wholeBodies)
  }
})

test('a body that the application prepares reaches answer unchanged', async () => {
  const body = { id: '1', messages: [question('new')] }
  const { chat, bodies } = await open(TURNS, { prepareSendMessagesRequest: () => ({ body }) })
  await ask(chat)
  expect(bodies).toEqual([body])
})

test('a page may post a whole chat with 3,000 tool calls', async () => {
  const output = thirty((at) => at)
  const calls = thirty((at) => call(`c${at}`, 'output-available', { input: {}, output }))
  const turns = Array.from({ length: 100 }, (_, at) => [
    question(`q${at}`),
    answer(`a${at}`, ...calls),
  ])
  const { chat, stored } = await open(turns.flat(), { limit: '32mb', stored: false })
  await ask(chat)
  expect([chat.error, stored().length]).toEqual([undefined, 202])
})

test('a question beyond the limit of Express gets advice instead of HTML', async () => {
  const { chat } = await open([])
  await chat.sendMessage({ text: TEXT.repeat(30) })
  expect(chat.error.message).toMatch(/^The request exceeds the body limit.*shorter message/)
})

test.each([
  ['question', (chat, data) => chat.sendMessage({ parts: [{ type: 'data-x', data }] })],
  [
    'tool result',
    async (chat, output) => {
      await chat.addToolOutput({ tool: 't', toolCallId: 'c', output })
      await chat.sendMessage()
    },
  ],
])('a %s with too many values is not stored', async (_, send) => {
  const initial = [question('q'), answer('a', call('c', 'input-available'))]
  const { chat, stored } = await open(initial, { limit: '1mb' })
  await send(chat, Array(50_000).fill(0))
  expect(chat.error.message).toContain('more than 50000 JSON values')
  expect(stored()).toBe(initial)
})
