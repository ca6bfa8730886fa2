import { expect, test } from 'vitest'
import { DIRECTIVES } from '../../../server/config/directives.ts'
import { configOf, configOfFile, failureOf } from './support.ts'

const MINUTE = { microseconds: 60e6, milliseconds: 60_000, seconds: 60, minutes: 1 }

test('every duration names its unit and the value to write, in every source', () => {
  const durations = DIRECTIVES.filter(({ unit = '' }) => unit in MINUTE)
  expect(durations.length).toBeGreaterThan(40)
  for (const { name, unit, mutable, range } of durations) {
    const variable = `RESPCAST_CONF_${name.toUpperCase().replaceAll('-', '_')}`
    const errors = [
      failureOf(() => configOfFile(`${name} 60s`)).message,
      failureOf(() => configOf({ argv: [`--${name}`, '60s'] })).message,
      failureOf(() => configOf({ env: { [variable]: '60s' } })).message,
      ...(mutable ? [configOf().set([[name, '60s']])] : []),
    ]
    const value = Math.min(MINUTE[unit], Number(range[1]))
    for (const error of errors)
      expect(error).toMatch(new RegExp(`the unit is ${unit}, so write ${value}\\b`))
  }
})

test.each([
  ['publish-hook-timeout 1.1S', 'write 1100.'],
  ['publish-hook-timeout 5 seconds', 'write 5000.'],
  ['publish-hook-timeout 500ms', 'write 500.'],
  ['publish-hook-timeout 2min', 'write 60000 (the closest valid value).'],
  ['publish-hook-timeout 0.5', 'an integer. Use an integer from 1 to 60000 milliseconds.'],
  ['timeout 1m30s', 'write 90.'],
  ['timeout 200ms', 'write 1 (the closest valid value).'],
  ['timeout 5kb', 'an integer. Use'],
  ['maxclients 5m', 'an integer. Use'],
  ['ws-turn-budget 500\xc2\xb5s', 'write 500.'],
  ['issuer acme max-lifetime 1d', 'write 86400.'],
  ['history a conflate 1s', 'write 1000.'],
  ['client-output-buffer-limit pubsub 2mb 1mb 1m', 'write 60.'],
])('the error for %j has %j', (line, text) => {
  expect(failureOf(() => configOfFile(line)).message).toContain(text)
})
