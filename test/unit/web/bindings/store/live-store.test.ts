import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createApp, effectScope, shallowRef } from 'vue'
import { liveKey, LiveStore, Session } from '../../../../../web/bindings/store/index.ts'
import * as svelte from '../../../../../web/bindings/svelte/index.ts'
import * as vue from '../../../../../web/bindings/vue/index.ts'
import { connected, pass } from '../../../../support/client/loads-bed.ts'
import { writable } from '../../../../support/client/writable.ts'

/** Each takes props `{ name, page, initial }`, and returns their setter and the hook's result. `browser/use-live` has React. */
const BINDINGS = {
  Vue(client, first, load) {
    const props = shallowRef(first)
    const scope = effectScope()
    const result = createApp({})
      .use(vue.respcast(client))
      .runWithContext(() =>
        scope.run(() =>
          vue.useLive(
            () => props.value.name,
            (signal) => load(props.value, signal),
            [() => ({ page: props.value.page })],
            {
              initial: () => props.value.initial,
            },
          ),
        ),
      )
    const state = () =>
      Object.fromEntries(Object.entries(result).map(([key, each]) => [key, each.value]))
    return {
      set: (next) => (props.value = { ...props.value, ...next }),
      state,
      end: () => scope.stop(),
    }
  },
  Svelte(client, first, load) {
    let [props, state] = [first]
    const stores = {
      name: writable(first.name),
      page: writable(first.page),
      initial: writable(first.initial),
    }
    const end = svelte
      .useLive(client, stores.name, (signal) => load(props, signal), [stores.page], {
        initial: stores.initial,
      })
      .subscribe((next) => (state = next))
    function set(next) {
      props = { ...props, ...next }
      for (const key of Object.keys(next)) stores[key].set(next[key])
    }
    return { set, state: () => state, end }
  },
}

describe.each(Object.keys(BINDINGS))('useLive of %s', (binding) => {
  /** Its query takes 300 ms, and ignores its signal. */
  function start(props = {}, scene = connected()) {
    const db = { version: 0, isDown: false, signals: [] }
    const view = BINDINGS[binding](
      scene.client,
      { name: 'a', page: 1, ...props },
      async ({ name, page }, signal) => {
        const rows = `${name} ${page} v${db.version}`
        db.signals.push(signal)
        await new Promise((resolve) => setTimeout(resolve, 300))
        if (db.isDown) throw new Error('no database')
        return rows
      },
    )
    onTestFinished(view.end)
    const after = async (ms) => (await pass(ms), [view.state().status, view.state().data])
    const change = () => (db.version++, scene.server.publish('a', 'not JSON'))
    return { ...scene, ...view, db, after, change }
  }

  test('loads once, follows messages, and keeps its data through a failed load', async () => {
    const { after, change, db, errors, state } = start()
    expect([...(await after(100)), state().loading]).toEqual(['pending', undefined, true])
    expect([...(await after(2000)), state().loading]).toEqual(['live', 'a 1 v0', false])
    expect([db.signals.length, errors]).toEqual([1, []])
    db.isDown = true
    change()
    expect([...(await after(400)), state().paused.code]).toEqual([
      'pending',
      'a 1 v0',
      'LOADFAILED',
    ])
    db.isDown = false
    expect(await after(3000)).toEqual(['live', 'a 1 v1'])
  })

  test.each([
    [{ page: 2 }, 'a 2 v1'],
    [{ name: 'b' }, 'b 1 v1'],
  ])('a change to %o drops the data, and aborts the running load', async (props, rows) => {
    const { after, change, db, errors, set } = start()
    await pass(2000)
    await pass(change() && 100)
    set(props)
    expect([...(await after(0)), db.signals[1].aborted]).toEqual(['pending', undefined, true])
    expect(await after(250)).toEqual(['pending', undefined])
    expect([...(await after(100)), errors]).toEqual(['live', rows, []])
  })

  test('server-rendered rows show only under the arguments that they came with', async () => {
    const { after, set, state } = start({ name: null, initial: ['first'] })
    expect(state().data).toEqual(['first'])
    set({ name: 'a' })
    expect(await after(100)).toEqual(['pending', ['first']])
    set({ page: 2, initial: ['first'] })
    expect(await after(100)).toEqual(['pending', undefined])
    set({ page: 3, initial: ['third'] })
    expect(await after(100)).toEqual(['pending', ['third']])
    set({ initial: ['third again'] })
    expect(await after(300)).toEqual(['live', 'a 3 v0'])
    for (const props of [{ name: null }, { name: 'b' }]) {
      set(props)
      expect(await after(100)).toEqual(['pending', undefined])
    }
  })

  test('server-rendered rows do not pass to arguments that changed before there was a name', async () => {
    const { after, set } = start({ name: null, initial: ['first'] })
    for (const props of [{ page: 2 }, { name: 'a' }]) {
      set(props)
      expect(await after(100)).toEqual(['pending', undefined])
    }
  })

  test.each([0, 2000])(
    'a denial after %i ms drops the data, which a grant loads again',
    async (ms) => {
      const { after, change, server, state } = start({ initial: 'first' })
      await pass(ms)
      await pass(change() && 10)
      server.deny('a')
      expect([...(await after(5000)), state().error]).toEqual([
        'denied',
        undefined,
        expect.any(String),
      ])
      server.allow('a')
      expect(await after(100)).toEqual(['pending', undefined])
      expect(await after(1000)).toEqual(['live', 'a 1 v1'])
    },
  )

  test('loads, and follows its arguments, while the server is out of reach', async () => {
    const scene = connected({}, { reconnect: { baseMs: 1000, maxMs: 1000 } })
    scene.server.stop()
    const { after, db, set } = start({}, scene)
    db.isDown = true
    expect(await after(2000)).toEqual(['pending', undefined])
    db.isDown = false
    expect(await after(2000)).toEqual(['pending', 'a 1 v0'])
    set({ page: 2 })
    expect(await after(2000)).toEqual(['pending', 'a 2 v0'])
    scene.server.start()
    expect(await after(5000)).toEqual(['live', 'a 2 v0'])
  })

  test('its end aborts the load, and leaves the channel', async () => {
    const { db, end, errors, server } = start()
    await pass(100)
    end()
    await pass(60_000)
    expect([db.signals.map(({ aborted }) => aborted), server.subscribers('a'), errors]).toEqual([
      [true],
      0,
      [],
    ])
  })
})

test.each([
  ['continues as another user', ({ client }) => client.authenticate('bob'), 'jwt:bob'],
  ['is signed out', ({ server }) => server.revoke(), undefined],
])('the data goes when the client %s', async (_name, change, next) => {
  const scene = connected({}, { token: 'ann' }, { login: (token) => `jwt:${token}` })
  const load = () => new Promise((resolve) => setTimeout(resolve, 300, scene.client.identity.user))
  const store = new LiveStore(scene.client, 'a', { load, key: '' })
  onTestFinished(store.subscribe(() => {}))
  await pass(2000)
  expect(store.snapshot().data).toBe('jwt:ann')
  void change(scene)
  await pass(100)
  expect([store.snapshot().data, store.snapshot().status === 'live']).toEqual([undefined, false])
  await pass(2000)
  expect(store.snapshot().data).toBe(next)
})

test.each([
  [['ann', 'ann'], 'rendered'],
  [['ann', 'bob'], undefined],
  [['ann', null, null], undefined],
])('after the sessions of %j, a component that mounts shows %s', (users, data) => {
  const { client } = users.reduce(
    (previous, user) => new Session({ url: '/respcast', authorize: '/token', user }, previous),
    undefined,
  )
  const store = new LiveStore(client, 'a', { load() {}, key: '', initial: 'rendered' })
  expect(store.snapshot().data).toBe(data)
})

test('a load that has timed out is aborted, and its response is dropped', async () => {
  const { client } = connected()
  const signals = []
  const load = vi.fn<(signal) => Promise<number>>((signal) => {
    const count = signals.push(signal)
    return new Promise((resolve) => setTimeout(resolve, count === 1 ? 40_000 : 10, count))
  })
  const store = new LiveStore(client, 'a', { load, key: '' })
  onTestFinished(store.subscribe(() => {}))
  await pass(50_000)
  expect([store.snapshot().status, store.snapshot().data, signals[0].aborted]).toEqual([
    'live',
    2,
    true,
  ])
})

test('arguments count by their content, and functions by their identity', () => {
  const make = (text) => [
    { text },
    new URLSearchParams({ text }),
    new Set([text]),
    new Date(text.length),
    Temporal.PlainDate.from({ year: 2027, month: 1, day: text.length }),
    { [Symbol.for('or')]: text },
  ]
  const keys = (text) => make(text).map((each) => liveKey([each]))
  expect(keys('a')).toEqual(keys('a'))
  expect(
    new Set([...keys('a'), ...keys('bb'), liveKey([make]), liveKey([keys]), liveKey([make])]).size,
  ).toBe(14)
  expect(() => liveKey({ initial: [] })).toThrow('needs an array')
})
