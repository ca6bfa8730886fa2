import { describe, expect, test } from 'vitest'
import { check } from '../../../../server/host/cli/check.ts'
import { readMetricsToken } from '../../../../server/foundation/config/metrics-token.ts'
import { valueWarnings } from '../../../../server/foundation/config/warnings/value-warnings.ts'
import { folderWith } from '../../../support/folder.ts'
import { commandHere, runHere } from '../../../support/process.ts'
import { SAVED_FORMS } from '../../../support/saved-forms.ts'
import { settingsOf } from '../../../support/core/settings.ts'
import {
  AUD,
  compact,
  hmac,
  ISS,
  jwks,
  makeKey,
  payload,
  tokenBy,
} from '../../../support/token/tokens.ts'

const SECRET = 'canary-secret-of-more-than-32-bytes'
const ISSUER = `jwt-issuer ${ISS}\njwt-audience ${AUD}\n`
const KEY = makeKey('ES256', 'k')

function claims(): object {
  const iat = Math.floor(Date.now() / 1000)
  return payload({ iat, exp: iat + 600 })
}

const signedWith = (secret: string): string =>
  compact({ alg: 'HS256' }, claims(), hmac(Buffer.from(secret, 'latin1')))

const verify = (cwd: string, token: string) =>
  commandHere(['token', 'verify', token, 'a.conf'], cwd)

const utf16 = (text: string): string => Buffer.from(`\ufeff${text}`, 'utf16le').toString('latin1')

describe.each(SAVED_FORMS)('files in %s', (_name, save) => {
  const saved = (text: string): string => save(text).toString('latin1')

  test.each([
    ['jwt-public-key-file', KEY.pem],
    ['jwt-jwks-file', `${jwks(KEY)}\n`],
  ])('verify a token by %s', async (directive, key) => {
    const cwd = folderWith({
      'a.conf': saved(`# Grüße\n${ISSUER}include b.conf\naclfile users.acl\njwt-ceiling most\n`),
      'b.conf': saved(`jwt-algorithms ES256\n${directive} key\n`),
      'users.acl': saved('# Ceiling\nuser most on +@all allchannels\n'),
      key: saved(key),
    })
    expect(
      await verify(cwd, tokenBy(KEY, { ...claims(), respcast: { channels: ['a'] } })),
    ).toMatchObject({ code: 0, errors: '' })
  })

  test('give the metrics token, without a warning', () => {
    const cwd = folderWith({ token: saved(`${SECRET}\n`) })
    const settings = settingsOf({ 'metrics-token-file': 'token' }, {}, cwd)
    expect(readMetricsToken(settings)).toBe(SECRET)
    expect(valueWarnings(settings)).toEqual([])
  })
})

describe.each([
  [`\xef\xbb\xbf${SECRET}`, '\r\n', 'starts with a UTF-8 byte order mark (BOM)'],
  [utf16(`${SECRET}\r\n`), '', 'is encoded as UTF-16LE'],
  [`"${SECRET}"`, '\n', 'is enclosed in quotes'],
  [`${SECRET} `, '\r\n', 'ends with white space'],
  [`${SECRET}\n`, '\n', 'ends with a line break or blank line'],
])('token secret %#, which', (secret, lineEnd, mistake) => {
  const folder = (): string =>
    folderWith({ 'a.conf': `${ISSUER}jwt-secret-file secret\n`, secret: secret + lineEnd })

  test(`${mistake} gets a warning from --check`, async () => {
    const { errors } = await runHere(folder(), () => check(['a.conf']))
    expect(errors).toContain(`/secret ${mistake}, and is used as it is`)
    expect(errors).not.toContain('canary')
  })

  test(`${mistake} keeps its bytes, and is named when a signature fails`, async () => {
    expect((await verify(folder(), signedWith(secret))).code).toBe(0)
    expect((await verify(folder(), signedWith(SECRET))).output).toContain(
      `signature verification failed: the configured secret ${mistake}`,
    )
  })
})

describe.each(['upstream-password-file', 'upstream-control-key-file'])('%s', (directive) => {
  const checked = (secret: string) =>
    runHere(
      folderWith({ 'a.conf': `upstream redis://127.0.0.1\n${directive} s\n`, s: secret }),
      () => check(['a.conf']),
    )

  test('with a BOM gets a warning', async () => {
    expect((await checked(`\xef\xbb\xbf${SECRET}\r\n`)).errors).toContain('(BOM)')
  })

  test('from PowerShell is rejected with its encoding', async () => {
    await expect(checked(utf16(`${SECRET}\r\n`))).rejects.toThrow('is encoded as UTF-16LE')
  })
})

test.each([
  ['JWT_ISSUER', '"https://a"', 'jwt-issuer', 'is enclosed in quotes'],
  ['JWT_SECRET', `${SECRET}\r`, 'jwt-secret', 'ends with a line break'],
  ['REQUIREPASS', 'canary ', 'requirepass', 'ends with white space'],
  ['JWT_AUDIENCE', '= a', 'jwt-audience', 'contains a lone ='],
  ['ISSUER', 'shop audience "caf\\xe9"', 'issuer shop audience', 'is not valid UTF-8'],
])('RESPCAST_CONF_%s=%j gets a warning', (name, value, directive, mistake) => {
  expect(valueWarnings(settingsOf({}, { [`RESPCAST_CONF_${name}`]: value }))).toEqual([
    { directive, text: expect.stringContaining(mistake) },
  ])
})

test.each(['Bearer %', '%\r\n', ' "%"\n', 'Authorization: bearer %'])(
  'a token pasted as %j is accepted',
  async (form) => {
    const cwd = folderWith({ 'a.conf': `${ISSUER}jwt-secret ${SECRET}\n` })
    expect((await verify(cwd, form.replace('%', signedWith(SECRET)))).code).toBe(0)
  },
)
