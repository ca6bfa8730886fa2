import { expect, test } from 'vitest'
import { hookMatcher } from '../../../../../shared/protocol/hook/pattern.ts'

const NAMES = ['', 'a:', 'a:7', 'a:7:b', 'a:{eu}', 'a:{u1}', 'b:7']

test.each([
  ['*', [], NAMES],
  ['a:{id}', ['a:{id}'], ['a:7', 'a:{eu}', 'a:{u1}']],
  ['a:{id2}:b', ['a:{id2}:b'], ['a:7:b']],
  ['a:{eu}', ['a:{id}'], ['a:7', 'a:{eu}']],
  ['a:\\{eu\\}', ['a:{id}'], ['a:{eu}']],
  ['a:{u1}', ['a:{id}'], ['a:{u1}']],
  ['a:{eu}', ['b:{id}'], ['a:{eu}']],
  ['a:{eu}', [], ['a:{eu}']],
  ['a:{id}', undefined, ['a:7']],
  ['a:{u1}', undefined, ['a:{u1}']],
  ['*:{eu}', undefined, ['a:{eu}']],
])('%s with the templates %j matches %j', (pattern, templates, names) => {
  expect(NAMES.filter(hookMatcher(pattern, templates))).toEqual(names)
})
