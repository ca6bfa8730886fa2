import { expect, test } from 'vitest'
import { valueWarnings } from '../../../../../server/foundation/config/warnings/value-warnings.ts'
import { configOfFile } from '../support.ts'

const textsOf = (line: string): string[] =>
  valueWarnings(configOfFile(line)).map(({ text }) => text)

test.each([
  [
    'publish-hook-timeout 5',
    '5 milliseconds, which is unusually short. For 5 seconds, write 5000.',
  ],
  ['publish-hook-timeout 90', /short\.$/],
  ['auth-failure-delay 2', 'write 2000.'],
  ['upstream-max-lag 2', 'write 2000.'],
  ['ws-turn-budget 2', 'For 2 milliseconds, write 2000.'],
  ['auth-timeout 5000', '5000 seconds, which is unusually long. For 5000 milliseconds, write 5.'],
  ['timeout 30000', 'write 30.'],
  ['jwt-max-lifetime 86400000', 'write 86400.'],
  ['issuer acme leeway 5000', "'issuer acme leeway 5000' means"],
])('%j is accepted with a warning', (line, text) => {
  expect(textsOf(line)).toHaveLength(1)
  expect(textsOf(line)[0]).toMatch(text)
})

test.each([
  'publish-hook-timeout 100',
  'auth-failure-delay 0',
  'timeout 36000',
  'jwt-max-lifetime 31536000',
  'latency-monitor-threshold 5',
  'cluster-node-timeout 5',
])('%j is not reported', (line) => {
  expect(textsOf(line)).toEqual([])
})
