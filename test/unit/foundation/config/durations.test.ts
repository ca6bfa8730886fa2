import { expect, test } from 'vitest'
import { DIRECTIVES } from '../../../../server/foundation/config/directives.ts'
import { issuersOf } from '../../../../server/foundation/config/issuers.ts'
import { durationWarnings } from '../../../../server/foundation/config/warnings/duration-warnings.ts'
import { configOf, configOfFile, failureOf } from './support.ts'

const SUFFIXES = { microseconds: 'us', milliseconds: 'ms', seconds: 's', minutes: 'm' }

test('every duration takes a unit, in every source', () => {
  const durations = DIRECTIVES.filter(({ unit = '', closes }) => unit in SUFFIXES && !closes)
  expect(durations.length).toBeGreaterThan(40)
  for (const { name, unit, mutable, default: usual } of durations) {
    const value = Math.max(Number(usual), 0) + 1
    const text = `${value}${SUFFIXES[unit]}`
    const variable = `RESPCAST_CONF_${name.toUpperCase().replaceAll('-', '_')}`
    const running = configOf()
    if (mutable) expect([name, running.set([[name, text]])]).toEqual([name, undefined])
    for (const config of [
      configOfFile(`${name} ${text}`),
      configOf({ argv: [`--${name}`, text] }),
      configOf({ env: { [variable]: text } }),
      ...(mutable ? [running] : []),
    ])
      expect([name, config.value(name)]).toEqual([name, value])
  }
})

test.each([
  ['publish-hook-timeout', '1.1S', 1100],
  ['publish-hook-timeout', '500ms', 500],
  ['publish-hook-timeout', '"5 seconds"', 5000],
  ['timeout', '1m30s', 90],
  ['timeout', '0s', 0],
  ['jwt-max-lifetime', '1h', 3600],
  ['ws-turn-budget', '500\xc2\xb5s', 500],
])('%s %s is %d', (name, text, value) => {
  expect(configOfFile(`${name} ${text}`).value(name)).toBe(value)
})

test('durations within a line take units', () => {
  const config = configOfFile(
    [
      'client-output-buffer-limit pubsub 2mb 1mb 1m',
      'issuer acme issuer https://acme.example',
      'issuer acme audience chat',
      'issuer acme algorithms ES256',
      'issuer acme max-lifetime 2d',
    ].join('\n'),
  )
  expect(config.value('client-output-buffer-limit').pubsub.softSeconds).toBe(60)
  expect(issuersOf(config)).toMatchObject([{ maxLifetimeSeconds: 172_800 }])
})

test('a history rule is kept with plain numbers, as gateways compare it', () => {
  const config = configOfFile('history age AGE 5m conflate 1s bytes 1m\nhistory 5m count 5')
  expect(config.lines('history')).toEqual([
    ['age', 'AGE', '300', 'conflate', '1000', 'bytes', '1m'],
    ['5m', 'count', '5'],
  ])
})

test('a duration with its unit is not suspected of another unit', () => {
  expect(durationWarnings(configOfFile('publish-hook-timeout 50'))).toHaveLength(1)
  expect(durationWarnings(configOfFile('publish-hook-timeout 50ms'))).toEqual([])
})

test.each([
  ['publish-hook-timeout 5 seconds', 'write 5000.'],
  ['publish-hook-timeout 2min', 'write 60000 (the closest valid value).'],
  ['publish-hook-timeout 0.5', 'an integer. Use an integer from 1 to 60000 milliseconds.'],
  ['timeout 200ms', 'write 1 (the closest valid value).'],
  ['timeout 1M', 'an integer. Use'],
  ['timeout 5kb', 'an integer. Use'],
  ['timeout -5s', 'an integer. Use'],
  ['timeout 99999999999999999999999d', 'write 2147483647 (the closest valid value).'],
  ['maxclients 5m', 'an integer. Use'],
  ['history a age 1500ms', 'write 2 (the closest valid value).'],
  ['history a count 5m', 'expected 0 to 100000 messages'],
  ['client-output-buffer-limit pubsub 2mb 1mb 1ms', 'write 1 (the closest valid value).'],
])('the error for %j has %j', (line, text) => {
  expect(failureOf(() => configOfFile(line)).message).toContain(text)
})
