import {
  InfiniteQueryObserver,
  onlineManager,
  QueryClient,
  QueryObserver,
} from '@tanstack/react-query'
import { expect, onTestFinished, test } from 'vitest'
import { reloadQueries } from '../../../../../web/bindings/store/index.ts'
import { connected, pass } from '../../../../support/client/loads-bed.ts'

/** A page whose queries have TanStack Query's default options. Each takes 300 ms, and reads first. */
function start() {
  const scene = connected()
  const queries = new QueryClient()
  queries.mount()
  onTestFinished(() => (queries.unmount(), queries.clear(), onlineManager.setOnline(true)))
  const db = { version: 0, queryMs: 300, isDown: false, count: 0 }
  async function queryFn({ queryKey, pageParam = queryKey[1] }) {
    const row = `${pageParam} v${db.version}`
    db.count++
    await new Promise((resolve) => setTimeout(resolve, db.queryMs))
    if (db.isDown) throw new Error('no database')
    return row
  }
  function show(key, Observer = QueryObserver, options = {}) {
    const observer = new Observer(queries, { queryKey: ['orders', key], queryFn, ...options })
    const end = observer.subscribe(() => {})
    onTestFinished(end)
    return Object.assign(observer, { end, data: () => observer.getCurrentResult().data })
  }
  const subscribe = (key = ['orders']) =>
    scene.client.subscribe('a', { onChange: reloadQueries(queries, key) })
  const change = () => (db.version++, scene.server.publish('a', '1'))
  return { ...scene, queries, db, show, subscribe, change }
}

const INFINITE = { initialPageParam: 1, getNextPageParam: (_last, pages) => pages.length + 1 }

test('a change during the first fetch, before the subscription, is shown', async () => {
  const { db, show, subscribe } = start()
  const list = show('all')
  db.version++
  const subscription = subscribe()
  await pass(400)
  expect([subscription.status, list.data()]).toEqual(['pending', 'all v0'])
  await pass(400)
  expect([subscription.status, list.data()]).toEqual(['live', 'all v1'])
})

test.each([-200, 0, 100, 400, 599, 600])(
  'an infinite query gets all pages anew, and the next page that is asked for %i ms after the message',
  async (afterMs) => {
    const { change, errors, show, subscribe } = start()
    const list = show('all', InfiniteQueryObserver, INFINITE)
    const subscription = subscribe()
    await pass(2000)
    void list.fetchNextPage()
    await pass(2000)
    setTimeout(change, 1000)
    setTimeout(() => void list.fetchNextPage(), 1000 + afterMs)
    await pass(4000)
    expect([subscription.status, list.data().pages, errors]).toEqual([
      'live',
      ['1 v1', '2 v1', '3 v1'],
      [],
    ])
  },
)

test.each([
  ['the same key', ['orders'], ['orders']],
  ['their own keys', ['orders', 'all'], ['orders', 'open']],
])('two lists on one channel with %s do not cancel each other', async (_name, ...keys) => {
  const { change, errors, show, subscribe } = start()
  const lists = [show('all'), show('open')]
  const subscriptions = keys.map(subscribe)
  for (let count = 0; count < 50; count++) await pass(100).then(change)
  await pass(3000)
  expect(lists.map((list) => list.data())).toEqual(['all v50', 'open v50'])
  expect([subscriptions.map(({ status }) => status), errors]).toEqual([['live', 'live'], []])
})

test.each([
  ['is cancelled', ({ queries }) => pass(100).then(() => queries.cancelQueries()), 100, () => {}],
  ['keeps failing', ({ db }) => (db.isDown = true), 5100, ({ db }) => (db.isDown = false)],
  ['is paused', () => onlineManager.setOnline(false), 5100, () => onlineManager.setOnline(true)],
  ['hangs', ({ db }) => (db.queryMs = 1e9), 5100, ({ db }) => (db.queryMs = 300)],
])('a query that %s is pending, and is repeated', async (_name, disturb, ms, mend) => {
  const scene = start()
  const list = scene.show('all')
  const subscription = scene.subscribe()
  await pass(3000)
  scene.change()
  await disturb(scene)
  await pass(ms)
  expect([subscription.status, list.data()]).toEqual(['pending', 'all v0'])
  mend(scene)
  await pass(30_000)
  expect([subscription.status, list.data()]).toEqual(['live', 'all v1'])
})

test('an earlier page does not return with rows from before a change', async () => {
  const { change, errors, show, subscribe } = start()
  const first = show(1)
  subscribe()
  await pass(2000)
  await pass(change() && 100)
  first.end()
  show(2)
  await pass(2000)
  await pass(change() && 2000)
  expect([show(1).data(), errors]).toEqual([undefined, []])
})

test('names the version that it needs', async () => {
  const older = { getQueryCache: () => ({ findAll: () => [{ state: {} }] }) }
  await expect(reloadQueries(older, ['orders'])()).rejects.toThrow('5.40 or later')
})

test('fetches neither a disabled query nor one with another key', async () => {
  const { change, db, show, subscribe } = start()
  show('all', QueryObserver, { enabled: false })
  show('all', QueryObserver, { queryKey: ['users'] })
  const subscription = subscribe()
  await pass(2000)
  await pass(change() && 2000)
  expect([subscription.status, db.count]).toEqual(['live', 1])
})
