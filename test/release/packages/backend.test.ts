import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'vite'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { claimsOf } from '../../../shared/token/decode.ts'
import {
  BACKEND_ENV,
  backendAt,
  backendDirectives,
  listening,
} from '../../support/application/backend-library.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { opener } from '../../support/wire/opened.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import type { TestGateway } from '../../support/server.ts'
import { Child } from '../../support/topologies/child.ts'
import { TSC } from '../../support/programs/tsc.ts'
import { installPacked } from './install-packed.ts'

const open = opener()
const folder = folderWith({}, afterAll)
const bin = (name: string): string => join(folder, 'node_modules/.bin', name)

function written(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return name
}

beforeAll(async () => {
  const runtimes = ['bun@1.5.0', 'deno@2.9.10', 'workerd@1.20270101.1']
  await installPacked(folder, [
    ...runtimes,
    'express@5.3.0',
    '@types/express@5',
    ...pinned('@types/node', 'ai', 'zod'),
  ])
  // Their install scripts put the binaries in place.
  await run(folder, 'npm', ['rebuild', ...runtimes])
  copyFileSync(join(import.meta.dirname, 'backend-worker.mjs'), join(folder, 'worker.mjs'))
  // workerd resolves no packages. An import of Node.js would stay in the bundle, and fail there.
  await build({
    root: folder,
    configFile: false,
    logLevel: 'warn',
    build: {
      lib: {
        entry: written('entry.mjs', `export { default } from './worker.mjs'`),
        formats: ['es'],
        fileName: 'worker',
      },
      rolldownOptions: { external: /^node:/ },
    },
  })
})

const EXPRESS = `import express from 'express'
  import { createBackend } from 'respcast/backend'
  import { burst, decide, decided, routesOf, run, tokenRouteOf } from './worker.mjs'
  const respcast = createBackend({ timeoutMs: 60_000 })
  express()
    .post('/hook', respcast.hook(decide))
    .use(express.json())
    .use('/chat', routesOf(respcast).handler)
    .post('/token', tokenRouteOf(process.env))
    .get('/decided', (request, response) => response.json(decided))
    .get('/burst', async (request, response) => response.json(await burst(process.env)))
    .get('/run', async (request, response) => response.json(await run(respcast, process.env)))
    .listen(process.env.PORT, '127.0.0.1')`

const BUN = `import worker from './worker.mjs'
  Bun.serve({ ...worker, hostname: '127.0.0.1', idleTimeout: 0 })`

type Env = Record<string, string> & { PORT: string }

/** Without `nodejs_compat`, and with access to loopback only. */
const workerdConfig = (env: Env): string => `using Workerd = import "/workerd/workerd.capnp";
  const config :Workerd.Config = (
    services = [
      (name = "internet", network = (allow = ["local"])),
      (name = "main", worker = (
        modules = [(name = "worker.js", esModule = embed "dist/worker.js")],
        compatibilityDate = "2025-01-01",
        bindings = [${Object.entries(env)
          .map(([name, text]) => `(name = "${name}", text = "${text}")`)
          .join()}]))],
    sockets = [(name = "http", address = "127.0.0.1:${env.PORT}", http = (), service = "main")]);`

const RUNTIMES: Record<string, (env: Env) => string[]> = {
  'Node.js': () => [process.execPath, written('express.mjs', EXPRESS)],
  Bun: () => [bin('bun'), '--no-install', written('bun.mjs', BUN)],
  Deno: ({ PORT }) => [
    bin('deno'),
    'serve',
    '--allow-env',
    // The AI SDK reads it at import.
    '--allow-sys=hostname',
    '--allow-net=127.0.0.1',
    '--host=127.0.0.1',
    `--port=${PORT}`,
    'worker.mjs',
  ],
  workerd: (env) => [bin('workerd'), 'serve', written('config.capnp', workerdConfig(env))],
}

/** Twenty users get a token at once, and extend it. */
async function expectExtensions(url: string, server: TestGateway): Promise<void> {
  async function extend(user: number): Promise<void> {
    async function tokenFor(body: object): Promise<string> {
      const headers = { 'content-type': 'application/json' }
      const response = await fetch(`${url}/token?user=${user}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(body),
      })
      expect(response.status).toBe(200)
      return response.text()
    }
    const [held, check] = [
      ['room:a', 'room:b', 'room:c'],
      ['room:d', 'room:closed'],
    ]
    const token = await tokenFor({ channels: held })
    const extended = await tokenFor({ channels: [...held, ...check], token, check })
    const { iat, exp } = claimsOf(token)
    expect(claimsOf(extended)).toMatchObject({
      iat,
      exp,
      respcast: { subscribe: [...held, 'room:d'] },
    })
    await (await open.webSocket(server, { token: extended })).takeAccepted(`jwt:${user}`)
  }
  await Promise.all(Array.from({ length: 20 }, (_, user) => extend(user)))
  expect(await (await fetch(`${url}/decided`)).json()).toHaveLength(20 * 5)
}

test.each(Object.entries(RUNTIMES))(
  'operations, batches, token, token route, hook, consume and answers run on %s',
  async (name, commandOf) => {
    const PORT = `${await freePort()}`
    const url = `http://127.0.0.1:${PORT}`
    const hook = { 'publish-hook': [['room:*', `${url}/hook`]], 'publish-hook-timeout': '30000' }
    const server = await open.server({
      directives: { ...backendDirectives(), ...hook, history: '* count 1000 sender yes' },
    })
    const FAULTY_URL = await listening(({ url: path = '' }, response) => {
      if (path.startsWith('/redirects'))
        response.writeHead(307, { location: `${server.url}/api/position` }).end()
      if (path.startsWith('/denies'))
        response.writeHead(403).end('{"error":{"code":"NOPERM","message":"","retry":false}}')
    })
    const env = {
      ...BACKEND_ENV,
      RESPCAST_URL: server.url,
      CLOSED_URL: `http://127.0.0.1:${await freePort()}`,
      FAULTY_URL,
      PORT,
    }
    const offline = {
      PATH: process.env['PATH'],
      HOME: folder,
      DENO_NO_UPDATE_CHECK: '1',
      DO_NOT_TRACK: '1',
    }
    const child = new Child(
      commandOf(env),
      { cwd: folder, env: { ...env, ...offline } },
      join(folder, `${name}.log`),
    )
    child.spawn()
    open.onEnd(() => child.kill())
    await vi.waitFor(() => fetch(url).catch(() => expect.fail(child.log)), 60_000)
    const response = await fetch(`${url}/run`)
    expect(response.status, child.log).toBe(200)
    expect(await response.json()).toEqual({
      statuses: [401, 422, 200],
      payloads: ['42: hi', 'grüß'],
      // workerd reports a refused connection like a lost one.
      codes: ['BADREQUEST', 'BADRESPONSE', 'TIMEOUT', name === 'workerd' ? 'UNKNOWN' : 'NOPERM'],
    })

    await expectExtensions(url, server)

    const bursts = await Promise.all(Array.from({ length: 40 }, () => fetch(`${url}/burst`)))
    expect(
      bursts.map(({ status }) => status),
      child.log,
    ).toEqual(Array(40).fill(200))
    expect(Math.max(...(await Promise.all(bursts.map((each) => each.json()))))).toBeLessThanOrEqual(
      80,
    )
    const { messages } = await backendAt(server.url).history('burst', { count: 1000 })
    expect([messages.length, new Set(messages.map(({ payload }) => payload)).size]).toEqual([
      800, 800,
    ])

    const message = { id: 'q', role: 'user', parts: [{ type: 'text', text: 'q' }] }
    const headers = { 'content-type': 'application/json' }
    const started = await fetch(`${url}/chat`, {
      method: 'POST',
      headers,
      body: JSON.stringify({ id: '7', message }),
    })
    expect(started.status, child.log).toBe(200)
    const { channel, position } = await started.json()
    for await (const { payload } of backendAt(server.url).consume(channel, { from: position }))
      if (payload.includes('word')) break
    await fetch(`${url}/chat/7/stream`, { method: 'DELETE' })
    expect(await (await fetch(`${url}/chat/7/stream`)).json()).toMatchObject({
      state: 'cancelled',
      messages: [message, { parts: [{ text: expect.stringMatching(/^(word )+$/) }] }],
    })
  },
)

const WEB_TYPES = `import { createBackend } from 'respcast/backend'
  interface Env { RESPCAST_URL: string; DB: object }
  declare const env: Env
  export const respcast = createBackend({ env, fetch })
  export const POST: (request: Request) => Promise<Response> = respcast.hook(({ subject }) => ({ payload: subject.trim() }))
  export const sessions: number = (await respcast.ban('42', { seconds: 1 })).sessions
  // @ts-expect-error No declaration brings the types of Node.js along.
  Buffer`

const NODE_TYPES = `import { createServer } from 'node:http'
  import express from 'express'
  import fastify from 'fastify'
  import 'respcast'
  import { answerRoutes } from 'respcast/answers'
  import { createBackend } from 'respcast/backend'
  const app = fastify()
  const handler = createBackend({ env: process.env }).hook(() => {})
  createServer(handler)
  express().post('/', handler)
  app.post('/', app.respcast.hook(({ subject }) => ({ reject: subject.trim() })).fastify)
  const routes = answerRoutes(app.respcast, { user: (request: express.Request) => request.get('user'), answer: () => new ReadableStream(), load: () => [], save() {} })
  createServer(routes.handler)
  express().use('/api/chat', routes.handler)
  app.all('/api/chat*', routes.handler.fastify)
  export const token: string = await app.respcast.token('42', async () => ({ channels: ['a'] }))
  for await (const { payload } of app.respcast.consume('a')) payload.trim()`

test.each([
  ['without those of Node.js', WEB_TYPES, { lib: ['es2022', 'webworker'], types: [] }],
  [
    'with node:http, Express and Fastify',
    NODE_TYPES,
    { lib: ['es2023'], types: ['node'], skipLibCheck: true },
  ],
])('its types compile %s', async (_, program, options) => {
  const compilerOptions = {
    strict: true,
    noEmit: true,
    declaration: true,
    module: 'nodenext',
    ...options,
  }
  const project = written(
    'types.json',
    JSON.stringify({ compilerOptions, files: [written('types.ts', program)] }),
  )
  expect((await run(folder, process.execPath, [TSC, '-p', project])).stdout).toBe('')
})
