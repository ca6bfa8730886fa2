import { setTimeout as sleep } from 'node:timers/promises'
import { answerChannels, answerRoutes } from '../../../server/backend/answers/index.ts'
import { readStream } from '../../../web/ai/stream/index.ts'

const TOKEN_MS = 25
const BANS = 10

/** Streams answers at 40 tokens a second to one page each, and bans ten other users meanwhile. It counts from when all have started. */
export async function streamAnswers(
  { backend, openPage, responses },
  answers: number,
  seconds: number,
) {
  const [chats, errors, delays, bans] = [new Map(), [], [], []]
  const state = { isOver: false }
  const routes = answerRoutes(backend, {
    user: (request) => request.headers.get('user'),
    async *answer() {
      yield { type: 'text-start', id: 't' }
      // A token is the time at which it is due, so a stall counts for each one that it delays.
      for (let dueMs = Math.ceil(performance.now()); !state.isOver; dueMs += TOKEN_MS) {
        const earlyMs = dueMs - performance.now()
        if (earlyMs > 0) await sleep(earlyMs)
        yield { type: 'text-delta', id: 't', delta: `${dueMs} ` }
      }
    },
    load: ({ user }) => chats.get(user),
    save: ({ user, messages }) => void chats.set(user, messages),
    onError: (error) => errors.push(error),
  })
  const users = Array.from({ length: answers + BANS }, (_, at) => `${at}`)
  const pages = await Promise.all(
    users.map((user) => openPage(user, { subscribe: [answerChannels(user)] })),
  )

  async function ask(user) {
    const message = { id: 'q', role: 'user', parts: [{ type: 'text', text: 'q' }] }
    const init = {
      method: 'POST',
      headers: { user, 'content-type': 'application/json' },
      body: JSON.stringify({ id: 'chat', message }),
    }
    const response = await routes.handler(new Request('http://app.test/api/chat', init))
    if (!response.ok) throw new Error(await response.text(), { cause: errors[0] })
    return { isWhole: read(user, await response.json()) }
  }

  async function read(user, handle) {
    let text = ''
    for await (const { delta } of readStream(pages[user], handle)) {
      if (delta === undefined) continue
      text += delta
      delays.push(performance.now() - Number(delta))
    }
    return text !== '' && text === chats.get(user)[1].parts[0].text
  }

  const askedMs = performance.now()
  try {
    const readers = await Promise.all(users.slice(0, answers).map(ask))
    const startMs = performance.now()
    responses.length = delays.length = 0
    for (const user of users.slice(answers)) {
      await sleep((seconds * 1000) / BANS)
      // Otherwise the page logs its denial.
      pages[user].on('error', () => {})
      const banMs = performance.now()
      bans.push({ ...(await backend.ban(user)), ms: performance.now() - banMs })
    }
    const steady = {
      delays: [...delays],
      responses: [...responses],
      startupMs: startMs - askedMs,
      ms: performance.now() - startMs,
    }
    state.isOver = true
    const whole = (await Promise.all(readers.map(({ isWhole }) => isWhole))).filter(Boolean).length
    return { ...steady, whole, bans, errors }
  } finally {
    state.isOver = true
    await routes.drain()
  }
}
