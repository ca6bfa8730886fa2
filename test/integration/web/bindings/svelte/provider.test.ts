import { expect, onTestFinished, test, vi } from 'vitest'
import {
  channel,
  connection,
  publisher,
  respcast,
} from '../../../../../web/bindings/svelte/index.ts'
import type { ReadableStore } from '../../../../../web/bindings/svelte/index.ts'
import { loseMessages, sessionBed, settled } from '../../../../support/client/session-bed.ts'
import { writable } from '../../../../support/client/writable.ts'

function read<Value>(store: ReadableStore<Value>): () => Value {
  let current: Value
  onTestFinished(store.subscribe((value) => (current = value)))
  return () => current
}

function page() {
  vi.stubGlobal('window', {})
  const bed = sessionBed()
  const user = writable<string | null>('ann')
  return { ...bed, user, client: respcast({ ...bed.options, user }) }
}

test('another user gets another client, and nothing of the last one', async () => {
  const { client, user, cookie, server } = page()
  const room = read(channel(client, 'room', { from: 'now' }))
  const [sender, state, first] = [
    read(publisher(client, 'room')),
    read(connection(client)),
    read(client)(),
  ]
  for (const name of ['ann', 'bob']) {
    user.set((cookie.user = name))
    expect(room().value).toBeUndefined()
    await expect.poll(() => room().status).toBe('live')
    await sender().publish('hello')
    await expect.poll(() => room().value?.subject).toBe(name)
  }
  expect([first.state.status, state().status, server.users]).toEqual([
    'closed',
    'online',
    ['jwt:bob'],
  ])
})

test('it disconnects after its last subscriber, and notices a change of user meanwhile', async () => {
  const { client, user, cookie, server } = page()
  const room = channel(client, 'room')
  const end = room.subscribe(() => undefined)
  await expect.poll(() => server.publish('room', 'for ann')).toBe(1)
  end()
  await expect.poll(() => server.users, { timeout: 20_000 }).toEqual([])
  user.set((cookie.user = 'bob'))
  expect(read(room)().value).toBeUndefined()
  await expect.poll(() => server.users).toEqual(['jwt:bob'])
})

test('a store of options brings the snapshot after a gap', async () => {
  const { client, server } = page()
  const load = (initial: string) => ({
    from: server.position,
    initial,
    reduce: (all: string, { data }: { data: string }) => all + data,
    onGap: (): void => options.set(load('abc')),
  })
  const options = writable(load('a'))
  const room = read(channel<string, string>(client, 'room', options))
  await expect.poll(() => room().status).toBe('live')
  loseMessages(server, 'b', 'c')
  await expect.poll(() => room().value).toBe('abc')
})

test('the option snapshot brings one after a gap, and the next page', async () => {
  const { client, server } = page()
  const load = (initial: string) => ({ from: server.position, initial })
  const snapshot = writable(load('a'))
  const room = read(
    channel<string, string>(client, 'room', {
      snapshot,
      reduce: (all, { data }) => all + data,
      onGap: () => snapshot.set(load('abc')),
    }),
  )
  expect(room().value).toBe('a')
  await expect.poll(() => room().status).toBe('live')
  loseMessages(server, 'b', 'c')
  await expect.poll(() => room().value).toBe('abc')
  snapshot.set(load('x'))
  server.publish('room', 'y')
  await expect.poll(() => room().value).toBe('xy')
})

test('a server does not connect', async () => {
  const { options } = sessionBed()
  const room = read(channel(respcast({ ...options, anonymous: true, lazy: false }), 'room'))
  await settled()
  expect([room().status, options.token.mock.calls]).toEqual(['pending', []])
})

test.each(['ann', null, undefined])('the plain user %s is rejected', (user) => {
  expect(() => respcast({ url: '/ws', user: user as never })).toThrow('must be a store')
})
