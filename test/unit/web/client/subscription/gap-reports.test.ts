import { expect, onTestFinished, test, vi } from 'vitest'
import { PresenceStore, subscriptionGroup } from '../../../../../web/bindings/store/index.ts'
import { systemClock } from '../../../../../web/client/browser-environment.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { connected, pass } from '../../../../support/client/loads-bed.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'

const ignore = () => {}
const inStore = (names, options) => (client) =>
  subscriptionGroup(client)(names, options).subscribe(ignore)

/** @returns The errors after two reconnects. */
async function errorsOf(subscribe, { server, client, errors } = connected()) {
  subscribe(client)
  for (const _ of 'ab') await pass(1000).then(() => server.closeAll())
  await pass(1000)
  return errors
}

test.each(
  Object.entries({
    'a handler': (client) => client.subscribe('b', ignore),
    'a pattern': (client) => client.psubscribe('b*', ignore),
    'a list': (client) => client.subscribe(['b', 'c'], ignore),
    'a named event': (client) => client.subscribe('b', { on: { moved: ignore } }),
    'a listener': (client) => client.subscribe('b').addEventListener('message', ignore),
    'a loop': (client) => void Array.fromAsync(client.subscribe('b')),
    'a binding': inStore('b', { onMessage: ignore }),
    'a binding with a list': inStore(['b', 'c'], { onMessage: ignore }),
  }),
)('each gap of %s that nothing handles is one error', async (_name, subscribe) => {
  const error = { code: 'ERR_GAP', message: expect.stringMatching(/"b.*onChange/) }
  expect(await errorsOf(subscribe)).toMatchObject([error, error])
})

test.each(
  Object.entries({
    onChange: (client) => client.subscribe('b', ignore, { onChange: ignore }),
    onStale: (client) => client.subscribe('b', ignore, { onStale: ignore }),
    'on.gap': (client) => client.subscribe('b', ignore, { on: { gap: ignore } }),
    'a gap listener': (client) => client.subscribe('b', ignore).addEventListener('gap', ignore),
    "the client's gap listener": (client) =>
      client.on('gap', ignore) && client.subscribe('b', ignore),
    'a history to resume from': (client) => client.subscribe('a', ignore, { from: 'now' }),
    'no reader': (client) => client.subscribe('b'),
    "a binding's onStale": inStore('b', { onMessage: ignore, onStale: ignore }),
    'a binding without a reader': inStore('b', {}),
    'a binding for a list without a reader': inStore(['b'], {}),
    'only presence': (client) => new PresenceStore(client, 'b', { join: true }).subscribe(ignore),
  }),
)('a subscription with %s causes no error', async (_name, subscribe) => {
  const errors = await errorsOf(subscribe)
  expect(errors.filter(({ code }) => code === 'ERR_GAP')).toEqual([])
})

test.each([['b'], [['b']]])(
  "a binding's on.gap for %j gets the gaps, and no event of that name",
  async (names) => {
    const [scene, gap] = [connected(), vi.fn<() => void>()]
    expect(await errorsOf(inStore(names, { onMessage: ignore, on: { gap } }), scene)).toEqual([])
    scene.server.publish('b', '{"event":"gap"}')
    await pass(0)
    const call = [{ spanMs: expect.any(Number) }]
    expect(gap.mock.calls).toEqual([call, call])
  },
)

test('without an error listener, it is printed once', async () => {
  connected()
  const print = vi.spyOn(console, 'error').mockImplementation(ignore)
  onTestFinished(() => print.mockRestore())
  const server = new TestServer()
  const client = memoryClient(server.WebSocket, undefined, { clock: systemClock })
  onTestFinished(() => client.close())
  await errorsOf(() => client.subscribe('b', ignore), { server, client })
  expect(print.mock.calls).toMatchObject([[{ code: 'ERR_GAP' }]])
})
