import { computed, createApp, createSSRApp, effectScope, nextTick, reactive, ref } from 'vue'
import type { EffectScope } from 'vue'
import { renderToString } from 'vue/server-renderer'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { z } from 'zod'
import type { RespcastClient } from '../../../../../web/client/client.ts'
import {
  respcast,
  useChannel,
  useConnection,
  usePresence,
  useRespcast,
} from '../../../../../web/bindings/vue/index.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'
import { inherited } from '../../../../support/client/inherited.ts'

let server: TestServer
let client: RespcastClient
let scope: EffectScope

beforeEach(() => {
  server = new TestServer({ presence: ['room:*'], history: { 'room:*': {} } })
  client = memoryClient(server.WebSocket)
  scope = effectScope()
})

afterEach(() => {
  scope.stop()
  client.close()
})

/** Runs in a scope of an application with the plugin, as the `setup` of a component. */
function setup<T>(run: () => T): T {
  const app = createApp({}).use(respcast(client))
  return app.runWithContext(() => scope.run(run) as T)
}

test('a channel is a ref: its state, and the last message', async () => {
  const news = setup(() => useChannel<string>('news', { codec: 'text' }))
  expect(news.value).toMatchObject({ status: 'pending', value: undefined })
  await expect.poll(() => news.value.status).toBe('live')
  server.publish('news', 'hello')
  await expect.poll(() => news.value.value?.data).toBe('hello')
})

test('another name starts over, and the old channel is left', async () => {
  const name = ref<string | undefined>()
  const room = setup(() => useChannel<string>(name, { codec: 'text' }))
  name.value = 'room:1'
  await expect.poll(() => server.subscribers('room:1')).toBe(1)
  server.publish('room:1', 'a')
  await expect.poll(() => room.value.value?.data).toBe('a')
  name.value = 'room:2'
  await expect.poll(() => server.subscribers('room:2')).toBe(1)
  expect(room.value.value).toBeUndefined()
  await expect.poll(() => server.subscribers('room:1'), { timeout: 3_000 }).toBe(0)
})

test('the end of its scope ends it', async () => {
  setup(() => useChannel('news'))
  await expect.poll(() => server.subscribers('news')).toBe(1)
  scope.stop()
  await expect.poll(() => server.subscribers('news'), { timeout: 3_000 }).toBe(0)
})

test('the client publishes, and its connection is a ref', async () => {
  const [state, publisher] = setup(() => [useConnection(), useRespcast()] as const)
  await expect.poll(() => state.value.status).toBe('online')
  expect(await publisher.publish('news', 'hello')).toBe(0)
  expect(server.published.map(({ channel }) => channel)).toEqual(['news'])
})

test('without the plugin it says so', () => {
  expect(() => createApp({}).runWithContext(() => useRespcast())).toThrow(
    'app.use(respcast(client))',
  )
})

test('a channel is subscribed only while it is enabled', async () => {
  const enabled = ref(false)
  const news = setup(() => useChannel('news', { enabled }))
  await client.subscribe('other').ready
  expect(server.subscribers('news')).toBe(0)
  enabled.value = true
  await expect.poll(() => news.value.status).toBe('live')
  enabled.value = false
  await expect.poll(() => server.subscribers('news'), { timeout: 20_000 }).toBe(0)
})

test('presence is a ref that follows the name', async () => {
  const name = ref('room:1')
  client.subscribe('room:1')
  const room = setup(() => usePresence(name))
  await expect.poll(() => room.value.members?.has('jwt:test')).toBe(true)
  name.value = 'room:2'
  await expect.poll(() => room.value).toMatchObject({ status: 'live', count: 0 })
})

/** What a page has loaded of a room. */
interface Loaded {
  readonly name: string
  readonly from: string
  readonly lines: string[]
}

test.each(['getters', 'refs'])('options that are %s are read when a name begins', async (kind) => {
  const page = ref<Loaded>()
  const input = <T>(read: () => T) => (kind === 'refs' ? computed(read) : read)
  const room = setup(() =>
    useChannel(
      input(() => page.value?.name),
      {
        schema: z.string(),
        // Both throw until the page has loaded.
        from: input(() => (page.value as Loaded).from),
        latest: input(() => (page.value as Loaded).name === 'room:2'),
        initial: computed(() => page.value?.lines ?? []),
        reduce: (lines, { data }) => [...lines, data],
      },
    ),
  )
  expect(room.value).toMatchObject({ loading: true, value: [] })
  for (const [name, value] of [
    ['room:1', ['loaded', 'a', 'b', 'c']],
    ['room:2', ['loaded', 'c']],
  ] as const) {
    server.publish(name, '"loaded"')
    const from = server.position
    for (const line of ['a', 'b', 'c']) server.publish(name, JSON.stringify(line))
    page.value = { name, from, lines: ['loaded'] }
    await expect.poll(() => room.value).toMatchObject({ loading: false, value, gap: undefined })
  }
})

test('storing the position in the ref of `from` does not start over', async () => {
  server.publish('room:1', 'a')
  const from = ref('start')
  const room = setup(() => useChannel('room:1', { from, initial: 0, reduce: (count) => count + 1 }))
  await expect.poll(() => room.value).toMatchObject({ value: 1, position: server.position })
  from.value = server.position
  await nextTick()
  expect(room.value).toMatchObject({ loading: false, value: 1 })
})

test('an initial value that is a function is not called', () => {
  const initial = (): string => 'called'
  expect(setup(() => useChannel('news', { initial })).value.value).toBe(initial)
})

test('a server renders the initial value as loading, and subscribes to nothing', async () => {
  const app = createSSRApp({
    setup() {
      const room = useChannel(() => 'room:1', { from: () => 'start', initial: ref('initial') })
      const members = usePresence('room:1')
      return () => `${room.value.value} ${room.value.loading} ${members.value.loading}`
    },
  })
  expect(await renderToString(app.use(respcast(client)))).toBe('initial true true')
  await client.subscribe('other').ready
  expect(server.subscribers('room:1')).toBe(0)
})

/** A store that wraps every object, also those that Vue leaves alone, such as an `EventTarget`. */
function proxied<T extends object>(value: T): T {
  return new Proxy(value, {})
}

test.each<[string, <T extends object>(value: T) => T]>([
  ['ref', (value) => ref(value).value as typeof value],
  ['reactive', (value) => reactive({ value }).value as typeof value],
  ['a Proxy', proxied],
])('a client, a subscription and a room work inside %s', async (_name, store) => {
  const stored = store(client)
  await stored.connect()
  expect(stored.state.status).toBe('online')
  const subscription = store(stored.subscribe('room:1', { codec: 'text' }))
  const heard: string[] = []
  const listener = ({ detail }: { detail: { data: string } }): void => void heard.push(detail.data)
  subscription.addEventListener('message', listener)
  await subscription.ready
  expect(subscription.status).toBe('live')
  await stored.publish('room:1', 'a')
  await expect.poll(() => heard).toEqual(['a'])
  subscription.removeEventListener('message', listener)
  const next = subscription[Symbol.asyncIterator]().next()
  server.publish('room:1', 'b')
  expect([(await next).value?.data, heard]).toEqual(['b', ['a']])

  const room = store(stored.presence('room:1'))
  await room.ready
  expect([room.status, room.count]).toEqual(['live', 1])
  await room.close()
  await subscription.unsubscribe()
  stored.close()
  expect([room.status, subscription.status, stored.state.status]).toEqual([
    'ended',
    'ended',
    'closed',
  ])
})

test('options may be inherited', async () => {
  const options = inherited({
    kind: 'pattern',
    codec: 'json',
    initial: 1,
    reduce: (sum, { data }) => sum + data,
  } as const)
  const sum = setup(() => useChannel('n*', options))
  await expect.poll(() => sum.value.status).toBe('live')
  server.publish('news', '2')
  await expect.poll(() => sum.value.value).toBe(3)
  expect(
    setup(() => usePresence('room:1', inherited({ countOnly: true }))).value.members,
  ).toBeUndefined()
})
