import { vi } from 'vitest'
import { createBackend, type BackendOptions } from '../../../server/backend/index.ts'

export type Server = (init: RequestInit) => Promise<Response>

export const RESULT = { receivers: 1, position: '1-1', messages: [], channels: {} }
export const works: Server = async () => Response.json(RESULT)
export const hangs: Server = () => new Promise(() => {})
export const fails =
  (code: string): Server =>
  () =>
    Promise.reject(new TypeError('fetch failed', { cause: { code } }))
export const [refuses, resets] = [fails('ECONNREFUSED'), fails('ECONNRESET')]
export const echoes =
  (status: number, headers = {}): Server =>
  async (init) =>
    Response.json(init.headers, { status, headers })
export const answers =
  (code: string, retry: boolean, message = ''): Server =>
  async () =>
    Response.json({ error: { code, message, retry } }, { status: retry ? 503 : 400 })
export const inTurn =
  (...servers: Server[]): Server =>
  (init) =>
    (servers.shift() ?? works)(init)

/** A backend whose `fetch` calls these functions, one for each URL. */
export function backendOf(servers: Server[], options?: BackendOptions) {
  const requests: {
    at: number
    name: string
    headers: Record<string, string>
    payloads: string[]
  }[] = []
  const backend = createBackend({
    url: servers.map((_, at) => `http://127.0.0.1/${at}`),
    password: 'hunter2',
    fetch: (url, init) => {
      const at = Number(url.split('/')[3])
      if (init.method === 'POST')
        requests.push({
          at,
          name: url.split('/').at(-1),
          headers: init.headers,
          payloads: messagesOf(init).map(({ payload }) => payload),
        })
      return servers[at]!(init)
    },
    ...options,
  })
  return { ...backend, requests }
}

/** The result or error after this much fake time. */
export async function after(ms: number, call: Promise<unknown>): Promise<unknown> {
  const settled = call.catch((error: unknown) => error)
  await vi.advanceTimersByTimeAsync(ms)
  return Promise.race([settled, Promise.resolve('pending')])
}

export function messagesOf({ body }) {
  const input = JSON.parse(body)
  return input.messages ?? [input]
}
