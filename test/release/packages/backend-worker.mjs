// A backend in the form that Bun, Deno and workerd serve. `/hook` is its publish hook, `/chat` has answers, `/burst` publishes,
// `/token` is its token route, and `/run` uses the rest of the library.
import { answerRoutes } from 'respcast/answers'
import { BackendError, createBackend, defineChannels } from 'respcast/backend'

// At the top level, where workerd allows no I/O, timers or random numbers.
const fromProcess = createBackend({ timeoutMs: 60_000 })

export const decide = ({ payload, subject }) =>
  payload === 'rude' ? { reject: 'Be kind' } : { payload: `${subject}: ${payload}` }

export async function run(respcast, env) {
  const grants = { channels: ['room:7'] }
  const send = async (token, body) => {
    const headers = { authorization: `Bearer ${token}` }
    const response = await fetch(`${env.RESPCAST_URL}/publish/room:7`, {
      method: 'POST',
      headers,
      body,
    })
    await response.text()
    return response.status
  }
  const from = await respcast.position('room:7')
  const stale = await respcast.token('42', () => respcast.signOut('42').then(() => grants))
  const fresh = await respcast.token('42', grants)
  const statuses = [await send(stale, 'x'), await send(fresh, 'rude'), await send(fresh, 'hi')]
  await createBackend({ env, url: [env.CLOSED_URL, env.RESPCAST_URL], timeoutMs: 60_000 }).publish(
    'room:7',
    'grüß',
  )
  const payloads = []
  const stop = new AbortController()
  for await (const { payload } of respcast.consume('room:7', { from, signal: stop.signal })) {
    if (payloads.push(payload) === 2) setTimeout(() => stop.abort(), 50)
  }
  const failing = [
    respcast.ban('42', { seconds: 0 }),
    createBackend({ env, url: `${env.FAULTY_URL}/redirects`, timeoutMs: 60_000 }).position(
      'room:7',
    ),
    createBackend({ env, url: `${env.FAULTY_URL}/hangs`, timeoutMs: 200 }).eraseHistory('*'),
    // Not resent after a request that may have run, so this shows whether a refusal is recognized.
    createBackend({
      env,
      url: [env.CLOSED_URL, `${env.FAULTY_URL}/denies`],
      timeoutMs: 60_000,
    }).undo('1'),
  ]
  const codes = await Promise.all(
    failing.map((call) => call.catch((error) => error instanceof BackendError && error.code)),
  )
  return { statuses, payloads, codes }
}

let shared
let requests = 0

/** All incoming requests use one backend. Each ends with calls in flight, which workerd cancels. */
export async function burst(env) {
  const count = (url, init) => (
    (requests += init.body?.includes('awaited') ? 1 : 0),
    fetch(url, init)
  )
  shared ??= createBackend({ env, timeoutMs: 60_000, concurrency: 2, fetch: count })
  const all = (length, call) => Promise.all(Array.from({ length }, call))
  await all(3, () => shared.position('burst'))
  await all(20, () => shared.publish('burst', `awaited ${crypto.randomUUID()}`))
  void all(300, () => shared.publish('other', 'abandoned'))
  return requests
}

/** The room of each callback so far. */
export const decided = []

const channels = defineChannels({
  'room:{id}': {
    async subscribe(user, { id }) {
      decided.push(id)
      await new Promise((resolve) => setTimeout(resolve, 20))
      return id !== 'closed'
    },
  },
})

let route

/** All incoming requests use one route, with fewer slots than callbacks. */
export const tokenRouteOf = (env) =>
  (route ??= createBackend({ env, channels }).tokenRoute({
    user: ({ url }) => url.split('?user=')[1],
    concurrency: 8,
  }))

const chats = new Map()

/** The answer goes on after its response, until it is cancelled. */
export const routesOf = (respcast) =>
  answerRoutes(respcast, {
    user: () => '42',
    async *answer() {
      yield { type: 'text-start', id: 't' }
      for (;;) {
        await new Promise((resolve) => setTimeout(resolve, 100))
        yield { type: 'text-delta', id: 't', delta: 'word ' }
      }
    },
    load: ({ key }) => chats.get(key),
    save: ({ key, messages }) => chats.set(key, messages),
  })

export default {
  async fetch(request, env, context) {
    const respcast = globalThis.process ? fromProcess : createBackend({ env, timeoutMs: 60_000 })
    if (request.url.includes('/chat')) return routesOf(respcast).handler(request, env, context)
    if (request.url.includes('/token')) return tokenRouteOf(globalThis.process?.env ?? env)(request)
    if (request.url.endsWith('/decided')) return Response.json(decided)
    if (request.url.endsWith('/burst'))
      return Response.json(await burst(globalThis.process?.env ?? env))
    if (!request.url.endsWith('/run')) return respcast.hook(decide)(request)
    return Response.json(await run(respcast, globalThis.process?.env ?? env))
  },
}
