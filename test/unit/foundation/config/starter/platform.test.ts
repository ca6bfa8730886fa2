import { expect, test } from 'vitest'
import { checkWrittenFiles } from '../../../../../server/host/cli/written-files.ts'
import { loadConfig } from '../../../../../server/foundation/config/load.ts'
import { Config } from '../../../../../server/foundation/config/store.ts'
import { valueWarnings } from '../../../../../server/foundation/config/warnings/value-warnings.ts'
import { folderWith } from '../../../../support/folder.ts'
import { ADMIN, VARIABLES } from '../../../../support/platform/variables.ts'

const platform = (env = {}, ...argv) =>
  new Config(loadConfig({ argv: ['--platform', ...argv], env: { ...VARIABLES, ...env }, cwd: '/' }))
const rulesOf = (config, user) => config.lines('user').find(([name]) => name === user)
const REDIS = { REDIS_URL: 'redis://default:canary@cache:6379/1' }

test.each([
  [
    {},
    {
      port: '0',
      'admin-port': '0',
      'http-port': '8080',
      'http-admin-users': '',
      'token-log-file': '',
    },
  ],
  [{}, { 'trusted-proxy-hops': '1', 'client-ip-header': '', 'ws-max-connections-per-ip': '256' }],
  [{ PORT: '10000\r\n' }, { 'http-port': '10000' }],
  [{ PORT: '10000', RESPCAST_CONF_HTTP_PORT: '9' }, { 'http-port': '9' }],
  [REDIS, { upstream: 'redis://cache:6379/1', 'upstream-password': '(redacted)' }],
  [{ REDIS_URL: `"${REDIS.REDIS_URL}"` }, { upstream: 'redis://cache:6379/1' }],
  [
    { ...REDIS, RESPCAST_CONF_UPSTREAM: 'redis://other' },
    { upstream: 'redis://other', 'upstream-password': '' },
  ],
  [
    { ...REDIS, RESPCAST_CONF_UPSTREAM: '' },
    { upstream: '', 'upstream-password': '' },
  ],
  [
    { RESPCAST_ORIGINS: 'https://a.example, https://b.example,' },
    { 'ws-allowed-origins': 'https://a.example https://b.example' },
  ],
  [{ RESPCAST_JWT_ISSUER: 'shop' }, { 'jwt-issuer': 'shop', 'jwt-audience': 'respcast' }],
  [{ RESPCAST_JWT_SECRET: '', RESPCAST_CONF_JWT_ALGORITHMS: 'RS256' }, { 'jwt-secret': '' }],
  [{ RESPCAST_CONF_JWT_SECRET_FILE: 'secret' }, { 'jwt-secret': '' }],
  [{ RESPCAST_CONF_DIR: '/data' }, { 'history-save': 'yes', 'token-log-file': 'token.log' }],
  [{ FLY_APP_NAME: 'push' }, { 'client-ip-header': 'fly-client-ip' }],
  [{ RENDER: 'true', RESPCAST_CONF_TRUSTED_PROXY_HOPS: '3' }, { 'client-ip-header': '' }],
  [{ RESPCAST_CONF_TRUSTED_PROXIES: '10.0.0.0/8' }, { 'trusted-proxy-hops': '0' }],
  [ADMIN, { 'http-admin-users': 'admin' }],
])('%j gives %j', (env, expected) => {
  expect(Object.fromEntries(platform(env).get(Object.keys(expected)))).toEqual(expected)
})

test.each([{}, { REDIS_URL: '', REDIS_HOST: 'redis' }, { ...REDIS, RESPCAST_CONF_UPSTREAM: '' }])(
  'with %j it does not start, because a deploy would forget its bans',
  (env) => {
    expect(() => checkWrittenFiles(platform(env))).toThrow(/Set REDIS_URL .*or RESPCAST_CONF_DIR/)
  },
)

test('it starts with a Redis, with a disk, or by choice with neither', () => {
  for (const env of [
    REDIS,
    { RESPCAST_CONF_DIR: folderWith() },
    { RESPCAST_CONF_TOKEN_LOG_FILE: '' },
  ])
    expect(() => checkWrittenFiles(platform(env))).not.toThrow()
})

test('its waits at a stop add up to less than 8 s', () => {
  const waits = platform(REDIS)
    .get(['drain-*', 'stop-timeout'])
    .map(([, value]) => Number(value))
  expect(waits).toEqual([1, 2, 4])
})

test('without the flag, the variables mean nothing', () => {
  const config = new Config(
    loadConfig({ argv: [], env: { ...VARIABLES, ...REDIS, PORT: '1' }, cwd: '/' }),
  )
  expect(config.changed()).toEqual([])
})

test.each([
  ['a:*,b', '&a:* &b &bench:*'],
  ['"a:*, &b,"\r\n', '&a:* &b &bench:*'],
  ['a,*', '&*'],
  ['+@all', '&+@all &bench:*'],
])('the channels %j become %s', (text, rules) => {
  expect(
    rulesOf(platform({ RESPCAST_CHANNELS: text }), 'browsers').filter((rule) =>
      rule.startsWith('&'),
    ),
  ).toEqual(rules.split(' '))
})

test('a user line replaces one user, and an ACL file all', () => {
  const config = platform({ RESPCAST_PASSWORD: undefined }, '--user', 'backend', 'off')
  expect(config.lines('user').map(([name]) => name)).toEqual([
    'backend',
    'default',
    'role:member',
    'browsers',
  ])
  expect(
    platform({ RESPCAST_CHANNELS: undefined }, '--aclfile', 'users.acl').lines('user'),
  ).toEqual([])
})

test.each([
  ...Object.keys(VARIABLES).map((name) => [name, undefined, /not set|no channel/]),
  ...['RESPCAST_JWT_SECRET', 'RESPCAST_PASSWORD', 'RESPCAST_ADMIN_PASSWORD'].flatMap((name) => [
    [name, 'canary', /shorter than/],
    [name, `"${'canary'.repeat(9)}"`, /quotes/],
    [name, `${'canary'.repeat(9)} `, /white space/],
  ]),
  ['RESPCAST_ORIGINS', 'app.example', /no scheme/],
  ['RESPCAST_CHANNELS', 'user:{sub}', /only in roles/],
  ['RESPCAST_CHANNELS', '"a,b', /Write a,b/],
  ['RESPCAST_JWT_SECRET', '${canary}', /not expanded/],
  ['PORT', 'http', /integer/],
])('%s=%j is rejected by its name', (name, value, reason) => {
  for (const part of [`environment ${name}: `, reason, /^(?!.*canary)/])
    expect(() => platform({ [name]: value })).toThrow(part)
})

test.each([
  [REDIS, []],
  [{ RESPCAST_CONF_DIR: '/data' }, []],
  [{ REDIS_URL: 'rediss://cache', RESPCAST_CONF_UPSTREAM_TLS_VERIFY: 'no' }, [/not verified/]],
])('%j warns of %s', (env, warnings) => {
  expect(valueWarnings(platform(env)).map(({ text }) => text)).toEqual(
    warnings.map((text) => expect.stringMatching(text)),
  )
})
