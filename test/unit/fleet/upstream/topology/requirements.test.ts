import { expect, test } from 'vitest'
import {
  stepsToPubSubOnly,
  storageProblemOf,
} from '../../../../../server/fleet/upstream/topology/requirements.ts'
import { NODE } from '../../../../support/upstream/fake-node.ts'
import { settingsOf, type Directives } from '../../../../support/core/settings.ts'

const NO_CONTROL = { 'upstream-control': 'no' }
const EVICTING = { maxmemory_policy: 'allkeys-lfu', maxmemory: '1000' }

function problemOf(version: string, info: Record<string, string>, directives: Directives = {}) {
  const facts = {
    node: NODE,
    role: 'master',
    mode: 'standalone',
    version,
    info: new Map(Object.entries(info)),
  }
  const settings = settingsOf({ upstream: 'redis://127.0.0.1', ...directives })
  return storageProblemOf(facts, stepsToPubSubOnly(settings))
}

test.each<[string, string, Record<string, string>]>([
  ['is Redis 6.2.6, which cannot run', '6.2.6', {}],
  ['is Dragonfly, which cannot run', '7.4.0', { dragonfly_version: 'df-v1.30.0' }],
  ['is Dragonfly, which cannot run', '6.2.11', { dragonfly_version: 'df-v1.10.0' }],
  ['has maxmemory-policy allkeys-lfu', '7.0.0', EVICTING],
  ['has maxmemory-policy allkeys-lru', '7.0.0', { maxmemory_policy: 'allkeys-lru' }],
])('a node that %s (%s) is accepted for Pub/Sub only', (cause, version, info) => {
  expect(problemOf(version, info)).toContain(cause)
  expect(problemOf(version, info, { ...NO_CONTROL, history: 'a:*' })).toContain(cause)
  expect(problemOf(version, info, { ...NO_CONTROL, presence: 'a:*' })).toContain(cause)
  expect(problemOf(version, info, NO_CONTROL)).toBeUndefined()
})

test.each<[string, Record<string, string>]>([
  ['7.0.0', { ...EVICTING, maxmemory: '0' }],
  ['10.0.0', { ...EVICTING, maxmemory_policy: 'volatile-lru' }],
  ['', {}],
])('version %j with %j may hold keys', (version, info) => {
  expect(problemOf(version, info)).toBeUndefined()
})

test('the remedy lists what this configuration has to give up', () => {
  expect(problemOf('6.2.6', {}, { presence: 'a:*' })).toMatch(
    /use Redis 7\.0 or later, or Valkey\. For Pub\/Sub only, set 'upstream-control no' and remove the presence rules$/,
  )
})
