import { expect, test } from 'vitest'
import { RETRY_PING } from '../../../../../shared/protocol/retry-window.ts'
import { coreWithUpstream } from '../../../../support/upstream/fake-broker.ts'
import { command, TestCore } from '../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'

/** One message to each channel. Its id and payload are its position. */
const pipeline = (...channels) =>
  Buffer.concat(
    channels.map((channel, at) =>
      command('XPUBLISH', `${at}`, ...(at > 0 ? ['AFTER', `${at - 1}`] : []), channel, `${at}`),
    ),
  )

const codesOf = (replies) => replies.match(/(?<=^[-:])\w+/gm).join(' ')

async function pageOf(core) {
  const page = core.connect({ transport: 'websocket', token: tokenFor({ channels: ['room:*'] }) })
  await page.settled()
  page.read()
  return page
}

test.each([
  ['room:passed', '0 0 0 0', '0123'],
  ['room:dropped', '0 0 0 0', '0123'],
  ['room:rejected', '0 REJECTED SKIPPED SKIPPED', '01'],
  ['room:failed', '0 TRYAGAIN SKIPPED SKIPPED', '01'],
  ['room:slow', '0 0 SKIPPED SKIPPED', '01'],
  ['denied', '0 NOPERM SKIPPED SKIPPED', '0'],
])('a pipeline with %s in second place gets %s', async (second, codes, hooked) => {
  const core = new TestCore({ 'publish-hook-timeout': '5000' })
  const answers = {
    'room:dropped': { drop: true },
    'room:rejected': { reject: 'no' },
    'room:failed': { typo: true },
  }
  let seen = ''
  core.hooks.add('*', 'onPublish', ({ channel, payload }) => {
    seen += payload
    if (channel === 'room:slow') core.clock.advance(2000)
    return answers[channel]
  })
  const page = await pageOf(core)
  page.write(pipeline('room:1', second, 'room:1', 'room:1'))
  await page.settled()
  expect([codesOf(page.read()), seen]).toEqual([codes, hooked])
})

test.each([
  [3, '3 4'],
  ['TRYAGAIN not published', 'TRYAGAIN SKIPPED'],
  ['TRYAGAIN unknown whether published', 'TRYAGAIN SKIPPED'],
])('waits for the upstream to answer %s to the previous message', async (answer, codes) => {
  const { server, upstream } = coreWithUpstream()
  const client = server.connect()
  client.write(pipeline('a', 'a'))
  expect(upstream.inFlight.map(({ payload }) => payload)).toEqual(['0'])
  upstream.answer(answer)
  await client.settled()
  if (upstream.inFlight.length > 0) upstream.answer(4)
  expect(codesOf(client.read())).toBe(codes)
})

test('a skipped message is not logged as a denial, and keeps its id', async () => {
  const core = new TestCore()
  const page = await pageOf(core)
  expect(page.send('XPUBLISH', 'b', 'AFTER', 'a', 'denied', 'x')).toMatch(/^-SKIPPED /)
  expect(core.connect().send('ACL', 'LOG')).toBe('*0\r\n')
  expect(page.send('XPUBLISH', 'b', 'room:1', 'y')).toBe(':0\r\n')
})

test('a message is the same with and without AFTER', () => {
  const core = new TestCore()
  const [first, second] = [core.connect(), core.connect()]
  first.write(pipeline('a', 'a'))
  expect(second.send('XPUBLISH', '1', 'a', '1')).toBe(':0\r\n')
  second.write(pipeline('a', 'a', 'a'))
  expect(codesOf(second.read())).toBe('0 0 0')
  expect(core.counters).toMatchObject({ messagesPublished: 3, publishRepeats: 3 })
})

test.each([
  ['after 16', /^:0/],
  ['AFTER 1', /^:0/],
  ['AFTER 0', /^-SKIPPED /],
  ['BEFORE 1', /^-ERR syntax error/],
  ['AFTER', /^-ERR wrong number of arguments for 'xpublish'/],
  ['AFTER 1 2', /^-ERR wrong number of arguments for 'xpublish'/],
])('after the first messages of 17 pipelines, %s gets %s', (words, reply) => {
  const client = new TestCore().connect()
  for (let id = 0; id <= 16; id++) client.send('XPUBLISH', `${id}`, 'a', 'x')
  expect(client.send('XPUBLISH', 'k', ...words.split(' '), 'a', 'x')).toMatch(reply)
})

test('only the last attempt of the previous message counts', () => {
  const client = new TestCore().connect()
  client.send('XPUBLISH', '0', 'other', 'x')
  client.write(pipeline('a', 'a'))
  expect(codesOf(client.read())).toBe('KEYREUSED SKIPPED')
})

test.each([
  [{}, '64 65536'],
  [{ 'ws-publish-rate': '50', 'ws-command-rate': '100', 'ws-input-rate': '1mb' }, '25 65536'],
  [{ 'ws-command-rate': '9', 'ws-max-payload': '2kb' }, '5 2048'],
  [{ 'ws-publish-rate': '1', 'ws-input-rate': '1001' }, '2 501'],
])('with %j, offers a pipeline of %s', async (directives, limits) => {
  const page = await pageOf(new TestCore(directives))
  expect(codesOf(page.send('PING', RETRY_PING).split('pipeline')[1])).toBe(limits)
})

test.each([
  ['room:1', undefined],
  ['denied', 'rate-limited'],
])('holds a long pipeline to %s to the rate, and closes with %s', async (channel, cause) => {
  const core = new TestCore({ 'ws-publish-rate': '10' })
  const page = await pageOf(core)
  page.write(pipeline(...Array(300).fill(channel)))
  for (let step = 0; step < 150; step++) core.clock.advance(100)
  expect(page.client.closeCause?.name).toBe(cause)
  expect(core.counters.messagesPublished).toBe(cause ? 0 : 171)
})
