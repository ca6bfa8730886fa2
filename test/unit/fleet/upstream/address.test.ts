import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { parseUpstream, type UpstreamAddress } from '../../../../server/fleet/upstream/address.ts'

const LOCAL = { host: '127.0.0.1', port: 6379 }

describe('The address of an upstream', () => {
  test.each<[string, UpstreamAddress]>([
    ['redis://127.0.0.1:6379', { kind: 'standalone', tls: false, nodes: [LOCAL] }],
    ['redis://127.0.0.1', { kind: 'standalone', tls: false, nodes: [LOCAL] }],
    ['redis://127.0.0.1/', { kind: 'standalone', tls: false, nodes: [LOCAL] }],
    ['redis://127.0.0.1:6379/0', { kind: 'standalone', tls: false, nodes: [LOCAL] }],
    [
      'REDISS://Redis.Example.:6380',
      { kind: 'standalone', tls: true, nodes: [{ host: 'redis.example.', port: 6380 }] },
    ],
    ['redis://[::1]', { kind: 'standalone', tls: false, nodes: [{ host: '::1', port: 6379 }] }],
    [
      'redis://[FE80::1%eth0]:7',
      { kind: 'standalone', tls: false, nodes: [{ host: 'fe80::1%eth0', port: 7 }] },
    ],
    [
      'redis+sentinel://a,b:26380,[::1]:26381/my-master.1',
      {
        kind: 'sentinel',
        tls: false,
        nodes: [
          { host: 'a', port: 26_379 },
          { host: 'b', port: 26_380 },
          { host: '::1', port: 26_381 },
        ],
        masterName: 'my-master.1',
      },
    ],
    [
      'rediss+sentinel://a/m',
      { kind: 'sentinel', tls: true, nodes: [{ host: 'a', port: 26_379 }], masterName: 'm' },
    ],
    [
      'redis+cluster://a:7001,a:7002',
      {
        kind: 'cluster',
        tls: false,
        nodes: [
          { host: 'a', port: 7001 },
          { host: 'a', port: 7002 },
        ],
      },
    ],
    ['rediss+cluster://a/', { kind: 'cluster', tls: true, nodes: [{ host: 'a', port: 6379 }] }],
  ])('%s is read', (text, address) => {
    expect(parseUpstream(text)).toEqual(address)
  })

  test.each([
    ['127.0.0.1:6379', /^missing or unknown URL scheme; use redis:\/\/host:port/],
    ['http://a', /^missing or unknown URL scheme/],
    ['redis+unix://a', /^missing or unknown URL scheme/],
    ['redis://', /^a host is missing/],
    ['redis://:6379', /^a host is missing/],
    ['redis+cluster://a,,b', /^a host is missing/],
    ['redis://::1', /put IPv6 addresses in brackets, as in redis:\/\/\[::1\]:6379$/],
    ['redis://fe80:0::1:6379', /put IPv6 addresses in brackets/],
    ['redis://[127.0.0.1]:6379', /^invalid hostname or IP address/],
    ['redis://[::1', /^invalid hostname/],
    ['redis://[]', /^invalid hostname/],
    ['redis://[::1]x:1', /^invalid hostname/],
    ['redis://127.0.0.256', /^invalid hostname/],
    ['redis://a b', /^invalid hostname/],
    ['redis://a\n', /^invalid hostname/],
    ['redis://b\xfccher', /^invalid hostname/],
    ['redis://a..b', /^invalid hostname/],
    ['redis://a:', /^the port must be a number from 1 to 65535/],
    ['redis://a:0', /^the port must be/],
    ['redis://a:65536', /^the port must be/],
    ['redis://a:6379x', /^the port must be/],
    ['redis://a/one', /^the path must be a database number/],
    ['redis://a?db=0', /^URL parameters are not supported/],
    ['redis://a/0#x', /^URL parameters are not supported/],
    ['redis://a,b', /^redis:\/\/ takes a single host; use redis\+sentinel:\/\/ .* redis\+cluster:/],
    ['redis+cluster://a/0', /^a cluster URL takes no name or database/],
    ['redis+cluster://a:1,A:1', /^duplicate host/],
    ['redis+sentinel://a,b,a:26379/m', /^duplicate host/],
    ['redis+sentinel://a,b,c', /^the master name is missing/],
    ['redis+sentinel://a/', /^the master name is missing/],
    ['redis+sentinel://a/m/0', /^invalid master name/],
    ['redis+sentinel://a/my master', /^invalid master name/],
    ['redis+sentinel://a/m%0D%0A', /^invalid master name/],
  ])('%j is refused with a remedy', (text, reason) => {
    expect(parseUpstream(text)).toMatch(reason)
  })

  test.each([
    'redis://:canary@a:6379',
    'redis://me:canary@a',
    'redis://me:can/ary@x?canary#canary@a',
    'redis+sentinel://me:canary@a,b/m',
    'rediss+cluster://a,me:canary@b',
    'http://me:canary@a',
  ])('%s holds a password: it is refused, and no part of it repeated', (text) => {
    const reason = parseUpstream(text)
    expect(reason).toMatch(
      /^the URL must not contain a password; set upstream-password-file instead/,
    )
    expect(reason).not.toMatch(/canary|me:/)
  })

  test('a user has a directive of its own, and may be a password in the wrong place', () => {
    expect(parseUpstream('redis://canary@a')).toBe(
      'the URL has a username but no password; write user:password@ or :password@, or set upstream-user and upstream-password-file',
    )
  })

  test.each(['me:canary@a:6379', 'canary', 'redis:/canary', 'canary://a', 'redis://a:canary'])(
    'of what cannot be read nothing is repeated: %s',
    (text) => {
      expect(parseUpstream(text)).toMatch(/^(?!.*canary)./)
    },
  )
})

test.each([
  ['prod:cache', 'prod:cache'],
  ['prod%3acache', 'prod:cache'],
  ['{eu}+a,b=100%', '{eu}+a,b=100%'],
  ['team%2Fcache%40eu', 'team/cache@eu'],
])('the Sentinel master name %s is read as %s', (path, masterName) => {
  expect(parseUpstream(`redis+sentinel://a/${path}`)).toMatchObject({ masterName })
})

describe('The Redis services in docs/reference/gateways.md', () => {
  const page = readFileSync(
    new URL('../../../../docs/reference/gateways.md', import.meta.url),
    'utf8',
  )
  const table = /^\| Service \|[^|]*\| `upstream` .*\n.*\n((?:\|.*\n)+)/m.exec(page)?.[1] ?? ''
  const kindsOf = new Map(
    table
      .trim()
      .split('\n')
      .map((row) => {
        const [, service = '', , urls = ''] = row.split('|')
        const parsed = [...urls.matchAll(/`(.*?)`/g)].map(([, url = '']) => parseUpstream(url))
        const kinds = parsed.map((one) =>
          typeof one === 'string' ? one : `${one.kind}${one.tls ? ' TLS' : ''}`,
        )
        return [service.trim(), kinds]
      }),
  )

  test('have URLs that select their topology', () => {
    expect(Object.fromEntries(kindsOf)).toEqual({
      'Redis 7.0, Valkey 8': ['standalone'],
      'Redis 6.2': ['standalone'],
      'Redis Cloud, Redis Software': ['standalone TLS', 'cluster TLS'],
      'Amazon ElastiCache, node-based': ['standalone TLS', 'cluster TLS'],
      'Amazon ElastiCache Serverless': ['cluster TLS'],
      'Amazon MemoryDB': ['cluster TLS'],
      'Azure Managed Redis, OSS clustering policy': ['cluster TLS'],
      'Azure Managed Redis, Enterprise or non-clustered policy': ['standalone TLS'],
      'Google Memorystore for Redis': ['standalone'],
      'Google Memorystore for Valkey': ['cluster', 'standalone'],
      Upstash: ['standalone TLS'],
      Dragonfly: ['standalone'],
    })
  })
})
