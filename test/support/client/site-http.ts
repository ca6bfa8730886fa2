// The server's routes for the SSE fallback, without Fastify and sockets, which do not run in virtual time.

import { Socket } from 'node:net'
import { Logins } from '../../../server/net/http/client-routes/logins.ts'
import { fail, isFailure } from '../../../server/net/http/failure.ts'
import { enabledGroups } from '../../../server/net/http/route-table.ts'
import { KeepAlive } from '../../../server/net/transport/keep-alive.ts'
import { clock, sleep } from './site.ts'

const listeners = new WeakMap()

function listenerOf(core) {
  if (!listeners.has(core)) {
    const keepAlive = new KeepAlive(clock, core.scheduler, core.config, () => 0.5)
    const entrance = { core, keepAlive, listener: 'public' }
    const routes = enabledGroups(core.config)
      .filter(({ name }) => name !== 'api')
      .flatMap(({ routes: routesOf, path, method }) =>
        routesOf(entrance, path).map((route) => ({ method, route })),
      )
    listeners.set(core, { routes, logins: new Logins(entrance) })
  }
  return listeners.get(core)
}

/** The part of a `Response` that the client reads. The real one is slow. */
export function responseOf({ status, headers = {}, text = '' }, body) {
  return {
    status,
    ok: status < 300,
    headers: { get: (name) => headers[name]?.toString() ?? null },
    text: async () => text,
    json: async () => JSON.parse(text),
    body,
  }
}

/** A response body, and the function that adds a chunk to it. Undefined ends it. */
function pipe() {
  const chunks = []
  let wake
  const read = async () => {
    if (chunks.length === 0) await new Promise((resolve) => (wake = resolve))
    return { done: chunks[0] === undefined, value: chunks.shift() }
  }
  return [{ getReader: () => ({ read }) }, (chunk) => (chunks.push(chunk), wake?.())]
}

/** `fetch` for the server of a site. @param cookie As for `Site.socket`. */
export function fetchFrom(site, address, init, cookie) {
  const { pathname, search } = new URL(address)
  const { method = 'GET', signal } = init
  const down = site.wire()
  const [body, push] = pipe()
  const write = (bytes) => {
    const copy = Buffer.from(bytes)
    down(() => push(copy))
  }
  return new Promise((resolve, reject) => {
    const broken = () => (push(undefined), reject(new TypeError('fetch failed')))
    const socket = Object.assign(new Socket(), {
      write,
      end: (bytes) => (bytes && write(bytes), socket.destroy()),
    })
    socket.once('close', () => down(broken))
    signal?.addEventListener('abort', () => {
      broken()
      void sleep(site.delayMs()).then(() => socket.destroy())
    })
    const head = { status: 200, headers: {} }
    const reply = {
      code: (status) => ((head.status = status), reply),
      header: (name, value) => ((head.headers[name] = value), reply),
      headers: (headers) => (Object.assign(head.headers, headers), reply),
      getHeaders: () => head.headers,
      hijack() {},
      send(value) {
        const text = typeof value === 'string' ? value : JSON.stringify(value)
        down(() => resolve(responseOf({ ...head, text })))
        socket.destroy()
      },
      raw: {
        setHeader: (name, value) => reply.header(name, value),
        removeHeader() {},
        writeHead: () => down(() => resolve(responseOf(head, body))),
        write,
      },
    }
    void sleep(site.delayMs()).then(async () => {
      const token = init.headers.authorization ? undefined : await cookie?.()
      const { core } = site
      if (!core) return void socket.destroy()
      const { routes, logins } = listenerOf(core)
      const { route } = routes.find(
        (each) =>
          each.method === method &&
          (each.route.url.endsWith('*')
            ? pathname.startsWith(each.route.url.slice(0, -1))
            : pathname === each.route.url),
      )
      const request = {
        url: pathname + search,
        ip: '127.0.0.1',
        headers: { ...init.headers, ...(token && { authorization: `Bearer ${token}` }) },
        routeOptions: { url: route.url },
        raw: { socket, httpVersionMajor: 1 },
        socket,
      }
      reply.request = request
      const input = route.parse(request, Buffer.from(init.body ?? ''))
      const caller = isFailure(input)
        ? input
        : await logins.login(request, reply, request.ip, route.kind)
      const result = isFailure(caller)
        ? caller
        : await route.serve(input, { request, reply, caller })
      if (typeof result === 'string' || Buffer.isBuffer(result)) reply.send(result.toString())
      else if (result) fail(core, reply, result, true)
    })
  })
}
