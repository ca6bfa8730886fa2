import { expect, test } from 'vitest'
import { Metrics } from '../../../../server/commands/metrics/metrics.ts'
import { HistoryBed } from '../../../support/core/history-bed.ts'
import { command, TestCore } from '../../../support/core/test-core.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

async function scraped(core: TestCore): Promise<string[]> {
  return (await new Metrics(core).scrape()).split('\n')
}

function page(core: TestCore) {
  const client = core.connect({ transport: 'websocket', token: tokenFor({ channels: ['*'] }) })
  client.read()
  return client
}

test('INFO and the metrics report the work of a hook, and CONFIG RESETSTAT resets its counters', async () => {
  const core = new TestCore({ 'publish-hook-max-calls': '1' })
  core.hooks.add('room:*', 'onPublish', ({ payload }) => {
    if (payload === 'hang') return new Promise(() => {})
    core.clock.advance(250)
    return JSON.parse(payload)
  })
  for (const payload of ['{}', '{}', '{"reject":"no"}', 'invalid']) {
    await page(core).sendAndWait('PUBLISH', 'room:1', payload)
  }
  for (let at = 0; at < 3; at++) page(core).write(command('PUBLISH', 'room:1', 'hang'))

  const admin = core.connect()
  expect(admin.send('INFO')).toContain(
    '# Hooks\r\nhooks:1\r\nhook0:name=room:*,passed=2,replaced=0,dropped=0,rejected=1,failed=1,timeout=0,overloaded=0,' +
      'calls=4,usec=1000000,in_flight=1,waiting=2\r\n',
  )
  expect(await scraped(core)).toEqual(
    expect.arrayContaining([
      'respcast_hook_messages_total{hook="room:*",outcome="passed"} 2',
      'respcast_hook_messages_total{hook="room:*",outcome="timeout"} 0',
      'respcast_hook_call_seconds_sum{hook="room:*"} 1',
      'respcast_hook_call_seconds_count{hook="room:*"} 4',
      'respcast_hook_calls_in_flight{hook="room:*"} 1',
      'respcast_hook_waiting_messages{hook="room:*"} 2',
    ]),
  )

  admin.send('CONFIG', 'RESETSTAT')
  expect(admin.send('INFO', 'hooks')).toMatch(/name=room:\*(,\w+=0){9},in_flight=1,waiting=2\r/)
})

test('every hook has a name of its own, which breaks neither INFO nor the metrics', async () => {
  const names = [
    ['a', 'a'],
    ['a #2', 'a #2'],
    ['a', 'a #3'],
    ['b\r\nhooks:9,failed=1', String.raw`b\x0d\x0ahooks:9\x2cfailed\x3d1`],
    ['\xff"', String.raw`\xff"`],
    ['z\xc3\xbc\xe2\x80\xa8', 'zü\\u{2028}'],
  ] as const
  const core = new TestCore()
  for (const [glob] of names) core.hooks.add(glob, 'onPublish', () => {})
  const info = Buffer.from(core.connect().send('INFO', 'hooks'), 'latin1').toString()
  expect([...info.matchAll(/^hook\d:name=(.*?),passed=0,/gm)].map(([, name]) => name)).toEqual(
    names.map(([, name]) => name),
  )
  expect((await scraped(core)).filter((line) => line.startsWith('respcast_hook_waiting'))).toEqual(
    names.map(([, name]) => `respcast_hook_waiting_messages{hook=${JSON.stringify(name)}} 0`),
  )
})

test('without a hook, plain INFO has no section and the metrics have no samples', async () => {
  const core = new TestCore()
  expect(core.connect().send('INFO')).not.toContain('# Hooks')
  expect((await scraped(core)).filter((line) => line.startsWith('respcast_hook_'))).toEqual([])
})

test('INFO and the metrics report repeats, evicted ids and blocked reads', async () => {
  const { core, publisher } = new HistoryBed({ 'publish-max-ids': '1' })
  for (const id of ['a', 'a', 'a', 'b']) publisher.send('XPUBLISH', id, 'news', 'x')
  core.connect().send('XREAD', 'BLOCK', '0', 'STREAMS', 'room:1', '$')
  expect(await scraped(core)).toEqual(
    expect.arrayContaining([
      'respcast_publish_repeats_total 2',
      'respcast_publish_ids_evicted_total 1',
      'respcast_history_blocked_reads 1',
      'respcast_blocked_clients 0',
    ]),
  )
  expect(publisher.send('INFO')).toMatch(
    /publish_repeats:2\r\npublish_ids_evicted:1\r\n.*history_blocked_reads:1\r/s,
  )
  publisher.send('CONFIG', 'RESETSTAT')
  expect(publisher.send('INFO')).toContain('publish_repeats:0\r\npublish_ids_evicted:0\r\n')
})
