import { expect, test } from 'vitest'
import { sendEdit } from '../../../../../../web/console/model/access/admin-commands.ts'
import type { Command } from '../../../../../../web/console/model/commands.ts'
import { replyOf } from '../../../../../support/core/core-replies.ts'
import { TestCore } from '../../../../../support/core/test-core.ts'

test.each([
  [['ACL', 'SETUSER', 'zoë', 'reset', 'on', '>word'], 'set aclfile'],
  [['ACL', 'DELUSER', 'zoë'], 'set aclfile'],
  [['CONFIG', 'SET', 'timeout', '5'], 'add it to the flags'],
] as const)('%j gets its own warnings, whatever is logged after it', async (edit, remedy) => {
  const core = new TestCore()
  const send = async (command: Command) => {
    await replyOf(core, 'ACL', 'DELUSER', 'jwt:other')
    return replyOf(core, ...command.map(String))
  }
  expect(await sendEdit({ user: 'default', send }, edit)).toEqual([
    expect.stringContaining(`will not survive a restart. To keep it, ${remedy}`),
  ])
})

test('an edit succeeds with a warning if the audit log is denied', async () => {
  const send = ([name]: Command) =>
    name === 'ACL' ? Promise.resolve('OK') : Promise.reject(new Error('NOPERM'))
  expect(await sendEdit({ user: 'ops', send }, ['ACL', 'DELUSER', 'a'])).toEqual([
    expect.stringContaining('could not say'),
  ])
})
