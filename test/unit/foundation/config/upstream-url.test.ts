import { expect, test } from 'vitest'
import { loadConfig } from '../../../../server/foundation/config/load.ts'
import { Config } from '../../../../server/foundation/config/store.ts'
import {
  namespaceOf,
  upstreamCredentials,
  upstreamOf,
} from '../../../../server/fleet/upstream/settings.ts'
import { folderWith } from '../../../support/folder.ts'

test.each([
  ['redis://default:canary@host:6379/1', undefined, 'canary', 'default/1'],
  ['rediss://:canary@host/0', undefined, 'canary', 'default'],
  ['valkeys://a%40b:canary%2F%3a@host/', 'a@b', 'canary/:', 'default'],
  ['redis://app:canary@/?#:%x@host?family=0', 'app', 'canary@/?#:%x', 'default'],
  ['redis+sentinel://app:canary@host/main', 'app', 'canary', 'default'],
])('%s works as given, and its password is not shown', (url, user, password, namespace) => {
  const config = new Config(
    loadConfig({ argv: [], env: { RESPCAST_CONF_UPSTREAM: url }, cwd: '/' }),
  )
  expect(upstreamCredentials(config)).toEqual({ user, password })
  expect(upstreamOf(config).nodes).toMatchObject([{ host: 'host' }])
  expect(namespaceOf(config)).toBe(namespace)
  expect(
    JSON.stringify([config.get(['*']), config.text('upstream'), config.rewrite('', [])]),
  ).not.toContain('canary')
})

test('the login in a file survives CONFIG REWRITE, and does not follow to another upstream', () => {
  const text = 'upstream redis://:canary@host\n'
  const cwd = folderWith({ 'a.conf': text })
  const load = (...more) => new Config(loadConfig({ argv: ['a.conf', ...more], env: {}, cwd }))
  expect(load().rewrite(text, [])).toBe(text)
  expect(upstreamCredentials(load('--upstream', 'redis://other'))).toBeUndefined()
})
