import { expect, onTestFinished, test, vi } from 'vitest'
import { createApp, effectScope, ref } from 'vue'
import {
  LINGER_MS,
  PresenceStore,
  SubscriptionStore,
} from '../../../../../web/bindings/store/index.ts'
import { subscription } from '../../../../../web/bindings/svelte/index.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { respcast, useSubscription } from '../../../../../web/bindings/vue/index.ts'
import { printedLines } from '../../../../support/application/declared.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'
import { loseMessages, settled } from '../../../../support/client/session-bed.ts'
import { writable } from '../../../../support/client/writable.ts'

function start(options = {}) {
  const server = new TestServer({ history: { room: {} }, presence: ['room'] })
  const client = memoryClient(server.WebSocket, { token: 'any', codec: 'text', ...options })
  onTestFinished(() => client.close())
  const events = []
  const callbacks = {
    onMessage: ({ data }) => events.push(data),
    onStale: () => events.push('stale'),
  }
  return { server, client, events, callbacks }
}

/** Each binding, as a function that shows a name and returns functions to read its status and to change it. */
const BINDINGS = {
  vue(client, first, callbacks) {
    const [name, scope] = [ref(first), effectScope()]
    onTestFinished(() => scope.stop())
    const { status } = createApp({})
      .use(respcast(client))
      .runWithContext(() => scope.run(() => useSubscription(name, callbacks)))
    return [() => status.value, (next) => (name.value = next)]
  },
  svelte(client, first, callbacks) {
    const name = writable(first)
    let status
    onTestFinished(
      subscription(client, name, callbacks).subscribe((state) => (status = state.status)),
    )
    return [() => status, (next) => name.set(next)]
  },
}

test.each(Object.keys(BINDINGS))(
  '%s gets each message, and none of a channel that it has left',
  async (binding) => {
    const { server, client, events, callbacks } = start()
    const [status, rename] = BINDINGS[binding](client, 'news', callbacks)
    await expect.poll(status).toBe('live')
    for (const text of '12345') server.publish('news', text)
    await settled()
    rename('room')
    await settled()
    server.publish('news', 'old')
    server.publish('room', 'new')
    await expect.poll(() => events.join()).toBe('stale,1,2,3,4,5,stale,new')
  },
)

const LISTS = {
  ...BINDINGS,
  client(client, first, { on, onStale }) {
    const list = client.subscribe(first, { on: { ...on, denied() {} }, onStale })
    return [() => list.status, list.set]
  },
}

test.each(Object.keys(LISTS))(
  '%s gets an event for a list once, and keeps the channels that stay',
  async (binding) => {
    printedLines()
    const { server, client, events } = start({ token: undefined, authorize: () => 'any' })
    const callbacks = {
      on: { moved: (data) => events.push(data) },
      onStale: (name) => events.push(name),
    }
    const [status, set] = LISTS[binding](client, ['a', 'b', 'a'], callbacks)
    await expect.poll(status).toBe('live')
    server.emit(['a', 'b'], 'moved', 1)
    await settled()
    server.emit('b', 'moved', 2)
    set(['b', 'c'])
    await settled()
    server.emit('a', 'moved', 'left')
    server.emit(['a', 'b', 'c'], 'moved', 3)
    server.gap(1000, 'b')
    await expect.poll(() => events.join()).toBe('a,b,1,2,c,3,b')

    server.deny('d')
    set(['b', 'd'])
    await expect.poll(status).toBe('denied')
    server.emit('b', 'moved', 4)
    await expect.poll(() => events.at(-1)).toBe(4)
    server.allow('d')
    await expect.poll(status).toBe('live')
  },
)

test('a Vue list follows a change in place', async () => {
  const { server, client } = start()
  const names = ref(['a'])
  BINDINGS.vue(client, names, {})
  names.value.push('b')
  await expect.poll(() => server.subscribers('b')).toBe(1)
})

test.each([
  ['room', false, 'stale,a'],
  ['room', true, 'stale,stale'],
  ['news', false, 'stale,stale'],
])(
  'after an outage of %s (history lost: %s), the events are %s',
  async (name, isLost, expected) => {
    const { server, client, events, callbacks } = start()
    new SubscriptionStore(client, name, callbacks).subscribe(() => undefined)
    await settled()
    if (isLost) loseMessages(server, 'a')
    else {
      server.closeAll()
      server.publish(name, 'a')
    }
    await expect.poll(() => events.join()).toBe(expected)
  },
)

test('a component that is shown again is stale only if it has missed a message', async () => {
  const { server, client, events, callbacks } = start()
  const store = new SubscriptionStore(client, 'room', callbacks)
  for (const missed of [[], ['a'], []]) {
    const hide = store.subscribe(() => undefined)
    await settled()
    events.push('hidden')
    hide()
    for (const text of missed) server.publish('room', text)
    await settled()
  }
  expect(events.join()).toBe('stale,hidden,hidden,stale,hidden')
})

test.each([0, 1])(
  'a channel without history is shared with a plain subscription (%i leaves)',
  async (leaver) => {
    const { server, client, events, callbacks } = start()
    const both = [{}, { onStale: () => undefined }].map((options) =>
      client.subscribe('news', callbacks.onMessage, options),
    )
    await Promise.all(both.map(({ ready }) => ready))
    server.publish('news', 'a')
    await settled()
    await both[leaver].unsubscribe()
    server.publish('news', 'b')
    await settled()
    await both[1 - leaver].unsubscribe()
    expect([events.join(), server.subscribers('news')]).toEqual(['a,a,b', 0])
  },
)

test('Svelte reports a subscription whose store is never read', () => {
  const { client } = start()
  const printed = printedLines()
  vi.useFakeTimers()
  vi.stubGlobal('window', {})
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals())
  subscription(client, 'room').subscribe(() => undefined)
  subscription(client, 'news')
  vi.advanceTimersByTime(LINGER_MS)
  expect(printed).toEqual([expect.stringContaining('until its store is read')])
})

test.each([
  [false, []],
  [true, ['test']],
])('presence with join %s lists %j', async (join, subjects) => {
  const store = new PresenceStore(start().client, 'room', { join })
  store.subscribe(() => undefined)
  await expect.poll(store.snapshot).toMatchObject({ status: 'live', subjects })
})
