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
const GUIDE = `${PAGE}
  import { connect } from 'respcast/client'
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
        save: async (payload: unknown, _position: string) => process.stdout.write(String(payload), () => process.exit()),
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
}
