import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { describeUser } from '../../../../server/access/acl/describe.ts'
import { folderWith } from '../../../support/folder.ts'
import { TestCore } from '../../../support/core/test-core.ts'

const OPS = 'user ops on >pw +@all\n'
const usersOf = (server) => server.users.list().map(describeUser)

function started(text, directives) {
  const aclfile = join(folderWith({ 'users.acl': OPS + text }), 'users.acl')
  const start = () => new TestCore({ aclfile, ...directives })
  const server = start()
  const admin = server.connect()
  admin.send('AUTH', 'ops', 'pw')
  return { aclfile, server, start, run: (line) => admin.sendAndWait(...line.split(' ')) }
}

describe.each(['', 'secret'])('with requirepass %j', (requirepass) => {
  test.each([
    '',
    'user default off',
    'user default on nopass +@all',
    'user default on >file +@all',
  ])('ACL LOAD of %j gives the users of a start', async (line) => {
    const { aclfile, server, start, run } = started('user default on >first', { requirepass })
    writeFileSync(aclfile, OPS + line)
    expect(await run('ACL LOAD')).toBe('+OK\r\n')
    expect(usersOf(server)).toEqual(usersOf(start()))
    if (requirepass) expect(server.connect().send('CONFIG', 'GET', '*')).toMatch(/^-NOAUTH/)
  })
})

test('ACL LOAD rejects a file that a public server would not start with', async () => {
  const directives = { 'http-bind': '0.0.0.0', 'ws-allowed-origins': 'https://app.example' }
  const { aclfile, server, start, run } = started('user default off', directives)
  writeFileSync(aclfile, OPS)
  expect(start).toThrow(/^requirepass: /)
  expect(await run('ACL LOAD')).toMatch(/^-ERR requirepass: /)
  expect(server.users.defaultIsOpen).toBe(false)
})

test.each(['SETUSER ops resetpass >new', 'SETUSER default off', 'SETUSER bob on', 'DELUSER ann'])(
  'ACL %s survives a restart',
  async (edit) => {
    const { server, start, run } = started('user ann on >pw', {})
    const before = usersOf(server)
    await run(`ACL ${edit}`)
    expect(usersOf(server)).not.toEqual(before)
    expect(usersOf(start())).toEqual(usersOf(server))
  },
)
