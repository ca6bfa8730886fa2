import { describe, expect, test } from 'vitest'
import { loadConfig } from '../../../../server/foundation/config/load.ts'
import { configOf, configOfFile, failureOf } from './support.ts'
import { folderWith } from '../../../support/folder.ts'
import { argvOf, settingsOf } from '../../../support/core/settings.ts'

describe('sources', () => {
  test('later ones win: defaults, file, environment, command line', () => {
    const config = configOfFile('timeout 1\nmaxclients 1\nport 1\n', ['--port', '3'], {
      RESPCAST_CONF_PORT: '2',
      RESPCAST_CONF_MAXCLIENTS: '2',
    })
    expect(config.get(['databases', 'timeout', 'maxclients', 'port'])).toEqual([
      ['databases', '16'],
      ['timeout', '1'],
      ['maxclients', '2'],
      ['port', '3'],
    ])
    expect([
      config.source('databases'),
      config.source('timeout'),
      config.source('maxclients'),
      config.source('port'),
    ]).toEqual([
      { kind: 'default', where: 'default' },
      { kind: 'file', where: 'respcast.conf:1' },
      { kind: 'environment', where: 'environment RESPCAST_CONF_MAXCLIENTS' },
      { kind: 'command-line', where: 'command line' },
    ])
  })

  test.each([
    [{}],
    [{ env: { RESPCAST_SERVICE_PORT: 'tcp://10.0.0.1:80' } }],
    [{ env: { RESPCAST_CONF_PORT: '1', RESPCAST_CONF_UPSTREAM: 'redis://a' } }],
    [{ argv: ['--Upstream', 'redis://a', '--upstream-user', 'u', '--port', '1'] }],
    [{ argv: ['--loglevel', 'debug', '--bind', '127.0.0.2', '--appendonly', 'yes'] }],
  ])('%j does not say who may come in: the development profile goes with it', (input) => {
    expect(configOf(input).isConfigured).toBe(false)
  })

  test.each([
    [{ env: { RESPCAST_CONF_JWT_ISSUER: 'i' } }],
    [{ argv: ['--user', 'a', 'on'] }],
    [{ argv: ['--aclfile', 'users.acl'] }],
    [{ argv: ['--dir', '/tmp'] }],
    [{ argv: ['--bind', '*'] }],
    [{ argv: ['--http-bind', '10.0.0.1'] }],
    [{ argv: ['--admin-bind', '::'] }],
  ])('%j says who may come in, from where, or where that is kept', (input) => {
    expect(configOf(input).isConfigured).toBe(true)
  })

  test('so does any file', () => {
    expect(configOfFile('').isConfigured).toBe(true)
  })

  test('--include reads a file at its position on the command line', () => {
    const cwd = folderWith({
      'a.conf': 'timeout 2\ninclude b.conf\n',
      'b.conf': 'port 2\nmaxclients 2\n',
    })
    const config = configOf({ cwd, argv: ['--timeout', '1', '--include', 'a.conf', '--port', '3'] })
    expect(config.get(['timeout', 'maxclients', 'port'])).toEqual([
      ['timeout', '2'],
      ['maxclients', '2'],
      ['port', '3'],
    ])
    expect(config.source('timeout')).toEqual({ kind: 'file', where: 'a.conf:1' })
  })

  test('RESPCAST_CONF_INCLUDE reads a file', () => {
    const cwd = folderWith({ 'a.conf': 'timeout 2\n' })
    const config = configOf({ cwd, env: { RESPCAST_CONF_INCLUDE: 'a.conf' } })
    expect(config.get(['timeout'])).toEqual([['timeout', '2']])
  })

  test('--include of a missing file is an error that names it', () => {
    const load = () => configOf({ cwd: folderWith(), argv: ['--include', 'none.conf'] })
    expect(failureOf(load).message).toContain(
      'command line: --include none.conf: cannot read the file: ENOENT',
    )
  })

  test('the file is known by its absolute path', () => {
    const cwd = folderWith({ 'a.conf': '' })
    expect(configOf({ argv: ['a.conf'], cwd }).file).toBe(`${cwd}/a.conf`)
    expect(configOf().file).toBeUndefined()
  })

  test('names without effect are gathered once, those of modules too', () => {
    const config = configOfFile(
      'appendonly yes\nport 1\nslave-priority 5\nappendonly no\nsearch-timeout 5\n',
    )
    expect(config.withoutEffect).toEqual(['appendonly', 'slave-priority', 'search-timeout'])
    expect(config.get(['appendonly', 'replica-priority', 'search-timeout'])).toEqual([
      ['appendonly', 'no'],
      ['replica-priority', '5'],
    ])
  })
})

describe('the environment', () => {
  test('gives a text as it is, and splits lists', () => {
    const config = configOf({
      env: {
        RESPCAST_CONF_REQUIREPASS: 'a "b c',
        RESPCAST_CONF_BIND: '127.0.0.1 ::1',
        RESPCAST_CONF_LOGFILE: 'café',
      },
    })
    expect(config.text('requirepass')).toBe('a "b c')
    expect(config.list('bind')).toEqual(['127.0.0.1', '::1'])
    expect(config.text('logfile')).toBe('caf\xc3\xa9')
  })

  test('gives several lines of a repeated directive, one per line', () => {
    const config = configOf({
      env: { RESPCAST_CONF_USER: 'alice on >x\nbob off\n', RESPCAST_CONF_BIND: '' },
    })
    expect(config.lines('user')).toEqual([
      ['alice', 'on', '>x'],
      ['bob', 'off'],
    ])
    expect(config.list('bind')).toEqual([])
  })

  test('other RESPCAST variables are ignored, unknown directives are not', () => {
    expect(configOf({ env: { RESPCAST_PORT: 'tcp://1.2.3.4:5' } }).integer('port')).toBe(6380)
    expect(failureOf(() => configOf({ env: { RESPCAST_CONF_PROT: '5' } })).message).toBe(
      "environment RESPCAST_CONF_PROT: prot ...: unknown directive 'prot'. Did you mean 'port'?",
    )
  })
})

describe('values as people write them', () => {
  test.each(['7000\r', ' 7000\n', '"7000"', "'7000'", '\ufeff7000'])('%j is a number', (text) => {
    expect(configOf({ env: { RESPCAST_CONF_PORT: text } }).integer('port')).toBe(7000)
    expect(configOf({ argv: ['--port', text] }).integer('port')).toBe(7000)
  })

  test.each(['a b\n', 'a b\r\n\r\n', '\ufeffa b'])('%j is a list', (text) => {
    const config = configOf({ env: { RESPCAST_CONF_JWT_AUDIENCE: text } })
    expect(config.list('jwt-audience')).toEqual(['a', 'b'])
  })

  test.each([
    ['jwt-issuer = bar', 'with a space, without = or :'],
    ['requirepass=canary', 'with a space, without = or :'],
    ['port: 1', 'with a space, without = or :'],
    ['requirepass\xc2\xa0canary', 'non-breaking space'],
    ['port 1\n\xe6\xbd\xb0\xe7\x91\xb2', 'mixes encodings'],
  ])('%j is rejected with its cause', (text, cause) => {
    const { message } = failureOf(() => configOfFile(text))
    expect(message).toContain(cause)
    expect(message).not.toContain('canary')
  })

  test('--config points to the first argument', () => {
    expect(failureOf(() => configOf({ argv: ['--config', 'a.conf'] })).remedy).toContain(
      'first argument',
    )
  })
})

describe('the command line', () => {
  test('begins a directive at each --', () => {
    const argv = [
      '--bind',
      '127.0.0.1',
      '-::1',
      '--save',
      '',
      '--client-output-buffer-limit',
      'normal',
      '1',
      '2',
      '3',
    ]
    const config = configOf({ argv })
    expect(config.list('bind')).toEqual(['127.0.0.1', '-::1'])
    expect(config.list('save')).toEqual([])
    expect(config.bufferLimits().normal).toMatchObject({
      hardBytes: 1,
      softBytes: 2,
      softSeconds: 3,
    })
    expect(config.bufferLimits().websocket).toMatchObject({
      hardBytes: 1_048_576,
      softBytes: 262_144,
      softSeconds: 10,
    })
  })

  test.each([
    [
      ['--port', '6380', '6381'],
      'command line: --port 6380 6381: wrong number of arguments. Use an integer from 0 to 65535.',
    ],
    [
      ['--jwt-secret=hunter2'],
      'command line: --jwt-secret ...: secrets are not allowed on the command line, where other users of the machine can read them. Use --jwt-secret-file <path>.',
    ],
    [
      ['--requirepas=hunter2'],
      "command line: requirepas ...: unknown directive 'requirepas'. Did you mean 'requirepass'?",
    ],
    [
      ['--jwt-secret', 'hunter2'],
      'command line: --jwt-secret ...: secrets are not allowed on the command line, where other users of the machine can read them. Use --jwt-secret-file <path>.',
    ],
    [
      ['--issuer', 'acme', 'secret', 'hunter2'],
      'command line: --issuer ...: secrets are not allowed on the command line, where other users of the machine can read them. Use the -file variant of the property.',
    ],
  ])('refuses %j', (argv, message) => {
    expect(failureOf(() => configOf({ argv })).message).toBe(message)
  })

  test('takes --name=value', () => {
    const config = configOf({
      argv: ['--port=7', '--requirepass=--a=b', '--bind=::1', '127.0.0.1'],
    })
    expect(config.get(['port', 'bind'])).toEqual([
      ['port', '7'],
      ['bind', '::1 127.0.0.1'],
    ])
    expect(config.text('requirepass')).toBe('--a=b')
  })

  test('takes one file at most', () => {
    const cwd = folderWith({ 'a.conf': '' })
    expect(failureOf(() => configOf({ argv: ['a.conf', 'b.conf'], cwd })).message).toBe(
      'command line: b.conf: only one configuration file is allowed. Prefix directives with --.',
    )
  })
})

describe('directives that may stand several times', () => {
  test('save lines add up in a file, replace the default, and are emptied by ""', () => {
    expect(configOfFile('save 60 1\nsave 70 2\n').list('save')).toEqual(['60', '1', '70', '2'])
    expect(configOfFile('save 60 1\nsave ""\n').list('save')).toEqual([])
    expect(configOfFile('save 60 1\n', ['--save', '70', '2']).list('save')).toEqual(['70', '2'])
  })

  test('output limits replace each other class by class', () => {
    const limit = 'client-output-buffer-limit'
    const config = configOfFile(
      `${limit} normal 1 1 1\n${limit} replica 2 2 2\n${limit} normal 3 3 3\n`,
    )
    expect(config.get([limit])).toEqual([
      [limit, 'normal 3 3 3 slave 2 2 2 pubsub 33554432 8388608 60 websocket 1048576 262144 10'],
    ])
  })

  test('users add up over all sources, each name once', () => {
    const config = configOfFile('user alice on\n', ['--user', 'bob', 'on'])
    expect(config.lines('user').map(([name]) => name)).toEqual(['alice', 'bob'])
    expect(failureOf(() => configOfFile('user alice on\nuser alice off\n')).message).toBe(
      "respcast.conf:2: user ...: Error in user declaration 'alice': Duplicate user found. A user can only be defined once in config files. See docs/reference/directives.md.",
    )
  })

  test('lines of issuers add up', () => {
    expect(configOfFile('issuer acme roles a "b c"\nissuer b leeway 1\n').lines('issuer')).toEqual([
      ['acme', 'roles', 'a', 'b c'],
      ['b', 'leeway', '1'],
    ])
  })

  test('renamed commands keep their order', () => {
    expect(
      configOfFile('rename-command CONFIG ""\nrename-command DEBUG d\n').lines('rename-command'),
    ).toEqual([
      ['CONFIG', ''],
      ['DEBUG', 'd'],
    ])
  })
})

describe('values by type', () => {
  test('come in their own units', () => {
    const config = configOf({
      argv: [
        '--unixsocketperm',
        '700',
        '--maxmemory',
        '1000',
        '--maxmemory-clients',
        '5%',
        '--tls-auth-clients',
        'OPTIONAL',
      ],
    })
    expect(config.integer('unixsocketperm')).toBe(0o700)
    expect(config.memoryOrPercent('maxmemory-clients')).toBe(50)
    expect(config.choice('tls-auth-clients')).toBe('optional')
    expect(config.boolean('protected-mode')).toBe(true)
    // @ts-expect-error The compiler knows that a boolean is no integer.
    expect(config.integer('protected-mode')).toBe(true)
    expect(config.memory('ws-max-payload')).toBe(65_536)
    expect(
      configOf({ argv: ['--maxmemory-clients', '5%'] }).memoryOrPercent('maxmemory-clients'),
    ).toBe(0)
    expect(
      configOf({ argv: ['--maxmemory-clients', '1kb'] }).memoryOrPercent('maxmemory-clients'),
    ).toBe(1024)
  })

  test('paths are absolute: relative ones lie in dir', () => {
    const config = configOf({
      argv: ['--dir', 'data', '--aclfile', 'caf\u00e9.acl', '--logfile', '/var/log/x'],
      cwd: '/srv',
    })
    expect(config.path('dir')).toBe('/srv/data')
    expect(config.path('aclfile')).toBe('/srv/data/café.acl')
    expect(config.path('logfile')).toBe('/var/log/x')
    expect(config.path('pidfile')).toBe('')
  })
})

describe('the configuration of a Redis or Valkey starts here', () => {
  const kinds = `# General
bind 127.0.0.1 -::1
protected-mode yes
port 6379
tcp-backlog 511
timeout 0
tcp-keepalive 300
daemonize yes
supervised auto
pidfile "/run/redis/redis-server.pid"
loglevel notice
logfile ""
databases 16
always-show-logo no
proc-title-template "{title} {listen-addr} {server-mode}"
save 3600 1
save 300 100
stop-writes-on-bgsave-error yes
dbfilename dump.rdb
dir ./
replicaof 192.0.2.1 6379
slave-read-only yes
acllog-max-len 128
user alice on +@all -DEBUG ~* &* >secret
rename-command CONFIG ""
maxmemory 100mb
maxmemory-policy allkeys-lru
lazyfree-lazy-eviction no
oom-score-adj no
oom-score-adj-values 0 200 800
appendonly no
appendfsync everysec
auto-aof-rewrite-min-size 64mb
notify-keyspace-events ""
hash-max-ziplist-entries 512
client-output-buffer-limit normal 0 0 0
client-output-buffer-limit slave 256mb 64mb 60
client-output-buffer-limit pubsub 32mb 8mb 60
hz 10
tls-protocols "TLSv1.2 TLSv1.3"
loadmodule /usr/lib/redis/modules/rejson.so ARG 1
shutdown-on-sigterm save now
`

  test('with every kind of line that a stock file has', () => {
    const config = configOfFile(kinds)
    expect(config.get(['port', 'maxmemory', 'tls-protocols', 'replicaof', 'save'])).toEqual([
      ['port', '6379'],
      ['maxmemory', '104857600'],
      ['tls-protocols', 'TLSv1.2 TLSv1.3'],
      ['replicaof', '192.0.2.1 6379'],
      ['save', '3600 1 300 100'],
    ])
    expect(config.withoutEffect).toContain('daemonize')
  })

  test.each([
    'array-slice-size 4096',
    'array-sparse-kmax 10',
    'array-sparse-kmin 5',
    'cluster-slot-migration-handoff-max-lag-bytes 1mb',
    'cluster-slot-migration-write-pause-timeout 10000',
    'key-memory-histograms no',
    'lookahead 16',
    'slowlog-entry-max-argc 32',
    'slowlog-entry-max-string-len 128',
    'stream-idmp-duration 100',
    'stream-idmp-maxsize 100',
    'vset-force-single-threaded-execution no',
  ])('with %s of Redis 8.8', (line) => {
    expect(configOfFile(line).withoutEffect).toEqual([line.split(' ')[0]])
  })
})

test('limits for strangers are on behind a proxy on loopback, also after a reload', () => {
  const directives = { 'trusted-proxies': '127.0.0.1', 'ws-command-rate': '0' }
  const config = settingsOf(directives)
  expect(config.integer('ws-publish-rate')).toBe(50)
  config.reload(loadConfig({ argv: argvOf(directives), env: {}, cwd: '/' }))
  expect(config.integer('ws-publish-rate')).toBe(50)
  expect(config.integer('ws-command-rate')).toBe(0)
})
