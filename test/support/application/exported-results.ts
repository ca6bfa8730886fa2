// Results of the public API that an application exports with inferred types.

import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../programs/packaged.ts'

/** An application that imports one entry point: another import could make a type nameable. */
interface Application {
  readonly entry: string
  /** A member to add to `Register`. */
  readonly registers?: string
  readonly setup?: string
  /** Expressions, in which `api` is the entry point. Later rows can use a result by its key. */
  readonly rows: Readonly<Record<string, string>>
}

const CHANNELS = `
  import { defineChannels, payload } from 'respcast/backend'
  import * as v from 'valibot'
  export const channels = defineChannels({
    'inbox:{id}': { schema: v.object({ text: v.string(), at: v.date() }), history: true },
    'board:{id}': { events: { moved: payload<{ id: number; at: Date }>(), left: v.string() } },
    'chat:{id}': { events: { said: payload<string>() }, history: true },
    'doc:{id}': { bytes: true },
    'room:{id}': { presence: true },
    'job:{id}': { schema: payload<{ done: true } | { at: Date } | null>() },
  })
`

const WITH_CHANNELS = `import { channels } from './channels.js'\n`
const DECLARED = 'channels: typeof channels'
const TYPED = `client: import('respcast/client').RespcastClient<{ [name: string]: { at: string } | number }>`
const NAMES = ['inbox', 'board', 'chat', 'doc', 'room', 'job']
  .map((template) => `'${template}:1'`)
  .concat(`given as 'inbox:1' | 'board:1' | 'chat:1'`, 'given as `board:${number}`')

/** One row for each kind of declared channel. */
const perChannel = (key: string, expression: (name: string) => string) =>
  Object.fromEntries(NAMES.map((name, at) => [`${key}${at}`, expression(name)]))

const outboxRows = (key: string, options: string) => ({
  [key]: `api.createOutbox({ ${options}write: async (tx: { id: number }) => tx })`,
  [`${key}Methods`]: `${key}.in({ id: 1 })`,
  [`${key}Emitted`]: `${key}Methods.emit('chat:1', 'said', 'hello')`,
  ...Object.fromEntries(
    ['recheck', 'recheckChannel', 'signOut'].map((name) => [
      `${key}_${name}`,
      `${key}Methods.${name}`,
    ]),
  ),
})

/** The generic methods of a backend, whose results depend on their arguments. */
const backendRows = (key: string, expression: string) => ({
  [key]: expression,
  [`${key}Route`]: `${key}.tokenRoute({ user: () => '42', grants: () => ({}) })`,
  [`${key}Hook`]: `${key}.hook(() => undefined)`,
  [`${key}Snapshot`]: `${key}.snapshot('inbox:1', () => [1])`,
  [`${key}Publish`]: `${key}.publish('room:1', '')`,
})

const declaredBackendRows = (key: string, expression: string) => ({
  ...backendRows(key, expression),
  ...backendRows(`${key}Raw`, `${key}.raw`),
})

const errorRows = (...names: string[]) =>
  Object.fromEntries(names.map((name) => [`a${name}`, `instanceOf(api.${name})`]))

const CLIENT_ERRORS = errorRows(
  ...['Closed', 'Connection', 'Decode', 'Denied', 'Limit', 'Overflow', 'Reply', 'Respcast']
    .concat('Setup', 'SignedOut', 'TokenRoute')
    .map((name) => `${name}Error`),
)

const clientRows = (key: string, expression: string) => ({
  [key]: expression,
  ...perChannel(`${key}Subscription`, (name) => `${key}.subscribe(${name})`),
  ...perChannel(`${key}History`, (name) => `${key}.history(${name})`),
  [`${key}Followed`]: `${key}.subscribe('board:1', { latest: true })`,
  [`${key}List`]: `${key}.subscribe(['inbox:1', 'board:1'])`,
  [`${key}Pattern`]: `${key}.psubscribe('*')`,
  [`${key}Coded`]: `${key}.subscribe('doc:1', { codec: 'text' })`,
  [`${key}Room`]: `${key}.presence<{ name: string }>('room:1')`,
})

const HOOKS = {
  ...CLIENT_ERRORS,
  ...clientRows('client', 'api.useRespcast()'),
  ...perChannel('channel', (name) => `api.useChannel(${name})`),
  ...perChannel('publisher', (name) => `api.usePublish(${name})`),
  emit: 'publisher1.emit',
  followed: `api.useChannel('inbox:1', { latest: true })`,
  subscription: `api.useSubscription('inbox:1')`,
  list: `api.useSubscription(['inbox:1', 'board:1'])`,
  live: `api.useLive('inbox:1', async () => [1])`,
  reloads: `api.reloadQueries(given, ['orders'])`,
  room: `api.usePresence('room:1')`,
  connection: 'api.useConnection()',
}

const BINDINGS = {
  react: { ...HOOKS, user: 'api.useRespcastUser()', provider: 'api.RespcastProvider(given)' },
  vue: { ...HOOKS, plugin: 'api.respcast(given)', provider: 'new api.RespcastProvider()' },
  svelte: {
    ...CLIENT_ERRORS,
    store: 'api.respcast(given)',
    ...clientRows('client', 'valueOf(store)'),
    ...perChannel('channel', (name) => `api.channel(store, ${name})`),
    ...perChannel('publisher', (name) => `api.publisher(store, ${name})`),
    subscription: `api.subscription(store, 'inbox:1')`,
    live: `api.useLive(store, 'inbox:1', async () => [1])`,
    reloads: `api.reloadQueries(given, ['orders'])`,
    room: `api.presence(store, 'room:1')`,
    connection: 'api.connection(store)',
  },
}

const FASTIFY = `import { fastify } from 'fastify'\n`

export const APPLICATIONS: Readonly<Record<string, Application>> = {
  embedded: {
    entry: 'respcast',
    setup: FASTIFY,
    rows: {
      ...errorRows('BackendError', 'RespcastError'),
      plugin: 'api.respcast(given, {})',
      defaultPlugin: 'api.default(given, {})',
      attaching: 'api.attach(given)',
      ...backendRows('attached', 'awaited(attaching)'),
      ...backendRows('decorated', 'fastify().respcast'),
    },
  },
  'embedded-declared': {
    entry: 'respcast',
    registers: DECLARED,
    setup: FASTIFY,
    rows: {
      attaching: 'api.attach(given, { channels })',
      ...declaredBackendRows('attached', 'awaited(attaching)'),
      ...declaredBackendRows('own', 'api.embed({ channels })'),
      ...declaredBackendRows('decorated', 'fastify().respcast'),
    },
  },
  backend: {
    entry: 'respcast/backend',
    setup: WITH_CHANNELS,
    rows: {
      ...errorRows('BackendError'),
      schema: 'api.payload<{ id: number }>()',
      defined: 'api.defineChannels({ news: { schema }, doc: { bytes: true } })',
      ...backendRows('backend', 'api.createBackend()'),
      ...declaredBackendRows('declared', 'api.createBackend({ channels })'),
      shared: 'api.sharedLoad(async (id: number) => [id])',
      ...outboxRows('outbox', ''),
      ...outboxRows('declaredOutbox', 'channels, '),
    },
  },
  client: {
    entry: 'respcast/client',
    rows: {
      ...CLIENT_ERRORS,
      ...errorRows('RespProtocolError'),
      order: `api.comparePositions('1-1', '1-2')`,
      ...clientRows('bytes', `api.connect('/ws')`),
      ...clientRows('json', `api.connect('/ws', { authorize: '/token' })`),
    },
  },
  'client-declared': {
    entry: 'respcast/client',
    setup: WITH_CHANNELS,
    rows: clientRows('client', `api.connect<typeof channels>('/ws')`),
  },
  ...Object.fromEntries(
    Object.entries(BINDINGS).flatMap(([name, rows]) => [
      [name, { entry: `respcast/${name}`, rows }],
      [`${name}-declared`, { entry: `respcast/${name}`, registers: DECLARED, rows }],
      [`${name}-typed`, { entry: `respcast/${name}`, registers: TYPED, rows }],
    ]),
  ),
  stream: {
    entry: 'respcast/stream',
    rows: {
      ...errorRows('StreamError'),
      published: `awaited(api.publishStream(given, 'answer:1', [1]))`,
      chunks: 'api.readStream<string>(given, published)',
    },
  },
  ai: {
    entry: 'respcast/ai',
    rows: { ...errorRows('StreamError'), transport: 'new api.RespcastChatTransport(given)' },
  },
  'ai-react': {
    entry: 'respcast/ai/react',
    rows: { ...errorRows('StreamError'), chat: `api.useRespcastChat({ id: '1' })` },
  },
  answers: {
    entry: 'respcast/answers',
    rows: {
      glob: `api.answerChannels('42')`,
      routes: 'api.answerRoutes(given, given)',
      handler: 'routes.handler',
      post: 'routes.POST',
    },
  },
  testing: {
    entry: 'respcast/testing',
    setup: WITH_CHANNELS,
    rows: { server: 'new api.TestServer()', declared: 'new api.TestServer<typeof channels>()' },
  },
}

/** `membersOf` has the result of every method, so that only generic and overloaded ones need a row. */
const HELPERS = `
  declare const given: never
  declare function awaited<Value>(promise: Promise<Value>): Value
  declare function valueOf<Value>(store: { subscribe(run: (value: Value) => void): unknown }): Value
  declare function instanceOf<Value>(type: abstract new (...args: never) => Value): Value
  declare function membersOf<Value>(value: Value): {
    [Name in Exclude<keyof Value & string, '~standard'>]: Value[Name] extends (...args: never) => infer Result ? Result : Value[Name]
  }
`

function programOf({ entry, registers, setup = '', rows }: Application): string {
  const register = `${WITH_CHANNELS}declare module '${entry}' { interface Register { ${registers} } }`
  const exported = Object.entries(rows).flatMap(([key, expression]) => [
    `export const ${key} = ${expression}`,
    `export const ${key}Members = membersOf(${key})`,
    `export function ${key}Function() { return ${expression} }`,
    `export class ${key}Class { readonly field = ${expression}; method() { return ${expression} } }`,
  ])
  return [`import * as api from '${entry}'`, setup, registers ? register : '', HELPERS]
    .concat(exported)
    .join('\n')
}

const FORMATS = {
  'an ES module': { type: 'module', module: 'nodenext', moduleResolution: 'nodenext' },
  CommonJS: { type: 'commonjs', module: 'nodenext', moduleResolution: 'nodenext' },
  'a bundled module': { type: 'module', module: 'esnext', moduleResolution: 'bundler' },
}

/** Each application's name, with each module format. */
export const CASES = Object.keys(APPLICATIONS).flatMap((name) =>
  Object.keys(FORMATS).map((format) => [name, format] as const),
)

/**
 * Compiles one of {@link CASES} with `declaration: true`.
 *
 * @param project Has a copy of the package in `node_modules`. Through a link, the compiler could name any file by its path.
 * @throws Error With the compiler's messages.
 */
export async function emitDeclarations(project: string, tsc: string, name: string, format: string) {
  const application = APPLICATIONS[name]
  const { type, ...modules } = FORMATS[format]
  const compilerOptions = {
    ...modules,
    strict: true,
    declaration: true,
    emitDeclarationOnly: true,
    skipLibCheck: true,
    target: 'es2023',
    types: ['node'],
    outDir: 'out',
  }
  const files = {
    'package.json': JSON.stringify({ type }),
    'tsconfig.json': JSON.stringify({ compilerOptions, files: ['indirect.ts'] }),
    'channels.ts': CHANNELS,
    'usage.ts': programOf(application),
    // Most files of an application get Respcast from another of its files.
    'indirect.ts': `import * as usage from './usage.js'\nexport const results = { ...usage }`,
  }
  const folder = mkdtempSync(join(project, 'application-'))
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text)
  await run(folder, process.execPath, [tsc, '-p', '.'])
}
