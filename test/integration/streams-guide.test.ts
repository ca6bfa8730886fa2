import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Chat } from '@ai-sdk/react'
import { convertToModelMessages, streamText, toUIMessageStream } from 'ai'
import { MockLanguageModelV3 } from 'ai/test'
import express from 'express'
import { RespcastChatTransport } from 'respcast/ai'
import { publishStream, readStream, StreamError } from 'respcast/stream'
import { expect, test } from 'vitest'
import { PAGE, run, setUp, userIdOf } from '../support/manual/answers-guide.ts'
import { blockUnder } from '../support/manual/doc-block.ts'
import { namedBlock } from '../support/manual/named-blocks.ts'
import { ROOT } from '../support/process.ts'
import { manualSource, streamBed, watch } from '../support/client/streams.ts'

const REFERENCE = 'docs/reference/streams.md'

/** The three routes that the reference specifies, for one process and without storage. */
const CHAT_ROUTES = `
// The running answer of each chat.
const running = new Map()
const keyOf = (user, chatId) => JSON.stringify([user, chatId])

async function forgetWhenDone(key, handle) {
  await handle.done.catch(console.error)
  if (running.get(key)?.handle === handle) running.delete(key)
}

app.use('/api/chat', requireUser, express.json())

app.post('/api/chat', async ({ user, body }, response) => {
  const controller = new AbortController()
  const prompt = await convertToModelMessages(body.messages, {
    ignoreIncompleteToolCalls: true,
  })
  const result = streamText({ model, prompt, abortSignal: controller.signal })

  const channel = \`answer:\${user}:\${crypto.randomUUID()}\`
  const chunks = toUIMessageStream({ stream: result.stream })
  const handle = await publishStream(respcast, channel, chunks)

  // The new answer replaces one that is still running.
  const key = keyOf(user, body.id)
  running.get(key)?.controller.abort()
  running.set(key, { handle, controller })
  void forgetWhenDone(key, handle)

  response.json(handle)
})

app.get('/api/chat/:id/stream', ({ user, params }, response) => {
  const answer = running.get(keyOf(user, params.id))

  if (answer) response.json(answer.handle)
  else response.sendStatus(204)
})

app.delete('/api/chat/:id/stream', ({ user, params }, response) => {
  running.get(keyOf(user, params.id))?.controller.abort()
  response.sendStatus(204)
})
`

const headers = { user: '42' }

function requireUser(request, _response, next) {
  request.user = userIdOf(request)
  next()
}

/** Serves routes after the guide's setup. */
async function start(routes, variables) {
  const { app, connectAs, respcast, url } = await setUp()
  const scope = { app, express, publishStream, requireUser, respcast, ...variables }
  await run(routes, scope)
  return { client: connectAs(headers.user), connectAs, url }
}

test('the first route responds with a handle that only its user can read', async () => {
  const { client, connectAs, url } = await start(namedBlock(PAGE, 'stream-route.js'), {
    generateWords: () => ['a', 'b'],
  })
  const handle = await (await fetch(`${url}/answers`, { method: 'POST', headers })).json()
  expect(await watch(readStream(client, handle)).settled).toMatchObject({
    chunks: ['a', 'b'],
    outcome: 'end',
  })
  expect(await watch(readStream(connectAs('43'), handle)).settled).toMatchObject({
    chunks: [],
    outcome: 'ERR_STREAM_DENIED',
  })
})

test('the routes for the AI SDK start, resume and cancel an answer', async () => {
  const source = manualSource()
  source.write({ type: 'text-start', id: '0' }, { type: 'text-delta', id: '0', delta: 'Hello' })
  const model = new MockLanguageModelV3({
    async doStream({ abortSignal }) {
      abortSignal.addEventListener('abort', () => source.fail(abortSignal.reason))
      return { stream: source.chunks }
    },
  })
  const { client, url } = await start(CHAT_ROUTES, {
    convertToModelMessages,
    model,
    streamText,
    toUIMessageStream,
  })
  const transport = new RespcastChatTransport({ client, api: `${url}/api/chat`, headers })
  const [first, second] = [new Chat({ id: '7', transport }), new Chat({ id: '7', transport })]
  const sent = first.sendMessage({ text: 'Hi' })
  await expect.poll(() => first.lastMessage?.parts.at(-1)?.text).toBe('Hello')
  const resumed = second.resumeStream()
  await expect.poll(() => second.messages).toEqual([first.lastMessage])

  await Promise.all([transport.cancel('7'), sent, resumed])
  expect([first.status, second.status]).toEqual(['ready', 'ready'])
  expect(await transport.reconnectToStream({ chatId: '7' })).toBeNull()
  await expect(new RespcastChatTransport({ client, api: url }).cancel('7')).rejects.toThrow(
    StreamError,
  )
})

test('the sample frames are a stream', async () => {
  const { server, client } = streamBed()
  const handle = { channel: 'answer:9', position: server.position }
  const frames = blockUnder(REFERENCE, 'Frame format').replace(/\d+-\d+/, handle.position)
  for (const frame of frames.trim().split('\n')) server.publish(handle.channel, frame)
  expect(await watch(readStream(client, handle)).settled).toMatchObject({
    chunks: ['Hel', 'lo', '!'],
    outcome: 'end',
  })
})

test('the reference lists every error code', () => {
  const codesIn = (file) => new Set(readFileSync(join(ROOT, file), 'utf8').match(/ERR_STREAM_\w+/g))
  expect(codesIn(REFERENCE)).toEqual(codesIn('shared/protocol/stream/error.ts'))
})
