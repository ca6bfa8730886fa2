import { expect, test } from 'vitest'
import { addValidators } from '../../../../server/foundation/config/validators.ts'
import { settingsOf } from '../../../support/core/settings.ts'

const URL = 'postgres://app:s3cret@db/app'

function errorOf({ outbox, ...directives }): string {
  try {
    const config = settingsOf(directives, { RESPCAST_CONF_OUTBOX: outbox })
    addValidators(config)
    config.check()
    return ''
  } catch (error) {
    return error.message
  }
}

test.each([
  URL,
  'postgresql://db',
  'postgres://app@/app?host=/run/postgresql',
  'postgres://app:s3%2Fcret@[::1]:5432/app?sslmode=verify-full',
  'postgres://app:s3@cret@db/app',
  'postgres:///app?host=/run/postgresql&user=app@tenant',
])('accepts %s', (outbox) => expect(errorOf({ outbox })).toBe(''))

test.each([
  ['mysql://app:s3cret@db/app', 'must be a URL'],
  ['app:s3cret@db/app', 'must be a URL'],
  ['postgres://app:s3cret@a:1,b:2/app', 'with one host'],
  ['postgres://app:s3cret?a=b@db/app', 'must be a URL'],
  ['postgres://app:12/s3cret@db/app', 'percent-encode'],
  ['postgres://app:12/s3=cret@db/app', 'percent-encode'],
  ['postgres://app:s3?cret@db/app', 'percent-encode'],
  ['postgres://app:s3#cret@db/app', 'percent-encode'],
])('rejects %s without showing it', (outbox, advice) => {
  expect(errorOf({ outbox })).toContain(advice)
  expect(errorOf({ outbox })).not.toContain('cret')
})

test.each([{ 'upstream-control': 'no' }, { 'upstream-control-loss': 'open' }])(
  'rejects %j on a gateway',
  (weaker) => {
    const directives = { outbox: URL, upstream: 'redis://127.0.0.1' }
    expect(errorOf(directives)).toBe('')
    expect(errorOf({ ...directives, ...weaker })).toContain('outbox requires upstream-control yes')
  },
)

test('the command line takes a URL only without a password', () => {
  expect(settingsOf({ outbox: 'postgres://app@db:5432/app' }).text('outbox')).not.toBe('')
  for (const outbox of [URL, 'postgres://db/app?password=s3cret'])
    expect(() => settingsOf({ outbox })).toThrow(/^(?![^]*s3cret)[^]*RESPCAST_CONF_OUTBOX/)
})
