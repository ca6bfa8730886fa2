import { join } from 'node:path'
import { expect, test } from 'vitest'
import { valueWarnings } from '../../../../../server/foundation/config/warnings/value-warnings.ts'
import { settingsOf } from '../../../../support/core/settings.ts'
import { folderWith } from '../../../../support/folder.ts'

const warningsOf = (aclfile: string) => valueWarnings(settingsOf({ aclfile }))

test.each([
  ['', true],
  [' \t\r\n\n', true],
  [Buffer.from('\ufeff'), true],
  ['# users\r\n  # user default off', true],
  [Buffer.from('\ufeff# users\n', 'utf16le'), true],
  ['# users\nuser default off\n', false],
  ['a wrong line', false],
])('an ACL file with %j is reported as empty: %s', (acl, isEmpty) => {
  const path = join(folderWith({ acl }), 'acl')
  const warning = {
    directive: 'aclfile',
    text: expect.stringContaining(`${path} defines no users`),
  }
  expect(warningsOf(path)).toEqual(isEmpty ? [warning] : [])
})

test('a missing ACL file is left to its own error', () => {
  expect(warningsOf(join(folderWith(), 'acl'))).toEqual([])
})
