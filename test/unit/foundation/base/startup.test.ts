import { expect, onTestFinished, test } from 'vitest'
import type { Directives } from '../../../support/core/settings.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

function starting(directives: Directives = {}) {
  const core = new TestCore(directives)
  const problems = ['upstream: not connected yet']
  core.startup.begin([{ problems }])
  onTestFinished(() => core.startup.end())
  const page = () => core.connect({ transport: 'websocket', token: tokenFor({ channels: ['*'] }) })
  return { core, problems, page }
}

test.each(['readiness', 'the deadline', 'a stop'])('work waits until %s', async (end) => {
  const { core, problems } = starting()
  const client = core.connect()
  const published = core.publish('channel', Buffer.from('a'), Buffer.from('x'))
  core.clock.advance(2_900)
  expect(client.send('PING')).toBe('+PONG\r\n')
  expect(client.send('PUBLISH', 'a', 'x')).toBe('')
  expect(core.counters.messagesPublished).toBe(0)
  if (end === 'readiness') problems.pop()
  if (end === 'a stop') await core.stop()
  else core.clock.advance(end === 'readiness' ? 10 : 100)
  await client.settled()
  expect([client.read(), await published]).toEqual([':0\r\n', 0])
})

test('the wait does not count against auth-timeout', async () => {
  const { core, page } = starting({ 'auth-timeout': '1' })
  const [waiting, silent] = [page(), core.connect({ transport: 'websocket' })]
  core.clock.advance(3_000)
  await waiting.settled()
  core.clock.advance(1_000)
  expect([waiting.client.closed, silent.client.closed]).toEqual([false, true])
})

test('logins that are released together respect ws-max-connections-per-user', async () => {
  const { core, page } = starting({ 'ws-max-connections-per-user': '1' })
  const pages = [page(), page()]
  core.startup.end()
  for (const one of pages) await one.settled()
  expect(pages.map(({ client }) => client.closed)).toEqual([false, true])
})
