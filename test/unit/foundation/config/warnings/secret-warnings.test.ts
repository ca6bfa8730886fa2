import { expect, test } from 'vitest'
import { valueWarnings } from '../../../../../server/foundation/config/warnings/value-warnings.ts'
import { configOf as embedded } from '../../../../../server/host/embedding/config.ts'
import { folderWith } from '../../../../support/folder.ts'
import { VARIABLES } from '../../../../support/platform/variables.ts'
import { configOf, configOfFile } from '../support.ts'

const platform = (env) =>
  configOf({ argv: ['--platform'], env: { ...VARIABLES, REDIS_URL: 'redis://cache', ...env } })
const withFile = (start: string, text: string) =>
  configOf({ argv: `--${start} mounted`.split(' '), cwd: folderWith({ mounted: text }) })

const SECRETS = [
  'jwt-secret',
  'jwt-previous-secret',
  'issuer shop secret',
  'issuer shop previous-secret',
  'publish-hook-secret',
  'metrics-token',
  'upstream-password',
]

test.each([
  ...['PASSWORD', 'ADMIN_PASSWORD', 'JWT_SECRET', 'HOOK_SECRET', 'CONF_REQUIREPASS'].map((end) => [
    `RESPCAST_${end}`,
    `RESPCAST_${end}`,
    (secret) => platform({ [`RESPCAST_${end}`]: secret }),
  ]),
  ['a URL', 'REDIS_URL', (secret) => platform({ REDIS_URL: `redis://:${secret}@cache` })],
  ...[...SECRETS, 'tls-key-file-pass'].map((name) => [
    name,
    'respcast.conf:1',
    (secret) => configOfFile(`${name} ${secret}`),
  ]),
  ...[...SECRETS, 'upstream-sentinel-password', 'upstream-control-key'].map((name) => [
    `${name}-file`,
    'mounted',
    (secret) => withFile(`${name}-file`, `${secret}\n`),
  ]),
  ['a flag', 'command line', (secret) => configOf({ argv: ['--requirepass', secret] })],
  ['a user line', "'ann'", (secret) => configOfFile(`user ann on >first >${secret}`)],
  [
    'an ACL file',
    "'ann'",
    (secret) => withFile('aclfile', `# user bo >changeme\r\nuser ann on >${secret}\r\n`),
  ],
  [
    'an option',
    "directives['jwt-secret']",
    (secret) => embedded({ directives: { 'jwt-secret': secret } }),
  ],
])('a placeholder in %s gets one warning, which names %s', (_source, place, load) => {
  const texts = valueWarnings(load('${CANARY_OF_A_VARIABLE_WITH_A_LONG_NAME}')).map(
    ({ text }) => text,
  )
  const ofSecrets = texts.filter((text) => /placeholder|expanded/.test(text))
  expect(ofSecrets).toEqual([expect.stringMatching(/^security warning/)])
  expect(ofSecrets[0]).toContain(place)
  expect(texts.join()).not.toContain('CANARY')
  expect(JSON.stringify(valueWarnings(load('kT9vQ2mXw7LpZ4r0'.repeat(2))))).not.toContain(
    'placeholder',
  )
})
