import { expect, test } from 'vitest'
import { compile, createApplication } from '../../compatibility/support/application.ts'
import { folderWith } from '../../support/folder.ts'

const SETUP = `
  import { createServer } from 'node:http'
  import { attach } from 'respcast'
  import { createBackend, defineChannels, payload } from 'respcast/backend'
  import { connect, type AsJson, type NamedEvent } from 'respcast/client'
  import * as react from 'respcast/react'
  import * as svelte from 'respcast/svelte'
  import { TestServer } from 'respcast/testing'
  import * as vue from 'respcast/vue'
  import { computed } from 'vue'
  import * as v from 'valibot'

  interface Card { id: number; at: Date }
  const Count = v.pipe(v.string(), v.transform(Number))
  const channels = defineChannels({
    'board:{id}': {
      events: { moved: payload<Card>(), counted: Count, cleared: payload<void>(), message: v.string() },
      history: true,
      subscribe: (user, { id }) => user === id,
    },
    'user:{id}': { events: { moved: payload<Card>(), counted: v.number() }, history: false },
    'scene:{id}': { bytes: true, subscribe: (user, { id }) => user === id },
    'count:{id}': { schema: Count },
    'any:{id}': {},
  })
  declare module 'respcast/react' { interface Register { channels: typeof channels } }
  declare const card: Card, id: number, header: string | string[] | undefined, bytes: Uint8Array
  declare function show(card: AsJson<Card>): void
  const boards = [1, 2].map((each) => \`board:\${each}\` as const)
  const loose = \`board:\${id}\`
  const backend = createBackend({ channels })
  const attached = await attach(createServer(), { channels })
  const client = connect<typeof channels>('/respcast', { authorize: '/api/token' })
  const server = new TestServer<typeof channels>()
  declare function store<Value>(value: Value): svelte.ReadableStore<Value>
  declare function read<Value>(store: svelte.ReadableStore<Value>): Value
`

const BACKENDS = ['backend', 'attached', 'server']
const PUBLISHERS = ['react.usePublish(%)', 'vue.usePublish(%)', 'read(svelte.publisher(client, %))']
const EMITS = [
  ...[...BACKENDS, 'client'].map((each) => `${each}.emit(%, `),
  ...PUBLISHERS.map((each) => `${each}.emit(`),
]
const PUBLISHES = [
  ...['backend', 'client'].map((each) => `${each}.publish(%, `),
  ...PUBLISHERS.map((each) => `${each}.publish(`),
]
const SUBSCRIBES = [
  'client.subscribe(',
  'react.useSubscription(',
  'vue.useSubscription(',
  'svelte.subscription(client, ',
]
const to = (calls, name) => calls.map((call) => call.replace('%', name))

/** The starts of calls, and their ends. An end with a second item must fail with that text. */
const CASES = [
  [
    to(EMITS, '`board:${id}`'),
    [`'moved', card)`],
    [`'counted', '5')`],
    [`'cleared')`],
    [`'move', card)`, /'"move"' is not assignable to .*"moved"/],
    [`'moved', { ...card, id: '1' })`, /'string' is not assignable to type 'number'/],
    [`'counted', 5)`, /'number' is not assignable to parameter of type 'string'/],
    [`'moved')`, /Expected \d-\d arguments/],
  ],
  [BACKENDS.map((each) => `${each}.emit(boards, `), [`'cleared')`]],
  [to(EMITS, `'board:1:more'`), [`'moved', card)`, /not assignable/]],
  [to(EMITS, `'any:1'`), [`'anything', 1)`]],
  [
    [...to(EMITS, `'scene:1'`), ...to(EMITS, `'count:1'`)],
    [`'moved', card)`, /"moved"/],
  ],
  [to(EMITS, 'loose'), [`'moved', card)`, /as const/]],
  [
    BACKENDS.map((each) => `${each}.emit([...boards, 'user:1'], `),
    [`'moved', card, { except: header })`],
    [`'cleared', undefined)`, /'"cleared"' is not assignable/],
    [`'counted', 5)`, /not assignable/],
  ],
  [to(PUBLISHES, `'count:1'`), [`'5')`], ['5)', /not assignable/]],
  [to(PUBLISHES, `'scene:1'`), ['bytes)'], ['card)', /not assignable/]],
  [to(PUBLISHES, 'loose'), [`'5')`, /as const/]],
  [
    [`'board:1' as const`, 'boards'].flatMap((names) => [
      ...SUBSCRIBES.map((call) => `${call}${names}, `),
      `vue.useSubscription(() => ${names}, `,
      `vue.useSubscription(computed(() => ${names}), `,
      `svelte.subscription(client, store(${names}), `,
    ]),
    [
      '{ on: { moved: show, counted: (n, { subject }) => n.toFixed() + subject, message: (text) => text.trim() } })',
    ],
    ['{ on: { move: show } })', /'move' does not exist in type/],
    ['{ on: { moved: (data) => data.title } })', /'title' does not exist/],
    ['{ on: { counted: show } })', /'number' is not assignable/],
  ],
  [
    SUBSCRIBES,
    [`boards, { onStale: (channel) => channel.startsWith('board:') })`],
    ['[1].map((each) => `board:${each}`), { on: { moved: show } })', /as const/],
    [`[...boards, 'user:1'], { on: { moved: (data) => data.at.trim(), cleared: () => 1 } })`],
    [`'any:1', { on: { anything: (data: Card) => data.id } })`],
    [
      `'user:1', { on: { moved: (_, { subject }) => subject } })`,
      /'subject' does not exist on type 'MessageWithoutHistory/,
    ],
    [`'count:1', { on: { moved: show } })`, /moved|not assignable/],
    [`['bord:1'])`, /"bord:1"/],
    ['loose)', /as const/],
    ['[loose])', /as const/],
  ],
  [
    [
      'react.useChannel(',
      'react.usePresence(',
      'vue.useChannel(',
      'vue.usePresence(',
      'svelte.channel(client, ',
    ],
    ['loose)', /as const/],
  ],
  [
    [''],
    [`client.subscribe('scene:1', ({ data }) => data.byteLength)`],
    [
      `client.subscribe('board:1', { from: 'start', on: { gap: ({ spanMs }) => spanMs, moved: (data) => data.id } })`,
    ],
    [`client.subscribe(boards, { on: { moved: (data) => data.id } }).set(['board:3'])`],
    [
      `vue.useSubscription(() => boards, { on: { moved: (data) => data.id }, onStale: (name) => name.length })`,
    ],
    [`backend.publishBatch([{ channel: 'board:1', payload: { event: 'moved', data: card } }])`],
    [`client.subscribe(JSON.parse('')).dropped`],
    [`((options: react.SubscriptionOptions<number>): react.SubscriptionOptions<1> => options)`],
    [`((options: react.SubscriptionOptions) => react.useSubscription('count:1', options))`],
    [`createBackend().emit([loose], 'any', 1)`],
    [`connect('/ws').subscribe(loose, { on: { any: show, gap: ({ spanMs }) => spanMs } })`],
    [`connect('/ws').emit(loose, 'any', 1, { latest: true })`],
    [`connect<{ 'a:*': NamedEvent<'moved', Card> }>('/ws').emit('a:1', 'moved', 1)`, /'Card'/],
  ],
].flatMap(([starts, ...ends]) =>
  starts.flatMap((start) => ends.map(([end, error]) => [start + end, error])),
)

test('a wrong event, payload or name fails to compile with an error that names it', async () => {
  const folder = folderWith({ 'usage.ts': SETUP + CASES.map(([line]) => `${line};`).join('\n') })
  createApplication(folder)
  const output = await compile(folder, ['usage.ts']).catch(({ message }) => message)
  const errors = new Map()
  for (const [, line, text] of output.matchAll(/usage\.ts\((\d+),\d+\): (.*(?:\n .*)*)/g)) {
    const at = line - SETUP.split('\n').length
    errors.set(at, (errors.get(at) ?? '') + text)
  }
  expect([...errors].filter(([at]) => at < 0)).toEqual([])
  const wrong = CASES.flatMap(([line, error], at) =>
    (error ? error.test(errors.get(at) ?? '') : !errors.has(at)) ? [] : `${line} ${errors.get(at)}`,
  )
  expect(wrong).toEqual([])
})
