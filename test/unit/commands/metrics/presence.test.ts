import { expect, test } from 'vitest'
import { takeCensus } from '../../../../server/commands/stats/census.ts'
import { Metrics } from '../../../../server/commands/metrics/metrics.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

test('INFO, the metrics and the client listings report members and watches', async () => {
  const core = new TestCore({ presence: [['room:*']] })
  const token = tokenFor({ subscribe: ['room:*'] })
  for (let tab = 0; tab < 2; tab++) {
    core.connect({ transport: 'websocket', token }).send('SUBSCRIBE', 'room:1', 'room:2')
  }
  const watcher = core.connect({ protocol: 3 })
  const id = watcher.send('CLIENT', 'ID').slice(1, -2)
  for (const room of ['room:1', 'room:3', 'room:4']) watcher.send('PRESENCE', 'WATCH', room)

  const admin = core.connect()
  const info = admin.send('INFO')
  const metrics = await new Metrics(core).scrape()
  const census = await takeCensus([watcher.client], core.scheduler)
  const expected = { rules: 1, members: 2, rooms: 2, watchers: 3, available: 1 }
  for (const [name, value] of Object.entries(expected)) {
    expect(info).toContain(`presence_${name}:${value}\r\n`)
    expect(metrics).toContain(`\nrespcast_presence_${name} ${value}\n`)
  }
  expect(census.subscriptions.watch).toBe(3)
  expect(census.largest.tcp.subscriptions).toBe(3)
  expect(admin.send('CLIENT', 'LIST', 'ID', id)).toContain(' pwatch=3\n')
  expect(admin.send('RESPCAST', 'SUBSCRIPTIONS', id)).toMatch(/watched.*room:1.*room:3.*room:4/s)
})

test('plain INFO has no presence section without a rule', () => {
  expect(new TestCore().connect().send('INFO')).not.toContain('# Presence')
})
