import { expect, onTestFinished, test, vi } from 'vitest'
import { LINGER_MS } from '../../../../../web/bindings/store/lingering-store.ts'
import {
  PresenceStore,
  type PresenceStoreOptions,
} from '../../../../../web/bindings/store/presence-store.ts'
import { Session } from '../../../../../web/bindings/store/session.ts'
import { SignedOutError } from '../../../../../web/client/index.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'
import { sessionBed } from '../../../../support/client/session-bed.ts'

function bed(options: PresenceStoreOptions = {}) {
  const server = new TestServer({ presence: ['room:*'] })
  const client = memoryClient(server.WebSocket)
  onTestFinished(() => client.close())
  return { server, client, store: new PresenceStore(client, 'room:1', options) }
}

test('A presence store shows members and states, and catches up when it is shown again', async () => {
  const { client, store } = bed()
  const hide = store.subscribe(() => undefined)
  const subscription = client.subscribe('room:1')
  await subscription.ready
  await store.snapshot().setState('away')
  await expect.poll(() => store.snapshot().members?.get('jwt:test')?.state).toBe('away')
  expect(store.snapshot().subjects).toEqual(['test'])
  vi.useFakeTimers()
  hide()
  vi.advanceTimersByTime(LINGER_MS)
  vi.useRealTimers()
  await subscription.unsubscribe()
  expect(store.snapshot()).toMatchObject({ status: 'ended', count: 1 })
  store.subscribe(() => undefined)
  await expect.poll(store.snapshot).toMatchObject({ status: 'live', count: 0 })
})

test('A presence store that was denied from the start returns with a grant', async () => {
  const { server, store } = bed()
  server.deny('room:*')
  store.subscribe(() => undefined)
  await expect.poll(store.snapshot).toMatchObject({ status: 'denied', denial: { code: 'NOPERM' } })
  server.allow('room:*')
  await expect.poll(store.snapshot).toMatchObject({ status: 'live', denial: undefined })
})

test('A disabled presence store watches nothing', async () => {
  const { client, store } = bed({ enabled: false })
  store.subscribe(() => undefined)
  await client.subscribe('room:1').ready
  expect(store.snapshot()).toMatchObject({ status: 'pending', count: 0 })
  await expect(store.snapshot().setState('away')).rejects.toThrow('not being watched')
})

test.each<[string, PresenceStoreOptions]>([
  ['list', {}],
  ['count', { countOnly: true }],
])('A presence store is loading until its first %s, even an empty one', async (_name, options) => {
  const { server, store } = bed(options)
  const seen: string[] = []
  store.subscribe(() => seen.push(`${store.snapshot().status} ${store.snapshot().loading}`))
  expect(store.snapshot().loading).toBe(true)
  await expect.poll(store.snapshot).toMatchObject({ status: 'live', loading: false, count: 0 })
  expect(seen).not.toContain('live true')
  server.stop()
  await expect.poll(store.snapshot).toMatchObject({ status: 'pending', loading: false })
})

test.each<[string, (parts: ReturnType<typeof bed>) => void]>([
  ['denied', ({ server }) => server.deny('room:*')],
  ['ended', ({ client }) => client.close()],
])('A presence store that is %s is not loading', async (status, prepare) => {
  const parts = bed()
  prepare(parts)
  parts.store.subscribe(() => undefined)
  await expect.poll(parts.store.snapshot).toMatchObject({ status, loading: false })
})

test.each([
  [{}, 'away'],
  [{ ttlMs: 60_000 }, undefined],
])('A state with %j that is set before the store is shown becomes %s', async (options, state) => {
  const { client, store } = bed()
  await client.subscribe('room:1').ready
  await store.snapshot().setState('away', options)
  store.subscribe(() => undefined)
  await expect.poll(() => store.snapshot().loading).toBe(false)
  await client.call('PING')
  const { members } = store.snapshot()
  expect([...(members?.values() ?? [])].map((member) => member.state)).toEqual([state])
})

test('A state with ttlMs clears itself', async () => {
  const { client, store } = bed()
  const states: unknown[] = []
  store.subscribe(() => states.push(store.snapshot().members?.get('jwt:test')?.state))
  await client.subscribe('room:1').ready
  await store.snapshot().setState('typing', { ttlMs: 20 })
  await expect.poll(() => states.slice(-2)).toEqual(['typing', undefined])
})

test.each([
  ['its channel is revoked', ({ server }) => server.deny('room')],
  [
    "the provider's user has signed out",
    ({ session, options }) => {
      options.token.mockImplementation(() => Promise.reject(new SignedOutError()))
      return session.client.refreshToken().catch(() => undefined)
    },
  ],
])('A presence store is empty when %s', async (_name, deny) => {
  const { server, options } = sessionBed()
  const session = new Session({ ...options, user: 'ann' })
  onTestFinished(() => session.close())
  session.resume()
  const store = new PresenceStore(session.client, 'room', { join: true })
  store.subscribe(() => undefined)
  await expect.poll(store.snapshot).toMatchObject({ subjects: ['ann'], count: 1 })
  await deny({ server, session, options })
  await expect.poll(() => store.snapshot().error).toBeDefined()
  expect(store.snapshot()).toMatchObject({ subjects: [], members: new Map(), count: 0 })
})
