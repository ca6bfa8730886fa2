import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { expectToCancel, expectToResume, startAnswer } from '../../browser/answer-page.ts'
import { launchChromium } from '../../browser/chromium.ts'
import { folderWith } from '../../support/folder.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { TSC } from '../../support/programs/tsc.ts'
import { AI_SDKS, installSdk } from './ai-sdks.ts'
import { installPacked } from './install-packed.ts'

const BACKEND = `
  import { createClient } from '@redis/client'
  import { streamText } from 'ai'
  import fastify from 'fastify'
  import { Redis } from 'ioredis'
  import 'respcast'
  import { publishStream } from 'respcast/stream'
  import type { AnswerResult } from 'respcast/answers'
  export const result: AnswerResult = streamText({ model: '', prompt: '' })
  const app = fastify()
  export const position: string = await app.respcast.position('a')
  for (const target of [createClient(), new Redis(), app.respcast])
    for (const chunks of [[1], new ReadableStream(), streamText({ model: '', prompt: '' }).toUIMessageStream()])
      await (await publishStream(target, 'a', chunks, { gateway: target })).done`

const PAGE = `
  import { useChat } from '@ai-sdk/react'
  import type { UIMessage } from 'ai'
  import { connect } from 'respcast-client'
  import { RespcastChatTransport } from 'respcast-client/ai'
  import { readStream } from 'respcast-client/stream'
  for (const client of [connect('/ws'), connect('/ws', { codec: 'json' }), connect<{ ticker: number }>('/ws')]) {
    for await (const word of readStream<string>(client, { channel: 'a', position: '1-0' })) word.trim()
    const transport = new RespcastChatTransport({ client, fetch })
    useChat({ transport })
    useChat<UIMessage<{ cost: number }>>({ transport })
  }`

const ROUND_TRIP = `
  import { connect } from 'respcast-client'
  import { RespcastChatTransport } from 'respcast-client/ai'
  import { publishStream } from 'respcast-client/stream'
  import { TestServer } from 'respcast-client/testing'
  const server = new TestServer({ history: { '*': {} } })
  const client = connect('ws://test/ws', { token: 'any', WebSocket: server.WebSocket })
  const fetch = async () => Response.json(await publishStream(server, 'a', [{ type: 'finish' }]))
  for await (const { type } of await new RespcastChatTransport({ client, fetch }).reconnectToStream({ chatId: '1' })) console.log(type)
  client.close()`

const ANSWER = `
  import { streamText } from 'ai'
  import { MockLanguageModelV3 } from 'ai/test'
  import fastify from 'fastify'
  import { respcast } from 'respcast'
  import { answerRoutes } from 'respcast/answers'
  const app = fastify()
  await app.register(respcast, { directives: { history: 'answer:*' }, testing: true })
  await app.listen({ port: 0, host: '127.0.0.1' })
  const chunks = [{ type: 'text-start', id: 't' }, { type: 'text-delta', id: 't', delta: 'hello' }, { type: 'text-end', id: 't' }]
  const model = new MockLanguageModelV3({ doStream: async () => ({ stream: ReadableStream.from(chunks) }) })
  let saved, work
  const { POST } = answerRoutes(app.respcast, {
    user: () => 'ann',
    answer: ({ abortSignal }) => streamText({ model, prompt: 'q', abortSignal }),
    load: () => saved,
    save: ({ messages }) => (saved = messages),
    waitUntil: (promise) => (work = promise),
  })
  const body = JSON.stringify({ id: '1', messages: [{ id: 'q', role: 'user', parts: [{ type: 'text', text: 'q' }] }] })
  await POST(new Request('http://localhost/api/chat', { method: 'POST', headers: { 'content-type': 'application/json' }, body }))
  await work
  console.log(saved.at(-1).parts.at(-1).text)
  await app.close()`

describe.each(AI_SDKS)('the packages with %s', (...sdk) => {
  let folder, browser

  beforeAll(async () => {
    folder = folderWith({}, afterAll)
    await installPacked(
      folder,
      pinned('@redis/client', 'ioredis', 'react', 'react-dom', 'vite', '@types/node'),
    )
    await installSdk(folder, sdk)
    browser = await launchChromium()
    return () => browser.close()
  })

  test('resume and cancel in the installed example', async () => {
    const start = () => startAnswer({}, join(folder, 'node_modules/respcast/web/examples'))
    await expectToResume(browser, await start())
    await expectToCancel(browser, await start())
  })

  test('stream with the client package alone', async () => {
    const { stdout } = await run(folder, process.execPath, [
      '--input-type=module',
      '-e',
      ROUND_TRIP,
    ])
    expect(stdout).toBe('start\nfinish\n')
  })

  test('answer with the result of streamText', async () => {
    const { stdout } = await run(folder, process.execPath, ['--input-type=module', '-e', ANSWER])
    expect(stdout).toBe('hello\n')
  })

  test.each([
    ['backend', BACKEND, '--lib es2022 --types node'],
    ['page', PAGE, '--lib es2022,dom'],
  ])('have types that fit a %s', async (name, program, flags) => {
    writeFileSync(join(folder, `${name}.ts`), program)
    const args = `--strict --noEmit --skipLibCheck --module nodenext ${flags} ${name}.ts`
    expect((await run(folder, process.execPath, [TSC, ...args.split(' ')])).stdout).toBe('')
  })
})
