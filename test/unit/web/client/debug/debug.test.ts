import { expect, onTestFinished, test, vi } from 'vitest'
import type { ConnectOptions } from '../../../../../web/client/options.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'

test.each<ConnectOptions>([
  { token: 'secret' },
  { token: 'secret', tokenInBand: true },
  { login: { user: 'ops', password: 'secret' } },
])('the log tells states and traffic, and no credential or payload: %j', async (options) => {
  const server = new TestServer()
  server.deny('staff')
  const lines: string[] = []
  const client = memoryClient(server.WebSocket, { ...options, debug: (line) => lines.push(line) })
  await client.subscribe('news').ready
  await client.publish('news', 'secret')
  await Promise.allSettled([
    client.call('PING', 'secret'),
    client.call('ACL', 'SETUSER', 'ops', '>secret'),
    client.subscribe('staff').ready,
  ])
  client.close()
  const offered = options.login || options.tokenInBand ? [] : ['> TRY SUBSCRIBE "news"']
  const start = ['connecting', 'open ws://test/ws', ...offered, 'authenticating']
  expect(lines.slice(0, start.length)).toEqual(start)
  expect(lines).toEqual(
    expect.arrayContaining([
      '> SUBSCRIBE "news"',
      '< subscribe "news" 1',
      '> PUBLISH "news" (6 bytes)',
      '< message "news" (6 bytes)',
      '> ACL ...',
      '< error NOPERM',
      'denied channel "staff": NOPERM',
      'closed: 1000 closed',
    ]),
  )
  expect(lines.join()).not.toContain('secret')
})

test('the log does not count as handling a denial, whose reason is still printed', async () => {
  const printed = vi.spyOn(console, 'error').mockImplementation(() => undefined)
  onTestFinished(() => printed.mockRestore())
  const server = new TestServer()
  server.deny('staff')
  const client = memoryClient(server.WebSocket, { token: 'any', debug: () => undefined })
  client.subscribe('staff', () => undefined)
  await client.subscribe('news').ready
  await client.call('PING')
  client.close()
  expect(printed.mock.calls.join()).toMatch(/^DeniedError: staff: NOPERM /)
})
