import { onTestFinished, vi } from 'vitest'
import { subscriptionGroup } from '../../../web/bindings/store/index.ts'
import { systemClock } from '../../../web/client/browser-environment.ts'
import { TestServer } from '../../../web/testing/index.ts'
import { memoryClient } from './memory-client.ts'

function inBinding(client, names, options) {
  const store = subscriptionGroup(client)(names, options)
  const end = store.subscribe(() => options.onStatus?.(store.snapshot().status))
  return { end, state: store.snapshot }
}

function inClient(client, names, options) {
  const all = { ...options, on: { ...options.on, status: options.onStatus } }
  const subscription = client.subscribe(names, options.onMessage ?? all, all)
  return { end: subscription.unsubscribe, state: () => subscription }
}

/** The ways to subscribe to the channel `a`. */
export const WAYS = {
  client: (client, options) => inClient(client, 'a', options),
  'client with a list': (client, options) => inClient(client, ['a'], options),
  binding: (client, options) => inBinding(client, 'a', options),
  'binding with a list': (client, options) => inBinding(client, ['a'], options),
}

export const pass = (ms) => vi.advanceTimersByTimeAsync(ms)

/** A client of a server in memory, on fake timers. */
export function connected(environment = {}, options = {}, serverOptions = {}) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const server = new TestServer({ history: { a: {} }, ...serverOptions })
  const client = memoryClient(
    server.WebSocket,
    { token: 'any', codec: 'json', ...options },
    { clock: systemClock, ...environment },
  )
  onTestFinished(() => client.close())
  const [errors, pauses] = [[], []]
  client.on('error', (error) => errors.push(error))
  client.on('paused', (pause) => pauses.push(pause))
  return { server, client, errors, pauses }
}
