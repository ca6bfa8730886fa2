/** @module-tag posix */
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { check, checkConfiguration } from '../../../../server/host/cli/check.ts'
import { serve } from '../../../../server/host/cli/serve.ts'
import { DIRECTIVES, takesEffect } from '../../../../server/foundation/config/directives.ts'
import { makeCertificates } from '../../../support/network/certificates.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { opener } from '../../../support/wire/opened.ts'
import { respcast, runHere } from '../../../support/process.ts'
import { argvOf } from '../../../support/core/settings.ts'
import { jwks, makeKey } from '../../../support/token/tokens.ts'

const open = opener()
const certificates = await makeCertificates()
afterAll(() => certificates.remove())

const { ca, server } = certificates
const [CERT, KEY] = [readFileSync(server.cert, 'utf8'), readFileSync(server.key, 'utf8')]
const SECRET = 'a'.repeat(32)
const NOWHERE = `127.0.0.1:${await freePort()}`
const TLS = {
  'http-tls': 'yes',
  'http-tls-auth-clients': 'yes',
  'tls-cert-file': server.cert,
  'tls-key-file': server.key,
  'tls-ca-cert-file': ca,
}
const UPSTREAM = {
  upstream: `rediss+sentinel://${NOWHERE}/main`,
  'upstream-tls-cert-file': server.cert,
  'upstream-tls-key-file': server.key,
}
const ISSUER = { 'jwt-issuer': 'i', 'jwt-audience': 'a' }
const KEY_PAIR = { ...ISSUER, 'jwt-algorithms': 'ES256' }

/** For each reloaded file: valid content, and the directives with which the server uses it. */
const SAMPLES: Record<string, [content: string, directives: Record<string, string>]> = {
  'tls-cert-file': [CERT, TLS],
  'tls-key-file': [KEY, TLS],
  'tls-ca-cert-file': [CERT, TLS],
  'tls-ca-cert-dir': [CERT, TLS],
  'tls-ticket-key-file': [SECRET, TLS],
  'metrics-token-file': [SECRET, {}],
  'publish-hook-secret-file': [`whsec_${SECRET}`, {}],
  'jwt-jwks-ca-file': [CERT, { ...KEY_PAIR, 'jwt-jwks-url': `https://${NOWHERE}/keys` }],
  'jwt-jwks-file': [jwks(makeKey('ES256', 'k')), KEY_PAIR],
  'jwt-public-key-file': [CERT, KEY_PAIR],
  'jwt-secret-file': [SECRET, ISSUER],
  'jwt-previous-secret-file': [
    SECRET,
    { ...ISSUER, 'jwt-secret-file': server.key, 'jwt-previous-secret-until': '9999999999' },
  ],
  'upstream-password-file': [SECRET, UPSTREAM],
  'upstream-sentinel-password-file': [SECRET, UPSTREAM],
  'upstream-tls-ca-cert-file': [CERT, UPSTREAM],
  'upstream-tls-cert-file': [CERT, UPSTREAM],
  'upstream-tls-key-file': [KEY, UPSTREAM],
  'upstream-control-key-file': [SECRET, UPSTREAM],
}

test('every directive that names a file declares it, and every file that the server reads is reloaded', () => {
  const named = DIRECTIVES.filter(takesEffect).filter(({ name }) => /(file|dir|socket)$/.test(name))
  expect(named.filter(({ file }) => !file)).toEqual([])
  const readOnce = DIRECTIVES.filter(({ file, reloaded }) => file?.kind === 'input' && !reloaded)
  // Only subcommands read the first two, and ACL LOAD reads the third.
  expect(readOnce.map(({ name }) => name)).toEqual([
    'tls-client-cert-file',
    'tls-client-key-file',
    'aclfile',
  ])
})

const RELOADED = DIRECTIVES.filter(({ file, reloaded }) => file && reloaded).flatMap(
  ({ name, file }) =>
    [...new Set([name, name.replace(/^jwt-/, 'issuer shop ')])].map((label) => ({
      label,
      name,
      file,
    })),
)

describe.each(RELOADED)('$label', ({ label, name, file }) => {
  function prepare() {
    const [content, others] = SAMPLES[name] ?? expect.unreachable(`add ${name} to SAMPLES`)
    const dir = folderWith()
    const path = join(dir, 'file')
    if (file?.kind === 'directory') mkdirSync(path)
    writeFileSync(file?.kind === 'directory' ? join(path, 'ca.pem') : path, content)
    const plain = { ...others, [name]: path }
    const issuer = Object.entries(plain).map(([key, value]) => [
      'shop',
      key.slice('jwt-'.length),
      value,
    ])
    return { path, directives: { dir, ...(label === name ? plain : { issuer }) } }
  }

  test('fails a reload and --check while it is missing, empty or a directory', async () => {
    const { path, directives } = prepare()
    const { config } = (await open.server({ issuer: false, directives })).core
    renameSync(path, `${path}.good`)
    for (const spoil of [() => {}, () => writeFileSync(path, ''), () => mkdirSync(path)]) {
      spoil()
      expect(config.reload()).toEqual(expect.stringContaining(`${label} ${path}`))
      await expect(checkConfiguration(argvOf(directives))).rejects.toMatchObject({
        code: 'ERR_CONFIG',
        message: expect.stringContaining(`${label} ${path}`),
      })
      rmSync(path, { recursive: true, force: true })
    }
    renameSync(`${path}.good`, path)
    expect(config.reload()).toMatchObject({
      changed: expect.arrayContaining([label.split(' ')[0]]),
    })
  })

  test('gets a warning from --check if other users have access', async () => {
    const { path, directives } = prepare()
    chmodSync(path, /secret|password|token|(?<!public)-key/.test(name) ? 0o644 : 0o777)
    const { openings } = await checkConfiguration(argvOf(directives))
    expect(openings).toContainEqual({ directive: label, text: expect.stringContaining('chmod') })
  })
})

const WRITTEN = DIRECTIVES.filter(
  ({ file }) => file && file.kind !== 'input' && file.kind !== 'directory',
)
const CLOSED = { port: '0', 'http-port': '0', 'admin-port': '0' }

describe.each(WRITTEN)('$name', ({ name }) => {
  test.for([
    ['missing/file', 'ENOENT'],
    ['secret/file', 'ENOTDIR'],
    ['read-only', 'EISDIR'],
    ['read-only/file', 'EACCES'],
  ] as const)('%s is named by --check and at startup', async ([path, code], { skip }) => {
    skip(code === 'EACCES' && process.getuid?.() === 0, 'root can write anywhere')
    const dir = folderWith({ secret: SECRET })
    mkdirSync(join(dir, 'read-only'), 0o500)
    const argv = argvOf({ ...CLOSED, ...ISSUER, dir, 'jwt-secret-file': 'secret', [name]: path })
    for (const run of [checkConfiguration, serve])
      await expect(run(argv)).rejects.toThrow(
        `${name} ${join(dir, path)}: cannot be written (${code})`,
      )
    expect(readdirSync(dir)).toEqual(['read-only', 'secret'])
  })
})

test.each(WRITTEN.filter(({ file }) => file?.kind === 'output'))(
  '$name that fails only when it is opened ends the start with one line',
  async ({ name }) => {
    const dir = folderWith()
    symlinkSync('missing/file', join(dir, 'link'))
    const { code, errors } = await respcast(open, argvOf({ ...CLOSED, dir, [name]: 'link' })).ended
    expect(code).toBe(1)
    expect(errors).toMatch(new RegExp(`^respcast: ${name} .*ENOENT.*\\n$`))
  },
)

test('--check of the development profile writes nothing', async () => {
  const cwd = folderWith()
  const argv = WRITTEN.flatMap(({ name, default: path }) =>
    path === '' ? [`--${name}`, name] : [],
  )
  expect(await runHere(cwd, () => check(argv))).toMatchObject({ code: 0 })
  expect(readdirSync(cwd)).toEqual([])
})

test.each(['jwt-', 'issuer shop '])(
  '%sprevious-secret-until in the past is a warning',
  async (prefix) => {
    const checkUntil = (seconds: number) => {
      const lines = [
        'issuer i',
        'audience a',
        `secret ${SECRET}`,
        `previous-secret ${SECRET}b`,
        `previous-secret-until ${seconds}`,
      ]
      const cwd = folderWith({ 'a.conf': lines.map((line) => prefix + line).join('\n') })
      return runHere(cwd, () => check(['a.conf']))
    }
    const { code, errors } = await checkUntil(3600)
    expect(code).toBe(0)
    expect(errors).toContain(
      `${prefix}previous-secret-until: 1970-01-01T01:00:00.000Z is in the past`,
    )
    expect((await checkUntil(9_999_999_999)).errors).not.toContain('previous-secret-until')
  },
)
