import { describe, expect, test } from 'vitest'
import { validateRolePattern } from '../../../../../server/access/token/grant/placeholders.ts'
import { checkRoleRules } from '../../../../../server/access/token/grant/role-check.ts'
import { CATALOG } from '../../../../support/token/tokens.ts'

const check = (rules: string) =>
  checkRoleRules(CATALOG, rules.split(' '), {
    pubsubDefault: 'resetchannels',
    checkRolePattern: validateRolePattern,
  })

describe('Rules of a role', () => {
  test('are shown as they would be stored', () => {
    expect(check('(+subscribe &news:{sub})')).toEqual({
      rules: 'off resetchannels -@all (resetchannels &news:{sub} -@all +subscribe)',
      warnings: [],
      selectors: [
        expect.objectContaining({ commandRules: [] }),
        expect.objectContaining({ commandRules: ['+subscribe'] }),
      ],
    })
  })

  test('are refused as ACL SETUSER refuses them', () => {
    expect(check('+nosuch')).toEqual({
      error: "Error in ACL SETUSER modifier '+nosuch': Unknown command or category name in ACL",
    })
    expect(check('&a:{nosuch}')).toHaveProperty('error')
    expect(check('>secret')).toEqual({
      error:
        "Error in ACL SETUSER modifier '>(redacted)': Roles cannot log in and cannot have a password",
    })
  })

  test.each([
    [
      'on',
      [
        'grants nothing to tokens: none of subscribe, psubscribe, ssubscribe, publish, spublish, xsubscribe, xrange, xrevrange, xread, xposition, presence|watch, presence|set, presence|count, presence|scan is allowed',
      ],
    ],
    ['+subscribe', ['the root permissions: allows commands but no channels']],
    ['+publish &a (&b)', ['selector 1: allows channels but no command that tokens can use']],
    ['+subscribe allchannels', ['the root permissions: allows all channels']],
    ['+subscribe +get &a', ['the root permissions: commands that tokens cannot use are ignored']],
    [
      '+subscribe &{sub}:x',
      [
        'the root permissions: &{sub}:x starts with a placeholder, so the token controls the channel namespace',
      ],
    ],
    ['+subscribe &x:{sub}', []],
    ['+subscribe +@stream &x', []],
    ['+subscribe +presence &x', []],
    ['+xsubscribe &x', []],
    [
      '+xsubscribe +xtrim &x',
      ['the root permissions: commands that tokens cannot use are ignored'],
    ],
  ])('%s have the warnings %j', (rules, warnings) => {
    expect(check(rules)).toMatchObject({ warnings })
  })
})
