/** Code around a documented program that makes it run to its end and print a result. */
export interface Harness {
  /** Defines what the page leaves to its reader. */
  readonly before?: string
  readonly after?: string
  /** The expected output; `token` is any token with which the subject 42 logs in. Null if the program is only compiled. */
  readonly output: string | null
  /** The server must verify tokens with the public key of `accounts-private.pem`. */
  readonly hasKeyPair?: boolean
  /** Files beside the program that it imports, by name. */
  readonly modules?: Readonly<Record<string, string>>
  /** The programs of one project have a compiler run of their own, because they register their channels' types. */
  readonly project?: string
}

/** Node.js 20 has no global WebSocket, and a page has a relative `/token` endpoint. */
const PAGE = `
  import { WebSocket as NodeWebSocket } from 'ws'
  Object.assign(globalThis, {
    WebSocket: NodeWebSocket,
    fetch: async () => new Response(process.env.TOKEN),
  })`

/** React renders into a stub: the components of the example create no DOM nodes while the channel is allowed. */
const REACT = `${PAGE}
  import { createRoot } from 'react-dom/client'
  import { connect } from 'respcast/client'
  Object.assign(globalThis, { window: { HTMLIFrameElement: class {}, document: {} } })
  const container = { nodeType: 1, nodeName: 'DIV', tagName: 'DIV', ownerDocument: null, addEventListener() {} }
  const root = createRoot(Object.create(container))
  const client = connect('wss://push.example.com/ws', { token: process.env.TOKEN })
  const reload = console.error
  let rendered = ''
  function Lines({ lines = [''] }) {
    rendered = lines.join()
    return null
  }`

/** The names that the guides use without defining them. This is valid as JavaScript and as strict TypeScript. */
const VIEW = `${PAGE}
  const url = 'wss://push.example.com/ws'
  const token = process.env.TOKEN ?? ''
  const shown = ['']
  const show = (text = '') => void shown.push(text)
  const reload = (channel = '') => show('gap in ' + channel)
  async function until(holds = () => true) {
    while (!holds()) await new Promise((resolve) => setTimeout(resolve, 10))
  }
  async function printShown(count = 1) {
    await until(() => shown.length > count)
    console.log(shown.slice(1).join())
  }`

const GUIDE = `${VIEW}
  import { connect } from 'respcast/client'`

const CLIENT = `${GUIDE}
  const client = connect(url, { token })
  await client.connect()`

/** A backend that collects its routes, and a page that reads its streams. */
const BACKEND = `${CLIENT}
  import { createClient } from 'redis'
  const redis = await createClient({ url: 'redis://127.0.0.1:6380' }).connect()
  const routes = new Map()
  const route = (method) => (_path, handler) => routes.set(method, handler)
  const app = { post: route('POST'), get: route('GET'), delete: route('DELETE') }`

const MODEL = `
  import { MockLanguageModelV3 } from 'ai/test'
  const stream = new ReadableStream({
    start(controller) {
      controller.enqueue({ type: 'text-start', id: '0' })
      controller.enqueue({ type: 'text-delta', id: '0', delta: 'Hello' })
      controller.close()
    },
  })
  const model = new MockLanguageModelV3({ doStream: async () => ({ stream }) })`

const LIBRARY = `
  import { createBackend } from 'respcast/backend'
  const respcast = createBackend()`

const PRINT_REVOCATIONS = `
  console.log((await respcast.revocations()).revocations.map((each) => each.operation + ' ' + each.subject).join())`

/** Its components need a DOM. The usages run the options that they use. */
const COMPONENTS: Harness = {
  before: 'declare function Lines(props: { lines: string[] }): null',
  output: null,
}

const TYPED_COMPONENTS: Harness = { ...COMPONENTS, project: 'typed components' }

/** Publishes a blank message and a valid one to the Fastify instance `hooked`, and prints what becomes of them. */
const THROUGH_HOOK = `
  import { connect } from 'respcast/client'
  import { WebSocket } from 'ws'
  const client = connect(hooked.listeningOrigin + '/ws', { token: process.env.TOKEN, WebSocket, retry: true })
  const room = client.subscribe('room:7')
  const next = room[Symbol.asyncIterator]().next()
  await room.ready
  const rejection = await client.publish('room:7', ' ').catch((error) => error.message)
  await client.publish('room:7', ' hello ')
  globalThis.console.log(rejection, (await next).value.text())
  client.close()
  await hooked.close()`

/** The endpoint was not written for a type checker. */
const HOOK_ENDPOINT: Harness = {
  before: `// @ts-nocheck
    import { writeFileSync } from 'node:fs'
    process.env.HOOK_SECRET = 'whsec_' + btoa('compatibility-suite-test-secret-of-the-hook')
    process.env.RESPCAST_HOOK_SECRET = process.env.HOOK_SECRET
    writeFileSync('hook-secret', process.env.HOOK_SECRET)
    const console = { ...globalThis.console, log(_address) {} }`,
  after: `
    import { respcast as plugin } from 'respcast'
    const hooked = fastify()
    await hooked.register(plugin, {
      file: 'respcast.conf',
      directives: {
        'publish-hook': [['room:*', app.listeningOrigin + '/respcast/publish']],
        'publish-hook-secret-file': 'hook-secret',
      },
    })
    await hooked.listen({ host: '127.0.0.1', port: 0 })
    ${THROUGH_HOOK}
    await app.close()`,
  output: 'REJECTED write 1 to 500 characters {"seq":1,"author":"jwt:42","text":"hello"}',
}

/** A worker never ends by itself. The second message is published after its first read. */
const WORKER: Harness = {
  before: `const realFetch = fetch${CLIENT}
    Object.assign(globalThis, { fetch: realFetch })
    import { rmSync } from 'node:fs'
    rmSync('room%3A7.position', { force: true }) // of another release's worker
    process.argv[2] = 'room:7'
    await client.publish('room:7', 'kept')
    const console = {
      ...globalThis.console,
      log(...words) {
        const next = () => (words.includes('kept') ? client.publish('room:7', 'live') : process.exit())
        process.stdout.write(words.join(' ') + ';', next)
      },
    }`,
  output: 'jwt:42 kept;jwt:42 live;',
}

const STREAM_ROUTE: Harness = {
  before: `const realFetch = fetch${BACKEND}
    const generateWords = () => ['Hello', 'world']`,
  after: `
    import { readStream } from 'respcast/stream'
    const handle = await routes.get('POST')({ user: '42' })
    for await (const chunk of readStream(client, handle)) console.log(chunk)
    client.close()
    await redis.close()`,
  output: 'Hello\nworld',
}

/** Waits for `server`, and names its address `host`. */
const LISTENING = `
  if (!server.listening) await new Promise((resolve) => server.once('listening', resolve))
  const host = '127.0.0.1:' + Object(server.address()).port`

/** Keeps the server that `app.listen` creates in Express, and binds it to a free port on loopback. */
const EXPRESS = `
  import { createServer } from 'node:http'
  const server = createServer()
  express.application.listen = () => server.on('request', app).listen(0, '127.0.0.1')`

/** A page that the token route of `server` authorizes. It prints the message that `publish` causes. */
function authorizedPage(route: string, channel: string, publish: string): string {
  return `${LISTENING}
    import { connect } from 'respcast/client'
    import { WebSocket } from 'ws'
    const client = connect('http://' + host + '/respcast', { authorize: 'http://' + host + '${route}', WebSocket })
    const inbox = client.subscribe('${channel}')
    const next = inbox[Symbol.asyncIterator]().next()
    await inbox.ready
    await ${publish}
    globalThis.console.log((await next).value.data)
    client.close()
    await new Promise((resolve) => server.close(resolve))`
}

/** A file of the guide to declared channels. */
const DECLARED: Harness = { project: 'declared channels', output: null }

/** A client with the app defaults, and a `draw` for its JSON values. */
const DRAW = `const draw = (data = {}) => show(JSON.stringify(data))`
const APP = `${GUIDE}
  ${DRAW}
  const client = connect(url, { authorize: '/api/token' })
  await client.connect()`

/** Completes a page that has subscribed: it gets a message, and prints what it shows. */
function receiving(channel: string, value: string): string {
  return `
    await client.subscribe('${channel}').ready
    await client.publish('${channel}', ${value})
    await printShown()
    client.close()`
}

/** Gives a program that was recorded as `.js` the name under which the others import it. */
function asModule(name: string): Record<string, string> {
  return { [`${name}.mjs`]: `export * from './${name}.js'` }
}

/** Serves the routes of an Express `app` to a page, which reads a stream from `path`. */
function streamFrom(path: string, body: string, print: string): string {
  return `
    import { readStream } from 'respcast/stream'
    const server = app.listen(0, '127.0.0.1')
    ${LISTENING}
    const headers = { 'content-type': 'application/json', connection: 'close' }
    const response = await fetch('http://' + host + '${path}', { method: 'POST', headers, body: JSON.stringify(${body}) })
    for await (const chunk of readStream(client, await response.json())) ${print}
    client.close()
    server.close()`
}

const STREAMING_APP = `const realFetch = fetch${CLIENT}${LIBRARY}
  Object.assign(globalThis, { fetch: realFetch })
  import createApp from 'express'
  const app = Object(createApp())
  const requireUser = (request, _response, next) => next(void (request.user = '42'))`

const PRINT_USER = `
  await client.connect()
  console.log(client.identity.user)
  client.close()`

const POST_NEWS = `fetch('http://' + host + '/news', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"text":"hello"}' })`

/** A file of the guide to named events. The page's parts run against the documented server. */
const EVENTS: Harness = { project: 'named events', output: null }

const EVENTS_PAGE = `${VIEW}
  import { connect } from 'respcast/client'
  import type { channels } from './channels.ts'
  const client = connect<typeof channels>(url, { authorize: '/api/token' })
  const other = connect<typeof channels>(url, { authorize: '/api/token' })`

/** By the name of the program. */
export const HARNESSES: Readonly<Record<string, Harness>> = {
  embed: {
    after: `
      import { createClient } from 'redis'
      const subscriber = await createClient({ url: 'redis://127.0.0.1:6380' }).connect()
      await subscriber.subscribe('news', () => {})
      const response = await fetch(app.listeningOrigin + '/news', {
        method: 'POST',
        headers: { 'content-type': 'application/json', connection: 'close' },
        body: '{"headline":"hello"}',
      })
      console.log(await response.text())
      subscriber.destroy()
      await app.close()`,
    output: '{"receivers":1}',
  },
  browser: {
    before: PAGE,
    after: `
      await client.call('PING')
      client.close()`,
    output: 'hello',
  },
  react: {
    before: REACT,
    after: `
      const pause = () => new Promise((resolve) => setTimeout(resolve, 10))
      while (client.state.status !== 'online' || (await client.publish('room:7', 'hello')) === 0) await pause()
      while (rendered === '') await pause()
      console.log(rendered)
      root.unmount()
      client.close()`,
    output: 'hello',
  },
  'mint-jose': { output: 'token' },
  'mint-library': { output: 'token' },
  'node-redis': { output: 'hello' },
  ioredis: { output: 'hello' },
  'test-server': { output: "[ 'hello', 'there' ] 1" },
  'mint-es256': { output: 'token', hasKeyPair: true },
  'node-client': {
    after: `
      await client.connect()
      console.log(client.identity.user)
      client.close()`,
    output: 'jwt:42',
  },
  'typed-channels': {
    before: GUIDE,
    after: `
      await client.publish('room:7', { text: 'hello', by: 'Ann' })
      await printShown()
      client.close()`,
    output: 'hello',
  },
  // The block has parts of two files. The usages run the Vue binding.
  vue: {
    before: `
      declare const App: import('vue').Component
      declare const client: import('respcast/client').RespcastClient
      declare const props: { id: number }`,
    output: null,
  },
  svelte: {
    before: CLIENT,
    after: `
      let status = ''
      const stop = news.subscribe((current) => {
        status = current.status
        if (current.value) show(String(current.value.data))
      })
      await until(() => status === 'live')
      await client.publish('news', 'hello')
      state.subscribe((current) => console.log(current.status))()
      await printShown()
      stop()
      client.close()
      // The store would keep its subscription for another second.
      process.stdout.write('', () => process.exit())`,
    output: 'online\nhello',
  },
  'history-resume': {
    before: GUIDE,
    after: `
      await room.ready
      await until(() => room.position !== undefined)
      client.disconnect()
      const other = connect(url, { token })
      await other.connect()
      await other.publish('room:7', 'missed')
      other.close()
      await client.connect()
      await printShown()
      client.close()`,
    output: 'missed',
  },
  'history-last': {
    before: `${CLIENT}
      for (const text of ['first', 'second']) await client.publish('room:7', text)`,
    after: `
      await printShown(2)
      client.close()`,
    output: 'first,second',
  },
  'history-reload': {
    before: `${CLIENT}
      await client.publish('answer:9', 'a')
      let stored = JSON.stringify({ text: 'a', position: await client.position() })
      await client.publish('answer:9', 'b')
      const sessionStorage = { getItem: (_key) => stored, setItem: (_key, value) => (stored = value) }`,
    after: `
      await printShown(2)
      console.log(JSON.parse(stored).position === (await client.position()))
      client.close()`,
    output: 'a,ab\ntrue',
  },
  'history-latest': {
    before: `${CLIENT}
      const draw = show
      for (const price of ['1', '2']) await client.publish('ticker:ACME', price)`,
    after: `
      await printShown()
      client.close()`,
    output: '2',
  },
  'presence-list': {
    before: `${CLIENT}
      let drawn = []
      const draw = (members) => (drawn = members)`,
    after: `
      await until(() => drawn.length > 0)
      console.log(drawn[0].user, drawn[0].info.name)
      client.close()`,
    output: 'jwt:42 Ann',
  },
  'presence-info': { after: 'console.log(token)', output: 'token' },
  'presence-typing': {
    before: `${CLIENT}
      const input = new EventTarget()
      const document = { querySelector: (_selector) => input }
      let stopTyping = () => {}
      const window = { setTimeout: (callback, _delayMs) => ((stopTyping = callback), 1) }
      const clearTimeout = (_timer) => {}`,
    after: `
      const state = () => room.members?.get('jwt:42')?.state
      input.dispatchEvent(new Event('input'))
      await until(() => state() === 'typing')
      stopTyping()
      await until(() => state() === '')
      console.log('done')
      client.close()`,
    output: 'done',
  },
  // How many changes it prints depends on how the server merges them.
  'presence-changes': {
    before: `${CLIENT}
      const console = { log: (..._words) => {} }`,
    after: `
      globalThis.console.log(subscription.status, room.status)
      client.close()`,
    output: 'live ended',
  },
  'history-stored': {
    before: `${CLIENT}
      const position = await client.position()
      const fetch = async (_path, _init) => Response.json({ position })
      for (const text of ['a', 'b']) await client.publish('room:9', text)
      let stored = null
      const sessionStorage = { getItem: (_key) => stored, setItem: (_key, value) => (stored = value) }`,
    after: `
      await printShown(3)
      console.log(JSON.parse(stored).position === (await client.position()))
      client.close()`,
    output: ',a,ab\ntrue',
  },
  'history-caught-up': {
    before: `${CLIENT}
      for (const text of ['first', 'second']) await client.publish('room:7', text)`,
    after: `
      await printShown(0)
      client.close()`,
    output: 'first,second',
  },
  'presence-ttl': {
    before: `${CLIENT}
      const input = new EventTarget()
      const document = { querySelector: (_selector) => input }
      const draw = (typing) => typing.forEach(({ user }) => show(user))`,
    after: `
      input.dispatchEvent(new Event('input'))
      await printShown()
      client.close()`,
    output: 'jwt:42',
  },
  'presence-joined': {
    before: `${CLIENT}
      const console = { log: (user, word = '', _state = '') => word === 'joined' && show(user) }`,
    after: `
      await until(() => shown.length > 1)
      globalThis.console.log(shown[1])
      client.close()`,
    output: 'jwt:42',
  },
  'react-unread': COMPONENTS,
  'react-provider': COMPONENTS,
  'react-snapshot': COMPONENTS,
  schema: {
    before: `${GUIDE}
      const client = connect(url, { token, codec: 'json' })
      client.on('error', () => show('invalid'))
      await client.connect()`,
    after: `
      for (const text of [7, 'hello']) await client.publish('room:7', { text })
      await printShown(2)
      client.close()`,
    output: 'invalid,hello',
  },
  'hook-plugin': {
    after: `const hooked = app${THROUGH_HOOK}`,
    output: 'REJECTED write 1 to 500 characters {"author":"42","text":"hello"}',
  },
  'hook-endpoint': HOOK_ENDPOINT,
  'hook-library': HOOK_ENDPOINT,
  'publish-retry': {
    before: `${GUIDE}
      const client = connect(url, { token })`,
    after: `
      for (const message of await client.history('room:7')) show(message.text())
      await printShown()
      client.close()`,
    output: 'hello',
  },
  'xread-worker': WORKER,
  'consume-worker': WORKER,
  'remove-member': {
    before: CLIENT,
    after: `
      await client.subscribe('room:7', { on: { denied: ({ code }) => show(code) } }).ready
      await removeMember(['redis://127.0.0.1:6380'], 'room:7', '42')
      await printShown()
      client.close()`,
    output: 'NOPERM',
  },
  'stream-publish': STREAM_ROUTE,
  'stream-read': {
    before: `${BACKEND}
      import { publishStream } from 'respcast/stream'
      const fetch = async (_path, _init) => Response.json(await publishStream(redis, 'answer:1', ['Hello', 'world']))
      const sessionStorage = { getItem: (_key) => null, setItem(_key, _value) {}, removeItem(_key) {} }`,
    after: `
      client.close()
      await redis.close()`,
    output: 'Hello\nworld',
  },
  'ai-routes': {
    before: `${BACKEND}${MODEL}`,
    after: `
      import { readStream } from 'respcast/stream'
      const messages = [{ role: 'user', parts: [{ type: 'text', text: 'Hi' }] }]
      const handle = await routes.get('POST')({ user: '42', body: { id: '7', messages } })
      for await (const chunk of readStream(client, handle)) if (chunk['delta']) console.log(chunk['delta'])
      client.close()
      await redis.close()`,
    output: 'Hello',
  },
  // It calls a hook outside a component. The usages run the transport.
  'ai-transport': { before: `${CLIENT}\nconst id = '7'`, output: null },
  'ai-chat': {
    before: `${CLIENT}\nimport { Chat } from '@ai-sdk/react'\nconst id = '7'`,
    output: null,
  },
  'ai-hook': { output: null },
  'vue-publish': { before: 'declare const props: { id: number }', output: null },
  'answer-routes': {
    before: `${LIBRARY}${MODEL}
      const userIdOf = (_request) => '42'`,
    after: `
      const body = JSON.stringify({ id: '7', messages: [{ id: '1', role: 'user', parts: [{ type: 'text', text: 'Hi' }] }] })
      const headers = { 'content-type': 'application/json' }
      await routes.POST(new Request('http://app.example/api/chat', { method: 'POST', headers, body }))
      await routes.drain()
      console.log([...chats.values()].flat().map(({ parts }) => parts.at(-1).text).join())`,
    output: 'Hi,Hello',
  },
  'backend-start': { after: PRINT_REVOCATIONS, output: 'ban 42' },
  'backend-token-route': {
    before: `${LIBRARY}
      const userIdOf = (_request) => '42'
      const roomsOf = async (user) => ['user:' + user + ':inbox']`,
    after: `console.log(await (await POST(new Request('http://app.example/token', { method: 'POST' }))).text())`,
    output: 'token',
  },
  'backend-token': {
    before: `${LIBRARY}
      const user = '42'
      const db = { roomsOf: async (_user: string) => ['room:7'] }`,
    after: 'console.log(token)',
    output: 'token',
  },
  'backend-moderate': {
    before: LIBRARY,
    after: PRINT_REVOCATIONS,
    output: 'mute 43,ban 44,signOut 45',
  },
  'backend-read': {
    before: `${LIBRARY}
      await respcast.publish('room:7', 'hello')`,
    after: 'console.log(messages[0].payload, members.length)',
    output: 'hello 0',
  },
  'backend-erase': {
    before: `${LIBRARY}
      for (const text of ['kept', 'deleted']) await respcast.publish('room:7', text)
      const position = await respcast.position('room:7')`,
    after: `console.log((await respcast.history('room:7')).messages.map(({ payload }) => payload).join())`,
    output: 'kept',
  },
  'express-attach': {
    before: 'process.env.JWT_SECRET = process.env.RESPCAST_JWT_SECRET',
    after: `
      import { connect } from 'respcast/client'
      import { WebSocket } from 'ws'
      ${LISTENING}
      const headers = { 'content-type': 'application/json', connection: 'close' }
      const post = async (path) => (await fetch('http://' + host + path, { method: 'POST', headers, body: '{"text":"hello"}' })).text()
      const client = connect('ws://' + host + '/respcast/ws', { token: () => post('/token'), WebSocket })
      await client.subscribe('news').ready
      console.log(await post('/news'))
      client.close()
      await new Promise((resolve) => server.close(resolve))`,
    output: '{"receivers":1}',
  },
  'readme-attach': {
    before: 'const console = { log(_address) {} }',
    after: authorizedPage(
      '/token',
      'user:ann',
      `fetch('http://' + host + '/ship', { method: 'POST' })`,
    ),
    output: "{ text: 'Shipped' }",
  },
  'browser-authorize': {
    before: PAGE,
    after: `
      await client.call('PING')
      client.close()`,
    output: "{ text: 'hello' }",
  },
  // It was not written for a type checker.
  'first-application': {
    before: `// @ts-nocheck${EXPRESS}
      import { writeFileSync } from 'node:fs'
      writeFileSync('index.html', '')
      process.env.RESPCAST_HOOK_SECRET = 'whsec_' + btoa('compatibility-suite-test-secret-of-the-hook')`,
    after: `${LISTENING}
      import { connect } from 'respcast/client'
      import { WebSocket } from 'ws'
      const client = connect(process.env.RESPCAST_URL, { authorize: 'http://' + host + '/token?user=bob', WebSocket })
      const denied = new Promise((resolve) => client.on('denied', resolve))
      await client.subscribe('room:7', () => {}).ready
      await fetch('http://' + host + '/members/bob', { method: 'DELETE' })
      console.log((await denied).name, (await respcast.history('room:7')).messages[0].payload)
      client.close()
      server.close()`,
    output: 'room:7 {"text":"bob was removed"}',
  },
  'mint-backend': { output: 'token' },
  'mint-express': {
    modules: { 'users.mjs': `export const userIdOf = (_request) => '42'` },
    before: EXPRESS,
    after: `${LISTENING}
      console.log(await (await fetch('http://' + host + '/token', { method: 'POST' })).text())
      server.close()`,
    output: 'token',
  },
  'backend-consume': {
    before: `${LIBRARY}
      await respcast.publish('room:7', 'kept')
      const db = {
        position: async () => undefined,
        save: async (payload = Object(), _position = '') => process.stdout.write(String(payload), () => process.exit()),
      }`,
    output: 'kept',
  },
  'backend-error': {
    before: `
      import { createBackend } from 'respcast/backend'
      const respcast = createBackend({ env: {} })`,
    output: 'CONFIG false',
  },
  'stream-library': {
    ...STREAM_ROUTE,
    before: `${STREAM_ROUTE.before}${LIBRARY}\nObject.assign(globalThis, { fetch: realFetch })`,
  },
  'testing-app': {
    after: `
      const { respcast } = await createApp({ secret: process.env.RESPCAST_JWT_SECRET, testing: true })
      await respcast.publish('news', 'hello')
      console.log((await respcast.history('news')).messages[0].payload)
      await respcast.close()`,
    output: 'hello',
  },
  'svelte-provider': {
    modules: {
      'svelte-store.ts':
        'export declare function toStore<T>(get: () => T): { subscribe(run: (value: T) => void): () => void }',
    },
    before: 'declare function $props(): { data: { userId: string | null } }',
    output: null,
  },
  channels: {
    ...DECLARED,
    modules: {
      'db.ts': `
        const allows = async (user: string, _id: string | number) => user === '42'
        export const db = { isMember: allows, mayRead: allows, ownsJob: allows }`,
    },
  },
  'channels-server': {
    ...DECLARED,
    modules: { 'session.ts': 'export const userIdOf = (_request: object) => 42' },
    after: authorizedPage(
      '/api/token',
      'org:acme:orders',
      `respcast.publish('org:acme:orders', { id: 7 })`,
    ),
    output: '{ id: 7 }',
  },
  'channels-provider': DECLARED,
  'channels-table': {
    ...DECLARED,
    modules: {
      'orders.tsx': `
        export declare function loadOrders(org: string, page: number): Promise<object[]>
        export declare function Table(props: { rows?: object[] }): null`,
    },
  },
  'channels-plugin': {
    ...DECLARED,
    after: `
      declare const app: import('fastify').FastifyInstance
      await app.respcast.publish('job:1', { percent: 40 })`,
  },
  'channels-hooks': {
    ...DECLARED,
    before: 'declare const userId: string\ndeclare function toast(text: string): void',
  },
  'recheck-retry': {
    before: LIBRARY,
    after: `await recheck('42')${PRINT_REVOCATIONS}`,
    output: 'signOut 42',
  },
  'recheck-channel': {
    before: LIBRARY,
    after: `console.log((await respcast.revocations()).revocations.map(({ target }) => target).join())`,
    output: 'room:7',
  },
  'guests/channels': {
    modules: {
      'db.ts': `export const db = {
        mayRead: async (user: string | null, _id: string, _key: string | undefined, signal: AbortSignal) => !user && !signal.aborted,
      }`,
    },
    after: `
      import { createServer } from 'node:http'
      import express from 'express'
      import { attach } from 'respcast'
      const app = express()
      const server = createServer(app)
      const respcast = await attach(server, { channels })
      app.post('/token', respcast.tokenRoute({ user: () => null }))
      server.listen(0, '127.0.0.1')
      ${authorizedPage('/token', 'doc:1', `respcast.publish('doc:1', 'shared')`)}`,
    output: 'shared',
  },
  'readme-server': {
    before: 'const console = { log(_address) {} }',
    after: authorizedPage(
      '/token',
      'user:ann',
      `respcast.publish('user:ann', { text: 'Shipped' })`,
    ),
    output: "{ text: 'Shipped' }",
  },
  'readme-page': {
    before: `${PAGE}
      const output = { value: '' }
      const append = (text, _break) => process.stdout.write(output.value + ' ' + text, () => client.close())
      const document = { body: { append }, createElement(_tag) {}, querySelector: (_selector) => output }`,
    after: `
      while (output.value !== 'live') await new Promise((resolve) => setTimeout(resolve, 10))
      await client.publish('user:ann', { text: 'Shipped' })`,
    output: 'live Shipped',
  },
  'readme-publish': {
    before: LIBRARY,
    after: `console.log((await respcast.history('user:ann')).messages[0].payload)`,
    output: '{"text":"Shipped"}',
  },
  'socket-io/server': {
    modules: {
      'app.mjs': `
        import { createServer } from 'node:http'
        import express from 'express'
        export const app = express().use(express.json())
        export const server = createServer(app)
        export const userIdOf = (_request) => '42'
        export const isMember = (user, _id) => user === '42'`,
    },
    after: `server.listen(0, '127.0.0.1')${authorizedPage(
      '/api/token',
      'room:7',
      `fetch('http://' + host + '/rooms/7', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"text":"hello"}' })`,
    )}`,
    output: "{ event: 'message', data: { text: 'hello' } }",
  },
  'socket-io/page': {
    modules: {
      'view.mjs': `
        export const input = new EventTarget()
        export const shown = []
        export const show = (text) => void shown.push(text)`,
    },
    before: PAGE,
    after: `
      import { shown } from './view.mjs'
      const other = connect('wss://push.example.com/ws', { authorize: '/api/token' })
      await other.subscribe('room:7:live', { on: { typing: () => show('seen') } }).ready
      await client.subscribe(['room:7', 'room:7:live'], {}).ready
      for (const step of [
        () => other.emit('room:7', 'message', { text: 'hello' }),
        () => other.emit('room:7:live', 'typing'),
        () => input.dispatchEvent(new Event('input')),
      ]) {
        const count = shown.length
        await step()
        while (shown.length === count) await new Promise((resolve) => setTimeout(resolve, 10))
      }
      console.log(shown.join())
      for (const each of [client, other]) each.close()`,
    output: 'hello,42 is typing,seen',
  },
  'events/channels': {
    ...EVENTS,
    modules: {
      'db.ts': `
        export interface Card { id: number; board: number }
        export const db = {
          isMember: (user: string, _id: string) => user === '42',
          isMuted: async (_user: string | undefined) => false,
          moveCard: async (id: string, _to: unknown): Promise<Card> => ({ id: Number(id), board: 7 }),
          saveEvent: async (_channel: string, _user: string | undefined, _data: unknown) => {},
        }`,
      'server.ts': `
        import { createServer } from 'node:http'
        import express from 'express'
        import { attach } from 'respcast'
        import { channels } from './channels.ts'
        export const app = express()
        export const server = createServer(app)
        export const respcast = await attach(server, { channels })
        app.post('/token', respcast.tokenRoute({ user: () => '42' }))`,
      'view.ts': `
        import type { Card } from './db.ts'
        export const seen: unknown[] = []
        export const moveCard = (card: Card) => void seen.push(card.id)
        export const removeCard = (id: number) => void seen.push(-id)
        export const reload = (_channel: string) => void seen.push('reload')
        export const showCursor = (subject: string | undefined, { x }: { x: number }) => void seen.push(subject, x)`,
    },
  },
  'events/routes': {
    ...EVENTS,
    // The import marks it as a program that embeds the server.
    after: `
      import type {} from 'respcast'
      import { server } from './server.ts'
      server.listen(0, '127.0.0.1')
      ${authorizedPage('/token', 'board:7', `fetch('http://' + host + '/cards/3', { method: 'PUT' })`)}`,
    output: "{ event: 'cardMoved', data: { id: 3, board: 7 } }",
  },
  'events/page': {
    ...EVENTS,
    before: PAGE,
    after: `
      import { seen } from './view.ts'
      const count = async (length: number) => {
        while (seen.length < length) await new Promise((resolve) => setTimeout(resolve, 10))
      }
      await count(1)
      const other = connect('wss://push.example.com/ws', { authorize: '/api/token' })
      await other.emit('board:7', 'cardMoved', { id: 3, board: 7 })
      await other.emit('board:7', 'cardDeleted', { id: 3 })
      await count(3)
      console.log(seen.join())
      for (const each of [client, other]) each.close()`,
    output: 'reload,3,-3',
  },
  'events/boards': {
    ...EVENTS,
    after: `
      import type { channels } from './channels.ts'
      declare module 'respcast/react' {
        interface Register { channels: typeof channels }
      }`,
  },
  'events/live': {
    ...EVENTS,
    before: `${EVENTS_PAGE}
      const showCursor = (subject: string | undefined, { x }: { x: number }) => show(subject + ' at ' + x)
      await other.subscribe('board:7:live', { on: { wave: () => show('wave') } }).ready`,
    after: `
      await until(() => shown.length > 1)
      await client.subscribe('board:7:live', {}).ready
      await other.emit('board:7:live', 'cursor', { x: 1, y: 2 })
      await printShown(2)
      for (const each of [client, other]) each.close()`,
    output: 'wave,42 at 1',
  },
  'events/hook': {
    ...EVENTS,
    before: `import { db } from './db.ts'\nimport { respcast } from './server.ts'`,
  },
  'events/cursor': {
    ...EVENTS,
    before: `${EVENTS_PAGE}
      await other.subscribe('board:7:live', { on: { cursor: ({ x, y }) => show(x + ' ' + y) } }).ready
      const addEventListener = (_type: string, listener: (event: { clientX: number; clientY: number }) => void) =>
        listener({ clientX: 1, clientY: 2 })`,
    after: `
      await printShown()
      for (const each of [client, other]) each.close()`,
    output: '1 2',
  },
  'embedding/channels': { modules: asModule('channels'), output: null },
  'embedding/express': {
    after: authorizedPage('/api/token', 'news', POST_NEWS),
    output: "{ text: 'hello' }",
  },
  // Plain JavaScript cannot register the types of its channels, here and in the page.
  'embedding/fastify': {
    before: '// @ts-nocheck',
    after: `
      const server = { listening: true, once(_event, _listener) {}, address: () => app.server.address(), close: (done) => app.close(done) }
      ${authorizedPage('/api/token', 'news', POST_NEWS)}`,
    output: "{ text: 'hello' }",
  },
  'embedding/page': {
    before: `// @ts-nocheck${VIEW}\nconst console = { log: (text) => (shown.push(text), globalThis.console.log(text)) }`,
    after: `
      await client.subscribe('news').ready
      await client.publish('news', { text: 'hello' })
      await until(() => shown.length > 1)
      client.close()`,
    output: 'hello',
  },
  'embedding/vite': {
    after: `
      import { createServer } from 'node:http'
      import express from 'express'
      import { connect } from 'respcast/client'
      import { WebSocket } from 'ws'
      const middlewares = express()
      const server = createServer(middlewares)
      await configureServer({ httpServer: server, middlewares })
      server.listen(0, '127.0.0.1')
      ${LISTENING}
      const client = connect('http://' + host + '/respcast', { authorize: 'http://' + host + '/api/token', WebSocket })
      await client.subscribe('news').ready
      console.log(client.identity.user)
      client.close()
      await new Promise((resolve) => server.close(resolve))`,
    output: 'jwt:42',
  },
  'client-start': {
    before: `${VIEW}\n${DRAW}`,
    after: 'await printShown()\nclient.close()',
    output: '{"text":"hello"}',
  },
  'client-script': {
    before: PAGE,
    after: `
      await client.subscribe('news').ready
      await client.publish('news', 'hello')
      await client.call('PING')
      client.close()`,
    output: 'hello',
  },
  'client-loop': {
    before: APP,
    after: `showTicker().catch(() => {})${receiving('ticker', '7')}`,
    output: '7',
  },
  'client-stale': {
    before: APP,
    after: `
      await until(() => shown.length > 1)
      await client.publish('room:7', 7)
      await printShown(2)
      client.close()`,
    output: 'gap in room:7,7',
  },
  'client-caught-up': {
    before: `${APP}
      for (const count of [1, 2]) await client.publish('room:7', count)`,
    after: 'await printShown(0)\nclient.close()',
    output: '1,2',
  },
  'client-typed': {
    before: GUIDE,
    after: receiving('room:7', `{ text: 'hello', by: 'Ann' }`),
    output: 'hello',
  },
  'client-app-defaults': {
    before: `${GUIDE}\n${DRAW}`,
    after: `await client.subscribe('room:7', ({ data }) => draw(data)).ready${receiving('room:7', '[7]')}`,
    output: '[7]',
  },
  'client-provider-token': {
    before: `${VIEW}
      const auth0 = { isAuthenticated: async () => true, getTokenSilently: async (_options) => token }`,
    after: PRINT_USER,
    output: 'jwt:42',
  },
  'client-authorize': { before: PAGE, after: PRINT_USER, output: 'jwt:42' },
  'history-rules': {
    before: 'declare const db: { roomsOf(user: string): Promise<string[]> }',
    after: `
      import { attach } from 'respcast'
      import { createServer } from 'node:http'
      const respcast = await attach(createServer(), { channels, testing: true })
      for (const price of [1, 2]) await respcast.publish('ticker:ACME', price)
      console.log((await respcast.history('ticker:ACME')).messages.map(({ payload }) => payload).join())
      await respcast.close()`,
    output: '2',
  },
  'history-gap': {
    before: `${GUIDE}\n${DRAW}`,
    after: `
      await room.ready
      await until(() => room.position !== undefined)
      client.disconnect()
      const other = connect(url, { token })
      await other.connect()
      await other.publish('room:7', '"missed"')
      other.close()
      await client.connect()
      await printShown()
      client.close()`,
    output: '"missed"',
  },
  'history-pages': {
    before: `${APP}
      for (let count = 1; count <= 22; count++) await client.publish('room:7', count)`,
    after: `
      console.log(newest.length, older.map(({ data }) => data).join())
      client.close()`,
    output: '20 2,1',
  },
  'history-restore': {
    before: `${APP}
      const position = await client.position()
      const fetch = async (_path, _init) => Response.json({ position })
      for (const count of [1, 2]) await client.publish('room:9', count)
      let stored = null
      const sessionStorage = { getItem: (_key) => stored, setItem: (_key, value) => (stored = value) }`,
    after: `
      await printShown(3)
      console.log(JSON.parse(stored).position === (await client.position()))
      client.close()`,
    output: '[],[1],[1,2]\ntrue',
  },
  'history-ticker': {
    before: `${APP}
      for (const price of [1, 2]) await client.publish('ticker:ACME', price)`,
    after: 'await printShown()\nclient.close()',
    output: '2',
  },
  'presence-change': {
    before: `${GUIDE}\n${DRAW}`,
    after: `
      await until(() => room.count === 1)
      console.log(shown.at(-1))
      client.close()`,
    output: '1 online: 42',
  },
  'presence-state': {
    before: `${GUIDE}
      const client = connect(url, { authorize: '/api/token' })
      await client.connect()
      const field = new EventTarget()
      const document = { querySelector: (_selector) => field }
      const draw = (typing) => typing.forEach(({ subject }) => show(subject))`,
    after: `
      input.dispatchEvent(new Event('input'))
      await printShown()
      client.close()`,
    output: '42',
  },
  'presence-news': {
    before: `${APP}
      const console = { log: (text) => text.endsWith('joined') && show(text) }`,
    after: `
      await until(() => shown.length > 1)
      globalThis.console.log(shown[1])
      client.close()`,
    output: 'jwt:42 joined',
  },
  'publishing/channels': {
    modules: {
      ...asModule('channels'),
      'db.mjs': `export const db = { isMember: (user, _id) => user === '42' }`,
    },
    output: null,
  },
  'publishing/moderate': { output: null },
  'publishing/embedded': {
    before: `
      import { createServer } from 'node:http'
      import express from 'express'
      import { attach } from 'respcast'
      import { channels } from './channels.mjs'
      import { moderate } from './moderate.js'
      const app = express()
      const server = createServer(app)`,
    after: `
      app.post('/token', respcast.tokenRoute({ user: () => '42' }))
      server.listen(0, '127.0.0.1')
      ${authorizedPage('/token', 'room:7', `client.publish('room:7', { text: ' a turnip ' })`)}`,
    output: "{ text: 'a ***' }",
  },
  'publishing/hook': {
    ...HOOK_ENDPOINT,
    after: (HOOK_ENDPOINT.after ?? '')
      .replace("' '", `'{"text":"http://"}'`)
      .replace("' hello '", `'{"text":" hello "}'`),
    output: 'REJECTED Links are not allowed {"seq":1,"author":"jwt:42","text":"hello"}',
  },
  'react-room': {
    ...TYPED_COMPONENTS,
    after: `
      declare module 'respcast/react' {
        interface Register { channels: { 'chat:*': string; 'here:*': string } }
      }`,
  },
  'react-badge': TYPED_COMPONENTS,
  'react-client': {
    ...TYPED_COMPONENTS,
    before: `
      declare const root: import('react-dom/client').Root
      declare const client: import('respcast/client').RespcastClient`,
  },
  'svelte-stores': {
    before: APP,
    after: `
      state.subscribe((current) => console.log(current.status))()
      client.close()`,
    output: 'online',
  },
  'answer-channels': { output: null },
  'stream-express': {
    before: `${STREAMING_APP}
      const generateWords = () => ['Hello', 'world']`,
    after: streamFrom('/answers', '{}', 'console.log(chunk)'),
    output: 'Hello\nworld',
  },
  'ai-express': {
    before: `${STREAMING_APP}${MODEL}`,
    after: streamFrom(
      '/api/chat',
      `{ id: '7', messages: [{ role: 'user', parts: [{ type: 'text', text: 'Hi' }] }] }`,
      `if (chunk['delta']) console.log(chunk['delta'])`,
    ),
    output: 'Hello',
  },
  'testing-channels': {
    after: `
      const { respcast } = await createApp({ userIdOf: () => 'ann', testing: true })
      await respcast.publish('inbox:ann', 'hello')
      console.log((await respcast.history('inbox:ann')).messages[0].payload)
      await respcast.close()`,
    output: '"hello"',
  },
  'token/route': {
    modules: { '../users.ts': `export const userIdOf = (_request: Request) => '42'` },
    after: `console.log(await (await POST(new Request('http://app.example/token', { method: 'POST' }))).text())`,
    output: 'token',
  },
  'backend-rooms': {
    before: `${LIBRARY}
      const user = '42'
      const db = { roomsOf: async (id) => ['user:' + id + ':inbox'] }`,
    after: 'console.log(token)',
    output: 'token',
  },
  'backend-production': {
    modules: { 'session.mjs': `export const userIdOf = (_request) => '42'` },
    after: `
      console.log(await notify('42', 'hello'))
      await logOut('42')${PRINT_REVOCATIONS}`,
    output: '0\nsignOut 42',
  },
}
