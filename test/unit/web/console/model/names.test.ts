import { expect, test } from 'vitest'
import { aclNamesIn, storedUserOf } from '../../../../../web/console/model/names.ts'

test.each([
  ['SUB 42 HARD', ['jwt:42']],
  ['SUB jwt:42', ['jwt:42']],
  ['CHANNEL a FOR SUB 42 FROM partner', ['jwt@partner:42']],
  ['ROLE member', ['role:member']],
  ['JTI 42', []],
])('%s names %j', (words, names) => expect(aclNamesIn(words)).toEqual(names))

test.each([
  ['admin', 'admin'],
  ['member', 'role:member'],
  ['42', 'jwt:42'],
  ['43', undefined],
])('%s stands for the stored user %s', (name, user) => {
  expect(storedUserOf(name, ['role:admin', 'admin', 'role:member', 'jwt:42'])).toBe(user)
})
