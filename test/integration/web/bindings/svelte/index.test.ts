import { afterEach, beforeEach, expect, test } from 'vitest'
import { z } from 'zod'
import type { RespcastClient } from '../../../../../web/client/client.ts'
import { channel, connection, presence } from '../../../../../web/bindings/svelte/index.ts'
import type { ChannelOptions, ReadableStore } from '../../../../../web/bindings/svelte/index.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'
import { writable } from '../../../../support/client/writable.ts'

let server: TestServer
let client: RespcastClient

beforeEach(() => {
  server = new TestServer({ presence: ['room:*'], history: { 'room:*': {} } })
  client = memoryClient(server.WebSocket)
})

afterEach(() => client.close())

test('a channel follows the store contract of Svelte: its state, and the value made of the messages', async () => {
  const news = channel(client, 'news', {
    codec: 'text',
    initial: [] as string[],
    reduce: (lines, message: { data: string }) => [...lines, message.data],
  })
  const seen: (readonly [string, readonly string[]])[] = []
  const end = news.subscribe(({ status, value }) => void seen.push([status, value]))
  expect(seen).toEqual([['pending', []]])
  await expect.poll(() => server.subscribers('news')).toBe(1)
  server.publish('news', 'a')
  server.publish('news', 'b')
  await expect.poll(() => seen.at(-1)).toEqual(['live', ['a', 'b']])
  end()
  await expect.poll(() => server.subscribers('news'), { timeout: 3_000 }).toBe(0)
})

test('the connection is a store', async () => {
  server.closeAll()
  await expect.poll(() => client.state.status).toBe('waiting')
  const states: string[] = []
  const end = connection(client).subscribe(({ status }) => void states.push(status))
  await expect.poll(() => states.at(-1)).toBe('online')
  end()
  client.close()
  expect([states[0], states.at(-1)]).toEqual(['waiting', 'online'])
})

test('presence is a store', async () => {
  const seen: string[] = []
  const end = presence(client, 'room:1', { countOnly: true }).subscribe(
    ({ status, count }) => void seen.push(`${status} ${count}`),
  )
  client.subscribe('room:1')
  await expect.poll(() => seen.at(-1)).toBe('live 1')
  expect(seen[0]).toBe('pending 0')
  end()
})

/** Subscribes as `$store` does. */
function show<State>(store: ReadableStore<State>): { state: () => State; end: () => void } {
  let state: State
  const end = store.subscribe((next) => void (state = next))
  return { state: () => state, end }
}

const LINES: ChannelOptions<string, string[]> = {
  schema: z.string(),
  initial: [],
  reduce: (lines, { data }) => [...lines, data],
}

test('a name and options that are stores begin together, even if the name is set first', async () => {
  const name = writable<string | undefined>(undefined)
  const options = writable(LINES)
  const { state } = show(channel(client, name, options))
  expect(state()).toMatchObject({ status: 'pending', loading: true, value: [] })
  for (const room of ['room:1', 'room:2']) {
    server.publish(room, '"loaded"')
    const from = server.position
    for (const line of ['a', 'b', 'c']) server.publish(room, JSON.stringify(line))
    name.set(room)
    options.set({ ...LINES, from, initial: [room] })
    await expect.poll(state).toMatchObject({
      loading: false,
      value: [room, 'a', 'b', 'c'],
      position: server.position,
      gap: undefined,
    })
  }
  await expect.poll(() => server.subscribers('room:1')).toBe(0)
})

test('of the options, only `enabled` starts over', async () => {
  server.publish('room:1', '"a"')
  const options = writable<typeof LINES>({ ...LINES, enabled: false })
  const { state } = show(channel(client, 'room:1', options))
  options.set({ ...LINES, from: 'start' })
  await expect.poll(state).toMatchObject({ loading: false, value: ['a'] })
  options.set({ ...LINES, from: server.position })
  server.publish('room:1', '"b"')
  await expect.poll(() => state().value).toEqual(['a', 'b'])
  options.set({ ...LINES, enabled: false })
  await expect.poll(state).toMatchObject({ status: 'pending', value: [] })
})

test('subscribers share the state of a name, and the last one releases the input stores', async () => {
  const name = writable('room:1')
  const options = writable(LINES)
  const room = channel(client, name, options)
  const [first, second] = [show(room), show(room)]
  name.set('room:2')
  await expect.poll(() => first.state().status).toBe('live')
  expect(second.state()).toBe(first.state())
  name.set('room:3')
  first.end()
  second.end()
  await client.subscribe('other').ready
  expect(server.subscribers('room:3')).toBe(0)
  for (const { runs, starts } of [name, options]) expect([runs.size, starts]).toEqual([0, 1])
})

test('presence follows a name that is a store', async () => {
  client.subscribe('room:1')
  const name = writable('room:1')
  const { state } = show(presence(client, name, writable({ countOnly: true })))
  await expect.poll(state).toMatchObject({ loading: false, count: 1, members: undefined })
  name.set('room:2')
  await expect.poll(state).toMatchObject({ loading: false, count: 0 })
})

test('a server renders the initial value as loading, and leaves a lazy client idle', async () => {
  const lazy = memoryClient(server.WebSocket, { token: 'any', lazy: true })
  const name = writable('room:1')
  const room = show(channel(lazy, name, writable({ ...LINES, from: 'start', initial: ['a'] })))
  const members = show(presence(lazy, name))
  name.set('room:2')
  await client.connect()
  expect(room.state()).toMatchObject({ loading: true, value: ['a'] })
  expect([members.state().loading, lazy.state.status]).toEqual([true, 'idle'])
})
