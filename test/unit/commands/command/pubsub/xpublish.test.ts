import { expect, test } from 'vitest'
import { RETRY_PING } from '../../../../../shared/protocol/retry-window.ts'
import { coreWithUpstream } from '../../../../support/upstream/fake-broker.ts'
import { command, TestCore } from '../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'

test('a repeat gets the first reply and is not delivered, until the window ends', () => {
  const core = new TestCore()
  const [subscriber, first, second] = [core.connect(), core.connect(), core.connect()]
  subscriber.send('SUBSCRIBE', 'a')
  expect(first.send('XPUBLISH', '\xff', 'a', 'x')).toBe(':1\r\n')
  subscriber.send('PSUBSCRIBE', '*')
  core.clock.advance(299_999)
  expect([second.send('XPUBLISH', '\xff', 'a', 'x'), subscriber.read()]).toEqual([':1\r\n', ''])
  expect(core.counters).toMatchObject({ messagesPublished: 1, publishRepeats: 1 })
  core.clock.advance(1)
  expect(second.send('XPUBLISH', '\xff', 'a', 'x')).toBe(':2\r\n')
})

test.each([
  [['k', 'b', 'x'], /^-KEYREUSED /],
  [['k', 'a', 'y'], /^-KEYREUSED /],
  [['k', 'ax', ''], /^-KEYREUSED /],
  [['', 'a', 'x'], /^-ERR the id of XPUBLISH must have 1 to 255 bytes, and has 0/],
  [['k'.repeat(256), 'a', 'x'], /^-ERR the id of XPUBLISH .* has 256/],
  [['k'.repeat(255), 'a', 'x'], /^:0/],
  [['a', 'x'], /^-ERR wrong number of arguments for 'xpublish'/],
])('after XPUBLISH k a x, row %# gets its reply', (args, reply) => {
  const client = new TestCore().connect()
  client.send('XPUBLISH', 'k', 'a', 'x')
  expect(client.send('XPUBLISH', ...args)).toMatch(reply)
})

test.each([
  '+publish &a',
  '+publish &b',
  '+@pubsub &a',
  '+@all -publish &a',
  '+@all -@pubsub +spublish &a',
  '+publish|a &*',
  '+publish|k &*',
  '+xpublish &a',
  '+@all -xpublish &a',
  '+@fast &a',
])('is allowed exactly where PUBLISH is under %s', async (rules) => {
  const core = new TestCore()
  for (const name of ['u', 'role:r', 'jwt:bounded']) core.setUser(name, `on resetchannels ${rules}`)
  core.setUser('u', 'nopass')
  const logins = [
    ['u', 'x'],
    ['jwt', tokenFor({ roles: ['r'] })],
    ['jwt', tokenFor({ publish: ['*'] }, { sub: 'bounded' })],
  ]
  for (const login of logins) {
    const client = core.connect()
    expect(await client.sendAndWait('AUTH', ...login)).toBe('+OK\r\n')
    expect(client.send('XPUBLISH', 'k', 'a', 'x')).toBe(client.send('PUBLISH', 'a', 'x'))
  }
  expect(core.connect().send('ACL', 'LIST')).not.toContain('xpublish')
})

test.each([
  [{ 'http-idempotency-window': '0' }, [], /^-ERR XPUBLISH is disabled/],
  [{ 'rename-command': [['PUBLISH', 'SECRET']] }, [], /^-ERR unknown command/],
  [{}, ['MULTI'], /^-ERR Command not allowed inside a transaction/],
])('is rejected with %j %j', (directives, before, error) => {
  const client = new TestCore(directives).connect()
  for (const name of before) client.send(name)
  expect(client.send('XPUBLISH', 'k', 'a', 'x')).toMatch(error)
})

test('pipelined replies keep their order while a repeat waits for the first answer', () => {
  const { server, upstream } = coreWithUpstream()
  const client = server.connect()
  const once = command('XPUBLISH', 'k', 'a', 'x')
  client.write(Buffer.concat([once, command('PUBLISH', 'a', 'y'), once]))
  expect(upstream.inFlight.map(({ payload }) => payload)).toEqual(['x', 'y'])
  upstream.answer(3)
  upstream.answer(4)
  expect([client.read(), server.counters.messagesPublished]).toEqual([':3\r\n:4\r\n:3\r\n', 2])
})

test('a PING can ask for the retry window', () => {
  const core = new TestCore({ 'http-idempotency-window': '7' })
  const echo = `$${RETRY_PING.length}\r\n${RETRY_PING}\r\n`
  expect(core.connect({ protocol: 3 }).send('PING', RETRY_PING)).toBe(
    `>2\r\n$5\r\nretry\r\n:7000\r\n${echo}`,
  )
  expect(core.connect().send('PING', RETRY_PING)).toBe(echo)
})
