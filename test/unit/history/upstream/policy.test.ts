import { expect, test } from 'vitest'
import { Policy } from '../../../../server/history/upstream/policy.ts'
import { settingsOf } from '../../../support/core/settings.ts'

const policyOf = (...lines: string[]) =>
  Policy.of(settingsOf({ history: lines.map((line) => line.split(' ')) }))

test('a recorder hears each message through one pattern', () => {
  const { patterns } = policyOf('room:7', 'room:*:a', 'room:?', 'a\\*b*', 'chat')
  expect(patterns).toEqual(['room:*', 'a\\*b*', 'chat*'])
})

test('only the globs decide about a new epoch', () => {
  expect(policyOf('a* count 1').globs).toBe(policyOf('a* count 2').globs)
  expect(policyOf('a*', 'b*').globs).not.toBe(policyOf('b*', 'a*').globs)
})

test('the stored form is read back, or rejected as a whole', () => {
  const policy = policyOf('a* count 1 sender yes')
  expect(Policy.parse(policy.text)?.rules.all).toEqual(policy.rules.all)
  for (const text of ['', '{}', 'null', policy.text.replace('count', 'future')]) {
    expect(Policy.parse(text)).toBeUndefined()
  }
})
