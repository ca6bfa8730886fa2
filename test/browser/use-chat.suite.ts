import { beforeAll, describe, expect, test } from 'vitest'
import { answerHost, USER } from '../support/application/answer-host.ts'
import { manualSource } from '../support/client/streams.ts'
import { bundle, openWindow, setOffline } from './client-page.ts'

/** The global `chat` is the last rendered result of a hook. */
const appOf = (modules) => `
  import { useChat } from '@ai-sdk/react'
  import { createElement as h, StrictMode, useEffect, useState } from 'react'
  import { createRoot } from 'react-dom/client'
  import { RespcastChatTransport } from '${modules.ai}'
  import { useRespcastChat } from '${modules.aiReact}'
  import { RespcastProvider, useRespcast } from '${modules.react}'

  const useHook = {
    useRespcastChat,
    useChat(options) {
      const transport = new RespcastChatTransport({ client: useRespcast() })
      return { ...useChat({ ...options, transport, resume: true }), stop: () => transport.cancel(options.id) }
    },
  }[location.hash.slice(1)]

  function Chat() {
    const chat = useHook({ id: 'chat', messages: stored })
    const [updates, setUpdates] = useState(0)
    // As in a list that scrolls to its end.
    useEffect(() => setUpdates((count) => count + 1), [chat.messages])
    useEffect(() => void Object.assign(globalThis, { chat, updates }))
    return h('p', undefined, chat.status)
  }

  class Socket extends WebSocket {
    constructor(...args) {
      globalThis.socket = super(...args)
    }
  }
  globalThis.errors = []
  console.error = (error) => errors.push(String(error))
  addEventListener('error', ({ message }) => errors.push(message))
  addEventListener('unhandledrejection', ({ reason }) => errors.push(String(reason)))
  const session = { url: location.origin, token: '/token', user: '${USER}', WebSocket: Socket }
  createRoot(document.querySelector('main')).render(h(StrictMode, undefined, h(RespcastProvider, session, h(Chat))))
`

const FILE_LIST = `(() => {
  const transfer = new DataTransfer()
  transfer.items.add(new File(['notes'], 'notes.txt', { type: 'text/plain' }))
  return transfer.files
})()`

const times = (length, make) => Array.from({ length }, (_, index) => make(index)).flat()
const delta = (text) => ({ type: 'text-delta', id: 'text', delta: text })
const input = (toolCallId, inputTextDelta) => ({
  type: 'tool-input-delta',
  toolCallId,
  inputTextDelta,
})
const call = (toolCallId) => [
  { type: 'tool-input-start', toolCallId, toolName: 'write' },
  input(toolCallId, '{"text":"'),
]
const written = (count) => ({ text: 'x'.repeat(count) })
const TEXT_START = { type: 'text-start', id: 'text' }

/** Long answers, and the parts that they end in. */
const REPLAYS = [
  ...[100, 5000].map((count) => ({
    name: `${count} deltas of a tool's input`,
    chunks: [...call('a'), ...times(count, () => input('a', 'x'))],
    parts: [{ input: written(count) }],
    areJoined: true,
  })),
  {
    name: 'interleaved deltas',
    chunks: [
      ...[...call('a'), ...call('b'), TEXT_START, { ...TEXT_START, type: 'reasoning-start' }],
      ...times(1000, () => [
        input('a', 'x'),
        delta('x'),
        input('b', 'x'),
        { ...delta('x'), type: 'reasoning-delta' },
      ]),
    ],
    parts: [{ input: written(1000) }, { input: written(1000) }, written(1000), written(1000)],
    areJoined: true,
  },
  {
    name: '2000 data chunks',
    chunks: times(1000, (data) => [
      { type: 'data-progress', id: 'bar', data },
      { type: 'data-row', data },
    ]),
    parts: [{ data: 999 }, ...times(1000, (data) => ({ data }))],
  },
]

/**
 * Registers the tests of the SDK's `useChat` with the transport, and of `useRespcastChat`.
 *
 * @param setUp Returns the `browser`, the backend's `kit`, and the page's `modules` with the `root` that resolves them.
 */
export function describeChatHooks(setUp) {
  let script

  beforeAll(async () => {
    script = await bundle(appOf(setUp().modules), setUp().root)
  })

  async function open(hook, { hasClock = false } = {}) {
    const { browser, kit } = setUp()
    const { app, token, listen } = await answerHost(kit)
    const answers = new Map()
    let stored = []
    const routes = kit.answerRoutes(app.respcast, {
      user: () => USER,
      answer({ messages }) {
        const source = manualSource()
        answers.set(messages.at(-1).parts.at(-1).text, source)
        return source.chunks
      },
      load: () => stored,
      save: ({ messages }) => void (stored = messages),
    })
    app.all('/api/chat*', routes.handler.fastify)
    app.post('/token', () => token)
    app.get('/app.js', (_, reply) => reply.type('text/javascript; charset=utf-8').send(script))
    app.get('/', (_, reply) =>
      reply
        .type('text/html')
        .send(
          `<main></main><script>stored = ${JSON.stringify(stored)}</script><script src="/app.js"></script>`,
        ),
    )
    const page = await (await openWindow(browser)).newPage()
    if (hasClock) await page.clock.install()
    await page.goto(`${await listen()}/#${hook}`)
    await page.waitForFunction('globalThis.chat')

    async function answerTo(question) {
      await expect.poll(() => answers.has(question)).toBe(true)
      return answers.get(question)
    }

    async function expectChat(status, ...messages) {
      const state = `globalThis.chat && { status: chat.status, error: chat.error?.message, errors, messages: chat.messages.map(({ parts }) => parts) }`
      await expect
        .poll(() => page.evaluate(state), { timeout: 60_000 })
        .toMatchObject({
          status,
          error: undefined,
          errors: [],
          messages: messages.map((parts) => (Array.isArray(parts) ? parts : [{ text: parts }])),
        })
    }

    /** Asks "Why?", and waits until the page shows the start of the answer. */
    async function begin(chunks = [TEXT_START, delta('One')], parts = 'One') {
      await page.evaluate(`void chat.sendMessage({ text: 'Why?' })`)
      const answer = await answerTo('Why?')
      answer.write(...chunks)
      await expectChat('streaming', 'Why?', parts)
      return answer
    }

    return { page, routes, answers, answerTo, begin, expectChat }
  }

  test('useRespcastChat reports a stop that fails in an outage, and repeats it', async () => {
    const { page, begin, expectChat } = await open('useRespcastChat')
    const answer = await begin()
    await page.route('**/stream', (route) => route.fulfill({ status: 503, body: 'Down' }))
    await page.evaluate('chat.stop()')
    await expect.poll(() => page.evaluate('chat.error?.message')).toBe('Down')
    await page.unrouteAll()
    await expectChat('ready', 'Why?', 'One')
    expect(answer.isCancelled).toBe(true)
  })

  test('useRespcastChat follows an answer whose chat was idle when the page loaded', async () => {
    const { page, begin, expectChat } = await open('useRespcastChat')
    const answer = await begin()
    // As after a crash of the server, until the producer has restored its entry.
    await page.route('**/stream', async (route) => {
      const { answerRoutes, messages } = await (await route.fetch()).json()
      await route.fulfill({ json: { answerRoutes, messages, state: 'idle' } })
    })
    await Promise.all([page.waitForResponse('**/stream'), page.reload()])
    await page.waitForResponse('**/stream')
    await expectChat('ready', 'Why?')
    await page.unrouteAll({ behavior: 'wait' })
    await expectChat('streaming', 'Why?', 'One')
    answer.end()
    await expectChat('ready', 'Why?', 'One')
  })

  describe.each(['useChat', 'useRespcastChat'])('%s in StrictMode', (hook) => {
    const isPlain = hook === 'useChat'

    test.each(REPLAYS)(
      'replays $name into a component whose effect sets state',
      async ({ chunks, parts, areJoined }) => {
        const { page, begin, expectChat } = await open(hook)
        const answer = await begin(chunks, parts)
        await page.reload()
        await expectChat('streaming', 'Why?', parts)
        answer.end()
        await expectChat('ready', 'Why?', parts)
        if (areJoined) expect(await page.evaluate('updates')).toBeLessThan(chunks.length / 5)
      },
    )

    test.each(['running', 'finished'])(
      `resumes a %s answer after a long outage, ${isPlain ? 'when the page becomes visible' : 'by itself'}`,
      async (state) => {
        const { page, routes, begin, expectChat } = await open(hook, { hasClock: true })
        const answer = await begin()
        await setOffline(page, true)
        await page.evaluate('socket.close()')
        const later = () => page.clock.fastForward(45_000).then(() => page.evaluate('chat.status'))
        await expect.poll(later).toBe('error')
        answer.write(delta(' two'))
        if (state === 'finished') {
          answer.end()
          await routes.drain()
        }
        await setOffline(page, false)
        if (isPlain) await page.evaluate(`document.dispatchEvent(new Event('visibilitychange'))`)
        if (state === 'running') {
          await expectChat('streaming', 'Why?', 'One two')
          answer.end()
        }
        await expectChat('ready', 'Why?', 'One two')
      },
    )

    // A transport hears of a question only after the SDK has read its files.
    test.each([
      ['a question', 'undefined'],
      ...(isPlain ? [] : [['a question with a FileList', FILE_LIST]]),
    ])('stops %s from the same tick', async (_, files) => {
      const { page, routes, answers, expectChat } = await open(hook)
      await page.evaluate(
        `Promise.all([chat.sendMessage({ text: 'Why?', files: ${files} }), chat.stop()])`,
      )
      await routes.drain()
      expect(answers.get('Why?').isCancelled).toBe(true)
      const parts = files === FILE_LIST ? [{ filename: 'notes.txt' }] : []
      await expectChat('ready', [...parts, { text: 'Why?' }])
    })

    test.each(['an idle', 'a busy'])(
      'answers a question that follows a stop in the same tick, in %s chat',
      async (state) => {
        const { page, answerTo, begin, expectChat } = await open(hook)
        const first = state === 'a busy' && (await begin())
        const earlier = first ? ['Why?', 'One'] : []
        await page.evaluate(`void chat.stop(), void chat.sendMessage({ text: 'How?' })`)
        const answer = await answerTo('How?')
        if (first) expect(first.isCancelled).toBe(true)
        answer.write(TEXT_START, delta('Like this'))
        answer.end()
        await expectChat('ready', ...earlier, 'How?', 'Like this')
      },
    )
  })
}
