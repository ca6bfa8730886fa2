import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { findPlaceholder } from '../../../../../server/foundation/config/warnings/placeholders.ts'

test.each([
  ...[
    '${X}',
    '${pw}',
    '${PW:-a}',
    '$X',
    '$RESPCAST_PASSWORD',
    '$db_pass',
    '$env:JWT_SECRET',
    '${{ secrets.X }}',
    '${{Redis.REDIS_PASSWORD}}',
    '{{ x }}',
    '{{resolve:secretsmanager:app}}',
    '%X%',
    '%JWT_SECRET%',
    '$(PW)',
    '$(openssl rand -hex 32)',
    'whsec_$(openssl rand -base64 32)',
    '`cat pw`',
    '<%= ENV["PW"] %>',
    '#{Pw}',
    '__JWT_SECRET__',
    'prod-${JWT_SECRET}',
    '"${PW}"\r\n',
    'RESPCAST_PASSWORD',
    'process.env.PW',
  ].map((text) => [text, 'not expanded']),
  ...[
    'op://prod/app/pw',
    'vault:secret/data/app#pw',
    'arn:aws:ssm:eu-west-1:1:parameter/pw',
    '@Microsoft.KeyVault(VaultName=a;SecretName=b)',
    'projects/1/secrets/pw/versions/latest',
    '/run/secrets/pw',
  ].map((text) => [text, 'not resolved']),
  ...[
    '<your-secret>',
    '<at least 32 bytes>',
    '[YOUR-PASSWORD]',
    'changeme',
    'changemechangeme',
    'CHANGE_ME_0123456789',
    'dev-secret-change-in-production',
    'replace-with-a-long-string',
    'your-256-bit-secret',
    'password',
    'undefined',
    'x'.repeat(32),
    '...',
    'long-and-random',
  ].map((text) => [text, 'sample value']),
])('%j is a placeholder: %s', (text, kind) => {
  expect(findPlaceholder(text)).toContain(kind)
})

test.each([
  '',
  '$kT9vQ2mXw7LpZ4r',
  '%kT9vQ2mXw7LpZ4%',
  '<kT9vQ2mXw7LpZ4>',
  'kT9${v}Q2mX$(w)7',
  '$2b$10$kT9vQ2mXw7LpZ4r',
  'exchange-meadow-secret-staple',
])('%j is a secret', (text) => {
  expect(findPlaceholder(text)).toBeUndefined()
})

test('random secrets are no placeholders', () => {
  const secrets = Array.from({ length: 5_000 }, (_, seed) => {
    const bytes = createHash('sha512')
      .update(String(seed))
      .digest()
      .subarray(seed % 49)
    const printable = String.fromCodePoint(...bytes.map((byte) => 33 + (byte % 94)))
    return [
      printable,
      ...['hex', 'base64', 'base64url', 'utf8'].map((form) => bytes.toString(form)),
    ]
  })
  expect(secrets.flat().filter(findPlaceholder)).toEqual([])
})
