import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT } from '../support/process.ts'
import { TSC } from '../support/tsc.ts'

const TYPES = join(ROOT, 'dist/client/types/web')

const IMPORTS = `
  import { connect } from 'client'
  import type { Binary, Bytes, Codec, ConnectOptions, LoginOptions, Message, TokenOptions } from 'client'
  import { useChannel } from 'hooks'
  type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
  declare function typeOf<A>(value: A): { is<B>(same: Same<A, B> & true): void }
  interface Chat { text: string }
`

/** Compiles a program against the built declarations. @returns The compiler's errors. */
function errorsOf(program: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'respcast-types-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const compilerOptions = {
    strict: true,
    exactOptionalPropertyTypes: true,
    noEmit: true,
    skipLibCheck: true,
    moduleResolution: 'bundler',
    types: [],
    paths: { client: [join(TYPES, 'client/index.d.ts')], hooks: [join(TYPES, 'react/index.d.ts')] },
  }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
  writeFileSync(join(folder, 'program.ts'), IMPORTS + program)
  const tsc = spawnSync(process.execPath, [TSC, '-p', folder], { encoding: 'utf8' })
  if (tsc.error) throw tsc.error
  return tsc.stdout + tsc.stderr
}

test('useChannel takes the type of the data as a type argument', () => {
  const errors = errorsOf(`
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
    }`)
  expect(errors).toBe('')
})

test('useChannel infers the type of the data, or takes a codec or a name as a type argument', () => {
  const errors = errorsOf(`
    declare const name: string
    typeOf(useChannel(name).value).is<Message<unknown> | undefined>(true)
    typeOf(useChannel(name, { codec: 'text' }).value).is<Message<string> | undefined>(true)
    typeOf(useChannel<'text'>(name, { codec: 'text' }).value).is<Message<string> | undefined>(true)
    typeOf(useChannel<'news'>('news').value).is<Message<unknown> | undefined>(true)
    const lines = useChannel(name, { codec: 'text', initial: [''], reduce: (all, { data }) => [...all, data] })
    typeOf(lines.value).is<string[]>(true)`)
  expect(errors).toBe('')
})

test('an interface can extend ConnectOptions', () => {
  const errors = errorsOf(`
    interface Options extends ConnectOptions { room: string }
    declare const options: Options
    declare const either: TokenOptions | LoginOptions
    connect('/ws', options)
    connect('/ws', either)
    const login: ConnectOptions = { login: { user: 'ops', password: 'secret' }, token: undefined }`)
  expect(errors).toBe('')
})

test('Bytes has a length, holds any buffer or view, and names a channel', () => {
  const errors = errorsOf(`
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
    void client.spublish(name, name)`)
  expect(errors).toBe('')
})
