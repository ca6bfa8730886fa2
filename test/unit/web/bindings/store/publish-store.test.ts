import { expect, onTestFinished, test } from 'vitest'
import { TEXTS } from '../../../../../web/bindings/store/error-text.ts'
import { publishStore } from '../../../../../web/bindings/store/publish-store.ts'
import type { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'
import { sessionBed } from '../../../../support/client/session-bed.ts'

function bed(name: string | null = 'room') {
  const { server, options, printed } = sessionBed()
  const client = memoryClient(server.WebSocket, { ...options, lazy: true })
  onTestFinished(() => client.close())
  const { snapshot, subscribe } = publishStore(client, name)
  return { server, printed, subscribe, state: snapshot }
}

test.each<[string | undefined, (server: TestServer) => void, number?]>([
  [undefined, (server) => server.loseReply()],
  ['No links', (server) => server.onPublish('room', () => ({ reject: 'No links' }))],
  [TEXTS.readOnly, (server) => server.deny('room')],
  [TEXTS.offline, (server) => server.stop(), 10],
])('a publish ends with the error %s', async (error, prepare, timeoutMs = 60_000) => {
  const { server, state, printed } = bed()
  prepare(server)
  const outcome = state().publish('a', { timeoutMs })
  expect(state().pending).toBe(true)
  expect(await outcome).toBe(!error)
  expect(state()).toMatchObject({ error, pending: false })
  expect([server.published.length, printed]).toEqual([error ? 0 : 1, []])
})

test('an error stops naming an outage that has ended', async () => {
  const { server, state, subscribe } = bed()
  const shown: (string | undefined)[] = []
  onTestFinished(subscribe(() => shown.push(state().error)))
  server.stop()
  await state().publish('a', { timeoutMs: 10 })
  server.start()
  await expect
    .poll(() => shown, { timeout: 20_000 })
    .toEqual([undefined, TEXTS.offline, TEXTS.failed])
})

test('an error outlasts a concurrent success, until the next call', async () => {
  const { server, state } = bed()
  let calls = 0
  server.onPublish('room', () => (calls++ === 0 ? { reject: 'No' } : undefined))
  const { publish } = state()
  expect(await Promise.all([publish('a'), publish('b')])).toEqual([false, true])
  expect(state()).toMatchObject({ error: 'No', cause: { prefix: 'REJECTED' } })
  await publish('c')
  expect(state()).toMatchObject({ error: undefined, cause: undefined })
})

test.each([
  ['room', {}],
  [null, 'a'],
])('a bug is printed too: channel %s, data %j', async (name, data) => {
  const { state, printed } = bed(name)
  expect(await state().publish(data)).toBe(false)
  expect([state().error, printed]).toEqual([TEXTS.failed, [expect.stringContaining('TypeError')]])
})
