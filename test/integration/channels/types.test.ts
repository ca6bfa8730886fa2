import { join } from 'node:path'
import { expect, test } from 'vitest'
import { compile, createApplication, runCompiler } from '../../compatibility/support/application.ts'
import { folderWith } from '../../support/folder.ts'
import { namedBlocks } from '../../support/manual/named-blocks.ts'
import { ROOT } from '../../support/process.ts'
import { variants } from '../../support/variants.ts'

/** A line that ends in `// no` must not compile. */
const marked = (program: string) => program.replaceAll(/^.*\/\/ no$/gm, '// @ts-expect-error\n$&')

const CHANNELS = `
  import { defineChannels, payload, type CheckContext } from 'respcast/backend'
  import * as v from 'valibot'

  export const channels = defineChannels({
    'inbox:{id}': { schema: v.object({ text: v.string(), at: v.optional(v.date()) }), subscribe: (user, { id }) => user === id },
    'org:{org}:orders': { schema: payload<{ id: number }>(), history: { count: 5 }, subscribe: async (user, { org }) => org.startsWith(user) },
    'org:{org}': { schema: v.pipe(v.string(), v.transform(Number)) },
    'order:{id}': { presence: true, subscribe: (user, { id }) => id.length > user.length },
  })
  export const untyped = defineChannels({ 'a:{x}': { subscribe: (user, { x }) => user === x } })
  defineChannels({ 'a:{x}': { subscribe: (user, { y }) => user === y } }) // no
  defineChannels({ a: { subscribe: () => 'yes' } }) // no
  defineChannels({ a: { schema: 5 } }) // no
  defineChannels({
    scores: { guests: true, subscribe: () => true },
    'doc:{id}': { guests: true, subscribe: (user, { id }, { request, signal }) => !signal.aborted && (user ?? request.headers.get('key')) === id },
    own: { guests: false, subscribe: (user) => user.length > 0 },
  })
  defineChannels({
    'a:{x}': { schema: payload<number>(), guests: true, subscribe: (user, { x }, { request }: CheckContext<{ ip: string }>) => request.ip === x },
    b: { subscribe: (user) => user.length > 0 },
  })
  defineChannels({ a: { guests: true, subscribe: (user) => user.length > 0 } }) // no
  defineChannels({ a: { guests: true, subscribe: (user: string) => true } }) // no
`

const SERVER = `
  import { createServer, type IncomingMessage } from 'node:http'
  import { answerRoutes } from 'respcast/answers'
  import express from 'express'
  import fastify, { type FastifyRequest } from 'fastify'
  import plugin, { attach, embed, type EmbeddedRespcast } from 'respcast'
  import { createBackend } from 'respcast/backend'
  import { publishStream } from 'respcast/stream'
  import { channels, untyped } from './channels.js'

  declare module 'respcast' { interface Register { channels: typeof channels } }
  declare const org: string, id: number, maybe: number | undefined
  const app = fastify()
  await app.register(plugin, { channels })
  const backend = createBackend({ channels })
  const attached = await attach(createServer(), { channels })
  const embedded: EmbeddedRespcast<typeof channels> = embed({ channels })
  embedded.tokenRoute({ user: (_request: Request, event: { id: string }) => event.id })
  backend.tokenRoute({ user: (_request: Request, event: { id: string }) => event.id }) // no
  ${['attached', 'embedded', 'backend', 'app.respcast']
    .map(
      (respcast) => `
    await ${respcast}.publish(\`org:\${org}:orders\`, { id })
    await ${respcast}.publish(\`inbox:\${id}\`, { text: '', at: new Date() }, { id: 'a' })
    await ${respcast}.publish('org:1', '5')
    await ${respcast}.publish('order:1', [null])
    await ${respcast}.publishBatch([org].map((each) => ({ channel: \`inbox:\${each}\`, payload: { text: '' } })))
    await ${respcast}.recheck('42')
    await ${respcast}.recheckChannel('org:1')
    await publishStream(${respcast}, 'answer:1', [1])
    await ${respcast}.publish('inbx:1', { text: '' }) // no
    await ${respcast}.publish('org:1:order', '5') // no
    await ${respcast}.publish('inbox:', { text: '' }) // no
    await ${respcast}.publish(\`inbox:\${maybe}\`, { text: '' }) // no
    await ${respcast}.publish(org, { text: '' }) // no
    await ${respcast}.publish('inbox:1', { text: 1 }) // no
    await ${respcast}.publish('org:1:orders', '5') // no
    await ${respcast}.publish('org:1', 5) // no
    await ${respcast}.publishBatch([{ channel: 'inbox:1', payload: { id } }]) // no
  `,
    )
    .join('')}
  await createBackend({ channels: untyped }).publish('a:1', 1)
  await attached.close()
  await createBackend(JSON.parse('')).publish(org, '')
  await (await attach(createServer(), JSON.parse(''))).publish(org, '')
  express().post('/', attached.tokenRoute({ user: (request: express.Request) => request.get('user') }))
  createServer(attached.tokenRoute({ user: (request: IncomingMessage) => request.headers.from }))
  app.post('/', app.respcast.tokenRoute({ user: (request: FastifyRequest) => request.ip }))
  const fixed = { user: () => '42', grants: () => ({}) }
  const { handler } = answerRoutes(backend, { ...fixed, answer: () => new ReadableStream(), load: () => [], save() {} })
  ${['backend.raw.tokenRoute<IncomingMessage>(fixed)', 'backend.hook()', 'handler']
    .map(
      (each) =>
        `express().post('/', ${each}); createServer(${each}); app.post('/', ${each}.fastify)`,
    )
    .join('\n')}
  export const GET: (request: Request) => Promise<Response> = handler
  export const POST: (request: Request) => Promise<Response> = backend.tokenRoute({ user: () => 42 })
`

const PAGE = `
  import { connect } from 'respcast/client'
  import * as react from 'respcast/react'
  import * as svelte from 'respcast/svelte'
  import * as vue from 'respcast/vue'
  import { computed, unref } from 'vue'
  import type { channels } from './channels.js'

  declare module 'respcast/MODULE' { interface Register { channels: typeof channels } }
  declare const org: string, user: svelte.ReadableStore<string>, refetch: (options?: { force: boolean }) => Promise<void>
  const client = connect<typeof channels>('/respcast', { authorize: '/api/token' })
  client.subscribe(\`org:\${org}:orders\`, ({ data }) => data.id.toFixed(), { onStale: refetch })
  connect('/ws', JSON.parse('')).subscribe(org, ({ data }) => data.byteLength)
  client.subscribe('inbx:1') // no
  client.subscribe('inbox:1', ({ data }) => data.id) // no
  client.publish('inbox:1', { text: 1 }) // no
  const store = svelte.respcast({ url: '/respcast', authorize: '/api/token', user })
  ${['react.useSubscription(', 'vue.useSubscription(() => ', 'svelte.subscription(store, ']
    .map(
      (use) => `
    ${use}\`org:\${org}:orders\`, { onMessage: ({ data }) => data.id.toFixed(), onStale: refetch })
    ${use}org ? \`inbox:\${org}\` : null, { onMessage: ({ data }) => data.at?.startsWith('2') })
    ${use}'org:1', { onMessage: ({ data }) => data.toFixed() })
    ${use}'inbox:1', { onMessage: ({ data }) => data.id }) // no
  `,
    )
    .join('')}
  ${[
    ...['useSubscription', 'usePresence', 'usePublish', 'useChannel'].flatMap((name) => [
      `react.${name}(`,
      `vue.${name}(`,
    ]),
    ...['subscription', 'presence', 'publisher', 'channel'].map((name) => `svelte.${name}(store, `),
  ]
    .map(
      (use) => `
    ${use}\`order:\${org}\`)
    ${use}'ordr:1') // no
    ${use}org) // no
    ${use}'org:1:order') // no
  `,
    )
    .join('')}
  react.usePresence<{ name: string }>('order:1', { join: true }).members?.get('')?.info?.name
  react.usePresence<{ name: string }>('ordr:1') // no
  react.useChannel('org:1:orders').value?.data.id.toFixed()
  vue.useChannel('org:1:orders').value.value?.data.id.toFixed()
  svelte.channel(store, 'org:1:orders').subscribe(({ value }) => value?.data.id.toFixed())
  svelte.channel(store, 'org:1:orders').subscribe(({ value }) => value?.data.text) // no
  svelte.channel(store, 'org:1', { initial: 0, reduce: (sum, { data }) => sum + data })
  svelte.publisher(store, 'inbox:1').subscribe(({ publish }) => publish({ id: 1 })) // no
  vue.usePublish('inbox:1').publish({ id: 1 }) // no
  react.usePublish('inbox:1').publish({ id: 1 }) // no
  const { status, error } = vue.useSubscription('inbox:1')

  type Dated = { text: string; at?: Date | undefined }
  declare const dated: svelte.Snapshot<Dated[]>, orders: svelte.Snapshot<{ id: number }[]>
  // As in svelte/store. Inference treats it differently from the binding's own type.
  interface Readable<Value> { subscribe(this: void, run: (value: Value) => void, invalidate?: () => void): () => void }
  declare function toStore<Value>(get: () => Value): Readable<Value>
  declare function stateOf<State>(store: svelte.ReadableStore<State>): State
  ${[
    (options) => `react.useChannel('inbox:1', ${options})`,
    (options) => `vue.useChannel('inbox:1', ${options}).value`,
    (options) => `stateOf(svelte.channel(store, 'inbox:1', ${options}))`,
  ]
    .map((use) => {
      const dateAfter = (more) =>
        `${use(`{ ...dated, itemKey: ({ text }) => text, ${more} }`)}.value[0]?.at?.getTime()`
      return `
    ${dateAfter('')}
    ${dateAfter('reduce: (rows, { data }) => [...rows, data]')} // no
    ${dateAfter('reduce: (rows, { data }) => [...rows, { ...data, at: new Date() }]')}
  `
    })
    .join('')}
  export const generic = <Data, Value>(options: svelte.ReadableStore<svelte.ChannelOptions<Data, Value>>) =>
    svelte.channel<Data, Value>(store, new Uint8Array(), options)
  const shared: svelte.ClientStore = store
  stateOf(svelte.channel(shared, toStore(() => \`inbox:\${org}\` as const), { snapshot: toStore(() => dated), itemKey: ({ text }) => text, reduce: (rows, { data }) => [...rows, { text: data.text, at: new Date() }] })).value[0]?.at?.getTime()
  stateOf(svelte.channel(shared, 'inbox:1', { snapshot: dated, ...dated, itemKey: ({ text }) => text })).value[0]?.at?.getTime()
  stateOf(svelte.channel(shared, 'inbox:1', { snapshot: toStore(() => dated), reduce: (rows, { data }) => [...rows, data] })).value[0]?.at?.getTime() // no
  ${[
    (use) => `stateOf(svelte.${use[0]}(store, toStore(() => NAME)))`,
    (use) => `stateOf(svelte.${use[0]}(store, toStore(() => org ? NAME : null)))`,
    (use) => `stateOf(svelte.${use[0]}(store, NAME))`,
    (use) => `unref(vue.${use[1]}(computed(() => NAME)))`,
    (use) => `unref(vue.${use[1]}(() => NAME))`,
  ]
    .map((stateWith) => {
      const [channel, publisher] = [
        ['channel', 'useChannel'],
        ['publisher', 'usePublish'],
      ].map((use) => stateWith(use).replace('NAME', '`org:${org}:orders` as const'))
      return `
    ${channel}.value?.data.id.toFixed()
    ${publisher}.publish({ id: 1 })
    ${publisher}.publish({ text: '' }) // no
    ${channel.replace('orders', 'order')} // no
  `
    })
    .join('')}
  shared.subscribe((own) => own.publish('inbox:1', { text: 1 })) // no
  svelte.channel(shared, 'org:1:orders', toStore(() => ({ ...orders, itemKey: ({ id }) => id }))).subscribe(({ value }) => value[0]?.id)
  svelte.channel(shared, 'org:1:orders', toStore(() => ({ ...orders, itemKey: ({ key }) => key }))) // no
  svelte.channel(shared, 'inbox:1', toStore(() => ({ ...dated, itemKey: ({ text }: Dated) => text })))
  stateOf(svelte.channel(shared, 'inbox:1', toStore(() => ({ ...dated, reduce: (rows: Dated[], { data }) => [...rows, data] })))).value[0]?.at?.getTime() // no
  export const text: string | undefined = status.value === 'denied' ? error.value : ''
`

test.each([
  ['the server', SERVER],
  ...['react', 'vue', 'svelte'].map((name) => [
    `a page that registers in ${name}`,
    PAGE.replace('MODULE', name),
  ]),
])('a wrong name, parameter or payload does not compile in %s', async (_name, program) => {
  const folder = folderWith({ 'channels.ts': marked(CHANNELS), 'usage.ts': marked(program) })
  createApplication(folder, ['@types/express'])
  await expect(compile(folder, ['usage.ts'])).resolves.toBeUndefined()
})

test("attach takes Vite's and Hono's servers, and no application", async () => {
  const program = `
    import type { Server } from 'node:http'
    import type { Http2SecureServer, Http2Server } from 'node:http2'
    import { createServer } from 'node:net'
    import express from 'express'
    import { attach, type AttachedRespcast, type AttachedWithChannels } from 'respcast'
    import type { ViteDevServer } from 'vite'
    import { channels } from './channels.js'

    // The result of serve() in @hono/node-server.
    declare const hono: Server | Http2Server | Http2SecureServer
    declare const vite: ViteDevServer
    for (const server of [hono, vite.httpServer ?? process.exit()]) {
      const plain: AttachedRespcast = await attach(server)
      const declared = await attach(server, { channels })
      declared satisfies AttachedWithChannels<typeof channels>
      vite.middlewares.use(declared.tokenRoute({ user: () => '42' }))
    }
    export const spy: typeof attach = (server: import('node:http').Server, options?: any) => attach(server, options) as any
    export const end = (server: Parameters<typeof attach>[0]) => server.closeAllConnections()
    await attach(vite.httpServer) // no
    await attach(() => {}) // no
    await attach(express(), { channels }) // no
    await attach(createServer()) // no
  `
  const folder = folderWith({ 'channels.ts': marked(CHANNELS), 'usage.ts': marked(program) })
  createApplication(folder, ['@types/express', 'vite'])
  await expect(compile(folder, ['usage.ts'])).resolves.toBeUndefined()
})

test.each(variants(['board', 'orders']))('the %s example compiles', async (name) => {
  await expect(runCompiler(join(ROOT, 'web/examples', name), ['-p', '.'])).resolves.toBeUndefined()
})

/** The reader's own files, for each guide. */
const SURROUNDINGS = {
  'docs/start/node.md': {
    'db.ts': `export declare const db: Record<'isMember' | 'mayRead' | 'ownsJob' | 'setMember', (...args: unknown[]) => Promise<boolean>>`,
    'session.ts': `export declare function userIdOf(request: import('express').Request): string | undefined`,
    'globals.ts': `declare global {
      const org: string, id: string, userId: string, order: { id: number }, db: typeof import('./db.ts').db
      const toast: (text: string) => void
      const { useChannel, usePresence, usePublish }: typeof import('respcast/react')
    }`,
  },
  'docs/guides/events.md': {
    'db.ts': `export interface Card { id: number; board: number }
      export declare const db: Record<'isMember' | 'isMuted' | 'saveEvent', (...args: string[]) => Promise<boolean>> & { moveCard(id: string, to: unknown): Promise<Card> }`,
    'server.ts': `import { channels } from './channels.ts'
      export declare const app: import('express').Express
      export const respcast = await (await import('respcast')).attach(app.listen(), { channels })
      declare module 'respcast/react' { interface Register { channels: typeof channels } }`,
    'view.ts': `export declare const moveCard: (card: import('./db.ts').Card) => void, removeCard: (id: number) => void,
      reload: (channel: string) => void, showCursor: (user: string | undefined, at: { x: number }) => void`,
  },
}

test.each(Object.keys(SURROUNDINGS))('the files of %s compile', async (page) => {
  const files = { ...SURROUNDINGS[page] }
  for (const { file, text } of namedBlocks(page).filter(({ language }) =>
    language.startsWith('ts'),
  ))
    // A later block continues its file, and may replace a declaration.
    files[file] = file in files ? `${files[file]}{\n${text}}\n` : text
  const folder = folderWith(files)
  createApplication(folder, ['@types/express', '@tanstack', 'zod'])
  const options =
    '--noEmit --strict --skipLibCheck --allowImportingTsExtensions --module nodenext --moduleDetection force --jsx react-jsx --types node'
  await expect(
    runCompiler(folder, [...options.split(' '), ...Object.keys(files)]),
  ).resolves.toBeUndefined()
})
