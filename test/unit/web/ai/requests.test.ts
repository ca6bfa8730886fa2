import { Chat } from '@ai-sdk/react'
import { DefaultChatTransport } from 'ai'
import { expect, test } from 'vitest'
import { RespcastChatTransport } from '../../../../web/ai/index.ts'
import { streamBed } from '../../../support/client/streams.ts'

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

test.each([
  [413, '<!DOCTYPE html><pre>PayloadTooLargeError', /body limit.*shorter message/],
  [413, '{"error":"Payload Too Large"}', /body limit.*shorter message/],
  [413, '', /body limit.*shorter message/],
  [413, 'At most three files', /^At most three files$/],
  [502, '\n<html><h1>nginx</h1></html>', /^POST \/api\/chat failed with 502$/],
  [504, 'Gateway Timeout', /failed with 504$/],
  [403, 'Blocked by <b>a firewall</b>', /failed with 403$/],
  [500, '\u001f\u008b\u0008', /failed with 500$/],
  [400, '{"error":"no <b>tags</b>"}', /^{"error"/],
  [404, 'The path must end in /<chat id>/stream.', /^The path/],
])('shows status %i with %j as %s', async (status, responseBody, message) => {
  const headers = { 'content-type': 'text/html' }
  const fetch = async () => new Response(responseBody, { status, headers })
  const chat = new Chat({
    transport: new RespcastChatTransport({ client: streamBed().client, fetch }),
  })
  await chat.sendMessage({ text: 'q' })
  expect(chat.error).toMatchObject({ message: expect.stringMatching(message), responseBody })
})

test.each([
  ['no route to resume', {}, () => new Response(null, { status: 404 }), [0, 3, 3]],
  ['nothing to resume', {}, () => new Response(null, { status: 204 }), [0, 3, 3]],
  ['stored: false', { stored: false }, undefined, [3, 3]],
  ['stored: true', { stored: true }, undefined, [2, 2]],
])('posts a long chat to a hand-written route with %s', async (_, options, resume, expected) => {
  const counts = []
  async function fetch(_url, { body }) {
    counts.push(body ? JSON.parse(body).messages.length : 0)
    return body ? Response.json({}) : resume()
  }
  const transport = new RespcastChatTransport({ client: streamBed().client, fetch, ...options })
  const messages = ['user', 'assistant', 'user'].map((role, at) => ({
    id: `${at}`,
    role,
    parts: [{ type: 'text', text: 'x'.repeat(20_000) }],
  }))
  for (let i = 0; i < 2; i++)
    await expect(transport.sendMessages({ chatId: '7', messages })).rejects.toThrow('handle')
  expect(counts).toEqual(expected)
})
