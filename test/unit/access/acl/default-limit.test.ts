import { expect, test } from 'vitest'
import { limitDefault } from '../../../../server/access/acl/default-limit.ts'
import { describeUser } from '../../../../server/access/acl/describe.ts'
import { userOf } from '../../../support/token/tokens.ts'

const user = (rules: string) => userOf('default', rules)

test.each([
  ['on nopass &* +@all', 'off', 'off'],
  ['on nopass &* +@all', 'on >mine &* +@all', 'on >mine &* +@all'],
  ['on >theirs &a +ping', 'on >mine &* +@all', 'on >mine &a +ping'],
  ['on >one >two &* +@all', 'on >two >three &* +@all', 'on >two &* +@all'],
  ['on >pw &* +@all', 'on nopass &a +publish', 'on >pw &a +publish'],
  ['on nopass &a +ping (&b +publish)', 'on nopass &a +@all', 'on nopass &a +@all'],
])('shared "%s" under local "%s" is "%s"', (shared, local, expected) => {
  expect(describeUser(limitDefault(user(shared), user(local)))).toBe(describeUser(user(expected)))
})

test.each([
  ['off', 'on >pw &* +@all'],
  ['on >pw &a +ping', 'on nopass &* +@all'],
  ['on >one &* +@all', 'on >one >two &* +@all'],
])('shared "%s" is within local "%s"', (rules, local) => {
  const shared = user(rules)
  expect(limitDefault(shared, user(local))).toBe(shared)
})
