import { spawnSync } from 'node:child_process'
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { ROOT } from '../support/process.ts'
import { TSC } from '../support/programs/tsc.ts'

const TYPES = join(ROOT, 'dist/client/types/web')

const IMPORTS = `
  import { connect } from 'client'
  import type { Binary, Bytes, Codec, ConnectOptions, LoginOptions, Message, TokenOptions } from 'client'
  import { useChannel } from 'hooks'
  type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
  declare function typeOf<A>(value: A): { is<B>(same: Same<A, B> & true): void }
  interface Chat { text: string }
`

const programs: Record<string, string> = {}
let errors: string[]

/** Tests a program against the built declarations. All share one run of the compiler. */
function testCompiles(name: string, program: string): void {
  const file = `program-${Object.keys(programs).length}.ts`
  programs[file] = IMPORTS + program
  test(name, () => {
    expect(
      errors.filter((error) => error.startsWith(file) || !error.startsWith('program-')),
    ).toEqual([])
  })
}

const folder = folderWith({}, afterAll)

beforeAll(() => {
  const compilerOptions = {
    strict: true,
    exactOptionalPropertyTypes: true,
    noEmit: true,
    skipLibCheck: true,
    moduleResolution: 'bundler',
    types: [],
    paths: {
      client: [join(TYPES, 'client/index.d.ts')],
      hooks: [join(TYPES, 'bindings/react/index.d.ts')],
      composables: [join(TYPES, 'bindings/vue/index.d.ts')],
      stores: [join(TYPES, 'bindings/svelte/index.d.ts')],
    },
  }
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction')
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
  for (const [file, text] of Object.entries(programs)) writeFileSync(join(folder, file), text)
  const tsc = spawnSync(process.execPath, [TSC, '-p', '.'], { cwd: folder, encoding: 'utf8' })
  if (tsc.error) throw tsc.error
  errors = (tsc.stdout + tsc.stderr).split(/^(?=\S)/m).filter(Boolean)
})

testCompiles(
  'appDefaults gives a token the types of authorize',
  `
    const [token, json, bytes] = ['a.b.c', connect('/', { authorize: '/t' }), connect('/')]
    const text = connect('/', { codec: 'text' })
    const options = { token, appDefaults: true }
    typeOf(connect('/', { token: () => token, appDefaults: true })).is<typeof json>(true)
    typeOf(connect('/', options)).is<typeof json>(true)
    typeOf(connect('/', { ...options, codec: 'text' })).is<typeof text>(true)
    typeOf(connect('/', { ...options, codec: 'bytes' })).is<typeof bytes>(true)
    typeOf(connect('/', { token, appDefaults: false })).is<typeof bytes>(true)
    typeOf(connect('/', { token } as ConnectOptions & { codec?: 'bytes' })).is<typeof bytes>(true)
  `,
)

testCompiles(
  'useChannel takes the type of the data as a type argument',
  `
    typeOf(useChannel<Chat>('a').value).is<Message<Chat> | undefined>(true)
    typeOf(useChannel<Chat>('a', { codec: 'json' }).value).is<Message<Chat> | undefined>(true)
    typeOf(useChannel<string>('a', { codec: 'text' }).value).is<Message<string> | undefined>(true)
    typeOf(useChannel<'on' | 'off'>('a').value).is<Message<'on' | 'off'> | undefined>(true)
    useChannel<any>('a', { codec: 'json' }).value?.data.anything
    useChannel<Chat, string[]>('a', { initial: [], reduce: (all, { data }) => [...all, data.text] })
    useChannel<string, string[]>('a', { initial: [], reduce: (all, { data }) => [...all, data] })
    useChannel('a', { codec: 'json', initial: 0, reduce: (n, m: Message<Chat>) => n + m.data.text.length })
    function useLast<Data>(name: Bytes): Data | undefined {
      return useChannel<Data>(name).value?.data
    }`,
)

testCompiles(
  'useChannel infers the type of the data, or takes a codec or a name as a type argument',
  `
    declare const name: string
    typeOf(useChannel(name).value).is<Message<unknown> | undefined>(true)
    typeOf(useChannel(name, { codec: 'text' }).value).is<Message<string> | undefined>(true)
    typeOf(useChannel<'text'>(name, { codec: 'text' }).value).is<Message<string> | undefined>(true)
    typeOf(useChannel<'news'>('news').value).is<Message<unknown> | undefined>(true)
    const lines = useChannel(name, { codec: 'text', initial: [''], reduce: (all, { data }) => [...all, data] })
    typeOf(lines.value).is<string[]>(true)`,
)

testCompiles(
  'options of the exported types can be passed on',
  `
    declare const options: import('client').SubscribeOptions
    const client = connect('/ws')
    client.subscribe('a', ({ data }) => typeOf(data).is<Uint8Array>(true), options)
    client.psubscribe('a*', { ...options, codec: 'text' })
    function useValue<Data, Value>(given: import('hooks').ChannelOptions<Data, Value>): Value {
      useChannel('a', { ...given, enabled: false })
      return useChannel<Data, Value>('a', given).value
    }`,
)

testCompiles(
  'an interface can extend ConnectOptions',
  `
    interface Options extends ConnectOptions { room: string }
    declare const options: Options
    declare const either: TokenOptions | LoginOptions
    connect('/ws', options)
    connect('/ws', either)
    const login: ConnectOptions = { login: { user: 'ops', password: 'secret' }, token: undefined }`,
)

testCompiles(
  'Bytes has a length, holds any buffer or view, and names a channel',
  `
    const size = (bytes: Bytes): number => bytes.length
    const sizeOf = (codec: Codec<Chat>): number => codec.encode({ text: '' }).length
    declare const binary: Binary
    const all: Bytes[] = ['a', new Uint8Array(1), new ArrayBuffer(1), new Float32Array(1), binary]
    declare const name: Bytes
    const client = connect('/ws')
    client.subscribe(name, ({ data }) => void data.length)
    client.psubscribe(name, ({ data }) => void data.length)
    client.ssubscribe(name, ({ data }) => void data.length)
    void client.publish(name, name)
    void client.spublish(name, name)`,
)

const BINDINGS = `
  import { computed, ref } from 'vue'
  import * as vue from 'composables'
  import { usePresence } from 'hooks'
  import * as svelte from 'stores'
  declare function storeOf<Value>(value: Value): svelte.ReadableStore<Value>
  declare function get<Value>(store: svelte.ReadableStore<Value>): Value
  const client = connect('/ws')
`

/** Repeats statements for each binding. `STATE(options)`, which must end its statement, is the state of a channel with these options. */
function inBindings(statements: string): string {
  const calls = [
    "useChannel('a', $1)",
    "vue.useChannel('a', $1).value",
    "get(svelte.channel(client, 'a', $1))",
  ]
  return calls.map((call) => `{${statements.replaceAll(/STATE\((.*)\)$/gm, call)}}`).join('\n')
}

// Each schema turns a string into a number, so that its input and output types differ.
for (const [library, schema] of [
  [
    'Zod',
    `import { z } from 'zod'
     const schema = z.object({ size: z.string().transform(Number) })`,
  ],
  [
    'Valibot',
    `import * as v from 'valibot'
     const schema = v.object({ size: v.pipe(v.string(), v.transform(Number)) })`,
  ],
  [
    'ArkType',
    `import { type } from 'arktype'
     const schema = type({ size: 'string.numeric.parse' })`,
  ],
]) {
  testCompiles(
    `a schema of ${library} gives the data its output type`,
    `${BINDINGS}${schema}
    type Data = { size: number }
    const typed = connect<{ a: Chat }>('/ws', { codec: 'json' })
    typed.subscribe('a', ({ data }) => typeOf(data).is<Data>(true), { schema })
    client.subscribe('a', ({ data }) => typeOf(data).is<Data>(true), { schema })
    client.subscribe('a', ({ data }) => typeOf(data).is<Data>(true), { schema, codec: 'text' })
    client.subscribe('a', ({ data }) => typeOf(data).is<Data>(true), { schema, from: 'start' })
    client.psubscribe('a*', ({ data }) => typeOf(data).is<Data>(true), { schema })
    client.ssubscribe('a', ({ data }) => typeOf(data).is<Data>(true), { schema })
    for await (const { data } of client.subscribe('a', { schema })) typeOf(data).is<Data>(true)
    for await (const { data } of client.subscribe('a', { schema, latest: true })) typeOf(data).is<Data>(true)
    for await (const { data } of client.psubscribe('a*', { schema })) typeOf(data).is<Data>(true)
    for (const { data } of await client.history('a', { schema, count: 1 })) typeOf(data).is<Data>(true)
    // @ts-expect-error The handler takes other data.
    client.subscribe('a', (message: Message<Chat>) => {}, { schema })
    // @ts-expect-error The schema, not the codec, determines the data.
    client.subscribe('a', (message: Message<string>) => {}, { schema, codec: 'text', from: 'start' })
    // @ts-expect-error The data are not bytes.
    client.psubscribe('a*', (message: Message) => {}, { schema })
    // @ts-expect-error The schema, not the channel map, determines the data.
    typed.subscribe('a', (message: Message<Chat>) => {}, { schema })
    ${inBindings(`
      const last = STATE({ schema })
      typeOf(last.value?.data).is<Data | undefined>(true)
      const coded = STATE({ schema, codec: 'text', from: 'start' })
      typeOf(coded.value?.data).is<Data | undefined>(true)
      const sum = STATE({ schema, initial: 0, reduce: (sum, { data }) => (typeOf(data).is<Data>(true), sum + data.size) })
      typeOf(sum.value).is<number>(true)
      const all = STATE({ schema, from: 'start', initial: [] as Data[], reduce: (all, { data }) => (typeOf(data).is<Data>(true), [...all, data]) })
      typeOf(all.value).is<Data[]>(true)
      // @ts-expect-error The reducer takes other data.
      STATE({ schema, initial: 0, reduce: (sum: number, message: Message<Chat>) => sum })
      // @ts-expect-error The same with a codec and a start.
      STATE({ schema, codec: 'json', from: 'start', initial: 0, reduce: (sum: number, message: Message<Chat>) => sum })
    `)}
    typeOf(get(svelte.channel(client, storeOf('a'), storeOf({ schema }))).value?.data).is<Data | undefined>(true)`,
  )
}

for (const [start, type] of [
  ["from: 'start'", 'string'],
  ['from: stored', 'string'],
  ['from: { last: 5 }', 'string'],
  ['latest: true', 'string'],
  ['', 'string | undefined'],
  ['from: perhapsStored', 'string | undefined'],
  ['latest: flag', 'string | undefined'],
]) {
  const check = `typeOf(message.position).is<${type}>(true)`
  const uses = ['', "codec: 'text',", 'schema,'].map((reading) => {
    const options = `${reading} ${start}`
    return `
      client.subscribe('a', (message) => ${check}, { ${options} })
      for await (const message of client.subscribe('a', { ${options} })) ${check}
      client.subscribe('a', { ${options} }).addEventListener('message', ({ detail: message }) => ${check})
      client.subscribe('a', { ${options} }).addEventListener('gap', ({ detail }) => detail.spanMs)
      ${inBindings(`
        const count = STATE({ initial: 0, reduce: (count, message) => (${check}, count + 1), ${options} })
        typeOf(count.value).is<number>(true)
        const { value: message } = STATE({ ${options} })
        if (message) ${check}
      `)}`
  })
  testCompiles(
    `with { ${start} }, the position of a message is ${type}`,
    `${BINDINGS}
    declare const schema: import('client').Schema<Chat>
    declare const stored: string, perhapsStored: string | undefined, flag: boolean
    ${uses.join('')}`,
  )
}

testCompiles(
  'the bindings type loading, position, and options that are refs, getters or stores',
  `${BINDINGS}
    ${inBindings(`
      const { loading, position } = STATE({})
      typeOf(loading).is<boolean>(true)
      typeOf(position).is<string | undefined>(true)
    `)}
    typeOf(usePresence('a').loading).is<boolean>(true)
    typeOf(vue.usePresence('a').value.loading).is<boolean>(true)
    typeOf(get(svelte.presence(client, storeOf('a'), storeOf({ countOnly: true }))).loading).is<boolean>(true)

    typeOf(vue.useChannel('a', { from: ref('start') }).value.value!.position).is<string>(true)
    typeOf(vue.useChannel('a', { from: () => 'start' }).value.value!.position).is<string>(true)
    typeOf(vue.useChannel('a', { from: ref<string>() }).value.value!.position).is<string | undefined>(true)
    typeOf(vue.useChannel('a', { latest: ref(true) }).value.value!.position).is<string | undefined>(true)
    typeOf(vue.useChannel('a', { initial: ref(0), reduce: (n) => n + 1 }).value.value).is<number>(true)
    typeOf(vue.useChannel('a', { from: 'start', initial: computed(() => ['']), reduce: (all, { position }) => [...all, position] }).value.value).is<string[]>(true)
    typeOf(get(svelte.channel(client, 'a', storeOf({ from: 'start' }))).value!.position).is<string>(true)
    typeOf(get(svelte.channel(client, 'a', storeOf({ initial: 0, reduce: (n: number) => n + 1 }))).value).is<number>(true)`,
)
