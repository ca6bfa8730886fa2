import { expect, test } from 'vitest'
import { compileGlob } from '../../../../shared/base/glob.ts'
import { answerChannels, prefixOf } from '../../../../server/backend/answers/channels.ts'

const USERS = [
  'a',
  'a:b',
  'a:',
  ':',
  '*',
  '?',
  '[a]',
  '\\a',
  '{sub}',
  'a b',
  '2a',
  ':2a',
  'auth0|a',
  'a@b.c',
]

test.each(USERS)('the grant of %j covers no other user', (user) => {
  const glob = compileGlob(answerChannels(user))
  expect(USERS.filter((other) => glob.matches(`${prefixOf(other)}1`))).toEqual([user])
})

test.each([undefined, '', 42, {}, '\ud83d'])('%j is not a user', (user) => {
  expect(() => answerChannels(user)).toThrow("the token's subject")
})
