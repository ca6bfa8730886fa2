import { expect, onTestFinished, test, vi } from 'vitest'
import { createBackend, defineChannels } from '../../../server/backend/index.ts'
import { listening } from '../../support/application/backend-library.ts'
import { printedLines, startApplication, tokenRequest } from '../../support/application/declared.ts'

/** Channels whose schema takes as many milliseconds as a message says, on the clock only. `seen` has the messages. */
function declare() {
  const now = performance.now.bind(performance)
  const seen = []
  const spy = vi.spyOn(performance, 'now')
  onTestFinished(() => spy.mockRestore())
  const validate = (value) => {
    seen.push(value)
    spy.mockImplementation(() => now() + seen.reduce((sum, ms) => sum + ms))
    return { value }
  }
  const schema = { '~standard': { version: 1, validate } }
  const open = { guests: true, subscribe: () => true, publish: () => true }
  return { seen, channels: defineChannels({ room: { schema, ...open } }) }
}

/** Each message has a connection and a token of its own. @returns Its status. */
async function publish({ origin, route }, user, address, ms) {
  const token = await (await route(tokenRequest(['room'], user))).text()
  const headers = { authorization: `Bearer ${token}`, 'x-forwarded-for': address }
  const init = { method: 'POST', headers, body: `${ms}` }
  return (await fetch(`${origin}/respcast/publish/room`, init)).status
}

test("an embedded schema's time is charged to the user, and to the address of a guest", async () => {
  const { seen, channels } = declare()
  const directives = { 'trusted-proxies': '127.0.0.1' }
  const application = await startApplication(channels, { directives })
  printedLines()
  for (const [user, address, ms, status] of [
    ['ann', '192.0.2.1', 3_000, 200],
    ['ann', '192.0.2.2', 1, 503],
    ['bob', '192.0.2.1', 0, 200],
    ['', '192.0.2.1', 3_000, 200],
    ['', '192.0.2.1', 1, 503],
    ['', '192.0.2.2', 0, 200],
  ])
    expect([user, address, await publish(application, user, address, ms)]).toEqual([
      user,
      address,
      status,
    ])
  expect(seen).toEqual([3_000, 0, 3_000, 0])
})

test('hook() of a backend charges the user too, and logs nothing', async () => {
  const { seen, channels } = declare()
  const secret = `whsec_${Buffer.alloc(32, 7).toString('base64')}`
  const onError = vi.fn<() => void>()
  const hook = createBackend({ channels, hookSecret: secret }).hook(undefined, { onError })
  const url = await listening((...args) => hook(...args))
  const application = await startApplication(defineChannels({ room: { publish: () => true } }), {
    directives: { 'publish-hook': [['room', url]], 'publish-hook-secret': secret },
  })
  printedLines()
  const send = (user, ms) => publish(application, user, '192.0.2.1', ms)
  expect([await send('ann', 1_500), await send('ann', 1), await send('bob', 0)]).toEqual([
    200, 503, 200,
  ])
  expect([seen, onError.mock.calls]).toEqual([[1_500, 0], []])
})
