import { chmodSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { openingsOf, thisMachine } from '../../../../server/host/cli/openings.ts'
import { fitOpenFiles } from '../../../../server/foundation/config/open-files.ts'
import { folderWith } from '../../../support/folder.ts'
import { settingsOf, type Directives } from '../../../support/core/settings.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { jwks, makeKey } from '../../../support/token/tokens.ts'

/** A configuration that leaves nothing open. */
const CLOSED: Directives = {
  user: [
    ['default', 'off'],
    ['most', 'off', '+@all', 'allchannels'],
  ],
  'jwt-ceiling': 'most',
}

const openings = (directives: Directives, openFiles = 100_000) =>
  openingsOf(new TestCore({ ...CLOSED, ...directives }), { ...thisMachine(), openFiles }).map(
    ({ directive, text }) => `${directive}: ${text}`,
  )

const PUBLIC = { 'http-bind': '0.0.0.0', 'ws-allowed-origins': 'https://app.example' }
const TLS = { 'http-tls': 'yes', 'tls-cert-file': '/none', 'tls-key-file': '/none' }

test.each([
  ['a read-only mount', 'EROFS', 'EROFS', 'yes', 1],
  ['a read-only mount of the file alone', undefined, 'EROFS', 'yes', 1],
  ['a folder of another user', 'EACCES', undefined, 'yes', 1],
  ['a read-only file in a writable folder', undefined, 'EACCES', 'yes', 0],
  ['a read-only mount without acl-autosave', 'EROFS', 'EROFS', 'no', 0],
])(
  'An aclfile on %s (%s, %s, %s) has %i warnings about acl-autosave',
  (_, ofFolder, ofFile, autosave, count) => {
    const aclfile = join(folderWith({ 'users.acl': '' }), 'users.acl')
    const writeError = (path: string) => (path.endsWith('.acl') ? ofFile : ofFolder)
    const core = new TestCore({ aclfile, 'acl-autosave': autosave })
    const found = openingsOf(core, { openFiles: undefined, writeError })
    expect(found.filter(({ text }) => text.includes('acl-autosave no'))).toHaveLength(count)
  },
)

test('A configuration may leave nothing open, on loopback and beyond', () => {
  expect(openings({})).toEqual([])
  expect(openings({ ...PUBLIC, ...TLS, 'trusted-proxies': '10.0.0.1' })).toEqual([])
})

test.each<[Directives, string]>([
  [
    { appendonly: 'yes', hz: '50' },
    'appendonly: these directives have no effect in Respcast: appendonly, hz. Rem',
  ],
  [
    { user: [['most', 'off', '+@all', '&*']] },
    'requirepass: the default user has no password. Set',
  ],
  [
    { user: [['most', 'off', '+@all', '&*']], 'protected-mode': 'no' },
    'protected-mode: protected mode is disabled and the default user has no password.',
  ],
  [{ bind: '0.0.0.0' }, 'port: passwords and messages are sent unencrypted on a public interface.'],
  [
    { unixsocket: '/tmp/none', unixsocketperm: '777' },
    'unixsocketperm: any local user can connect',
  ],
  [{ 'enable-protected-configs': 'local' }, 'enable-protected-configs: CONFIG SET can change'],
  [
    { 'jwt-ceiling': '' },
    'jwt-ceiling: no ceiling limits what tokens from the default issuer can grant.',
  ],
  [
    {
      issuer: [
        ['shop', 'issuer', 'https://shop.example'],
        ['shop', 'audience', 'a'],
        ['shop', 'jwks-url', 'https://shop.example/keys'],
        ['shop', 'algorithms', 'ES256'],
      ],
    },
    'issuer shop ceiling: no ceiling limits what tokens from the issuer shop can grant.',
  ],
  [
    { 'ws-allowed-origins': 'https://a.example *' },
    'ws-allowed-origins: * allows connections from any website',
  ],
  [{ 'ws-token-query': 'yes' }, 'ws-token-query: tokens in URLs end up in proxy logs'],
  [
    { 'trusted-proxies': '10.0.0.1 0.0.0.0/0' },
    'trusted-proxies: any client can spoof its IP address.',
  ],
  [PUBLIC, 'http-tls: tokens are sent over unencrypted HTTP on a public interface.'],
  [
    { ...PUBLIC, ...TLS, 'acl-pubsub-default': 'allchannels', 'allow-public-allchannels': 'yes' },
    'acl-pubsub-default: a token that lists no channels can subscribe to all channels.',
  ],
  [
    { ...PUBLIC, ...TLS, 'ws-command-rate': '0' },
    'ws-command-rate: 0 disables this limit for untrusted clients. Remove it to use the default for public interfaces, 100.',
  ],
  [
    { upstream: 'redis+cluster://127.0.0.1,redis.example' },
    'upstream: passwords and messages are sent unencrypted to a remote upstream. Use the rediss scheme instead of redis.',
  ],
  [{ maxclients: '99999' }, 'maxclients: maxclients 99999 needs 102255 open files, but the limit'],
])('With %j there is a warning', (directives, line) => {
  expect(openings(directives).filter((each) => each.startsWith(line))).toHaveLength(1)
})

test('An upstream on this machine, or over TLS, leaves nothing open', () => {
  expect(openings({ upstream: 'redis+sentinel://127.0.0.1,[::1],localhost/m' })).toEqual([])
  expect(openings({ upstream: 'rediss://redis.example' })).toEqual([])
})

test('The administrators’ listener beyond loopback in plain HTTP is two warnings, and with TLS and a token none', () => {
  const exposed = { 'admin-bind': '10.0.0.1' }
  expect(
    openings({ ...exposed, 'admin-insecure': 'yes' }).map((line) => line.split(':')[0]),
  ).toEqual(['admin-insecure', 'metrics-token-file'])
  expect(openings({ ...exposed, ...TLS })).toEqual([])
})

describe('Permissions of files', { tags: 'posix' }, () => {
  const fileOf = (mode: number): string => {
    const path = join(folderWith({ f: '0123456789abcdef' }), 'f')
    chmodSync(path, mode)
    return path
  }

  test.each([
    [0o644, 'other users can read it. Run: chmod 640'],
    [0o604, 'other users can read it. Run: chmod 600'],
    [0o660, 'other users can modify it. Run: chmod 640'],
    [0o666, 'other users can modify it. Run: chmod 640'],
  ])('a secret of mode %o', (mode, text) => {
    const path = fileOf(mode)
    const [line, ...more] = openings({ 'metrics-token-file': path })
    expect(more).toEqual([])
    expect(line).toBe(`metrics-token-file: ${path} has mode ${mode.toString(8)}: ${text} ${path}`)
  })

  test('the passwords of the upstream and of its sentinels, and the keys of gateways, are secrets', () => {
    const [password, sentinel, key] = [fileOf(0o604), fileOf(0o644), fileOf(0o644)]
    const lines = openings({
      upstream: 'redis+sentinel://127.0.0.1/m',
      'upstream-password-file': password,
      'upstream-sentinel-password-file': sentinel,
      'upstream-control-key-file': key,
    })
    expect(lines.map((line) => line.replace(/: .*/, ''))).toEqual([
      'upstream-password-file',
      'upstream-sentinel-password-file',
      'upstream-control-key-file',
    ])
  })

  test.each([0o600, 0o640, 0o400])('a secret of mode %o is closed', (mode) => {
    expect(openings({ 'metrics-token-file': fileOf(mode) })).toEqual([])
  })

  test('a certificate may be read by all, and changed by its owner only', () => {
    expect(openings({ 'tls-cert-file': fileOf(0o644) })).toEqual([])
    expect(openings({ 'tls-cert-file': fileOf(0o664) })).toHaveLength(1)
  })

  test('the folder of the data may be read by all, and changed by its owner only', () => {
    const dir = join(folderWith(), 'dir')
    mkdirSync(dir)
    chmodSync(dir, 0o777)
    expect(openings({ dir })).toEqual([
      `dir: ${dir} has mode 777: other users can modify it. Run: chmod 755 ${dir}`,
    ])
    chmodSync(dir, 0o755)
    expect(openings({ dir })).toEqual([])
  })
})

test('The limit of open files is that of this process', () => {
  expect(thisMachine().openFiles).toBeGreaterThan(0)
})

test.each([100, 10_064, 11_000, 12_255, 12_256, 100_000])(
  'With %d open files, --check warns exactly if the server would lower maxclients',
  { tags: 'linux' },
  (files) => {
    const warnings = openings({}, files).filter((line) => line.startsWith('maxclients:'))
    const isLowered = files < 128 || fitOpenFiles(settingsOf({}), files) !== undefined
    expect(warnings).toHaveLength(isLowered ? 1 : 0)
    if (isLowered) expect(warnings[0]).toContain('needs 12256 open files')
  },
)

test('A damaged key in a key set file is logged, and listed', async () => {
  const [good] = JSON.parse(jwks(makeKey('ES256', 'k'))).keys
  const keys = JSON.stringify({ keys: [good, { ...good, kid: 'bad', x: 'cut' }] })
  const file = { 'jwt-jwks-file': join(folderWith({ keys }), 'keys'), 'jwt-algorithms': 'ES256' }
  const { log, lines } = recordedLog()
  const core = new TestCore({ ...CLOSED, ...file }, log, {})
  await core.authenticator.issuers.start()
  core.authenticator.issuers.stop()
  const problem = expect.stringContaining('key 2 (kid "bad") is damaged')
  expect(lines.filter(({ level }) => level === 'warn')).toMatchObject([{ detail: problem }])
  expect(openingsOf(core, thisMachine())).toContainEqual({
    directive: 'jwt-jwks-file',
    text: problem,
  })
})
