import { Chat } from '@ai-sdk/react'
import { DefaultChatTransport } from 'ai'
import { expect, test } from 'vitest'
import { RespcastChatTransport } from '../../../../web/ai/index.ts'
import { streamBed } from '../../../support/streams.ts'

const COMMON = {
  headers: () => ({ A: '1', unset: undefined }),
  body: async () => ({ b: 2 }),
  credentials: () => 'omit',
}
const MOVED = { api: '/other', headers: [['c', '3']], credentials: 'include' }

/** The requests and errors of a question and a resume that both fail. */
async function traceOf(Transport, options, text) {
  const trace = []
  async function fetch(url, { method, headers, credentials = 'same-origin', body }) {
    trace.push([url, method, [...new Headers(headers)], credentials, JSON.parse(body ?? null)])
    return new Response(text, { status: 429 })
  }
  const transport = new Transport({ client: streamBed().client, fetch, ...options })
  const onError = ({ message }) => trace.push(message)
  const chat = new Chat({ id: '7', transport, generateId: () => 'm', onError })
  const request = { headers: { d: '4' }, body: { e: 5 }, metadata: 6 }
  await chat.sendMessage({ text: 'q' }, request)
  await chat.resumeStream(request)
  return trace
}

test.each([
  ['a JSON error', {}, JSON.stringify({ error: 'x'.repeat(2000) })],
  ['functions as options', COMMON],
  ['a prepared body', { ...COMMON, prepareSendMessagesRequest: async (body) => ({ body }) }],
  ['a prepared question', { ...COMMON, prepareSendMessagesRequest: () => MOVED }],
  ['a prepared resume', { ...COMMON, prepareReconnectToStreamRequest: async () => MOVED }],
  [
    'the arguments for a resume',
    {
      ...COMMON,
      prepareReconnectToStreamRequest: (all) => ({
        api: JSON.stringify(Object.entries(all).sort(([a], [b]) => a.localeCompare(b))),
      }),
    },
  ],
])("equals the SDK's transport for %s", async (_, options, text = 'Slow down') => {
  const expected = await traceOf(DefaultChatTransport, options, text)
  expect(expected).toHaveLength(4)
  expect(await traceOf(RespcastChatTransport, options, text)).toEqual(expected)
})
