import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FakeControl } from '../../../../support/upstream/fake-control.ts'
import { folderWith } from '../../../../support/folder.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'
import { TestCore } from '../../../../support/core/test-core.ts'

const USERS = `user ops on >pw +@all
user backend on >pw +@all
user browsers on +@all
user role:member off (+subscribe &news &user:{sub})
`

test.each([
  ['ACL SETUSER role:member resetchannels &news:*', {}, /still has &news &user:\{sub\}$/],
  ['ACL SETUSER role:member RESETCHANNELS (+subscribe &a)', {}, /still has &news &user:\{sub\}$/],
  ['ACL SETUSER role:member resetchannels clearselectors (+subscribe &a)', {}, undefined],
  ['ACL SETUSER role:member (+subscribe resetchannels &a)', {}, undefined],
  ['ACL SETUSER role:member reset +subscribe &a', {}, undefined],
  ['ACL SETUSER role:new off resetchannels (+subscribe &a)', {}, undefined],
  ['ACL SETUSER role:member -@all', {}, /can still run subscribe/],
  ['ACL SETUSER role:member -subscribe', {}, /can still run subscribe/],
  ['ACL SETUSER role:member -publish', {}, undefined],
  ['ACL SETUSER browsers off', { 'jwt-ceiling': 'browsers' }, /CLIENT KILL JWT-ISS default/],
  ['ACL SETUSER role:member off', {}, /no effect on a role/],
  ['ACL SETUSER member reset', {}, /name is role:member/],
  ['ACL SETUSER ops >new', {}, /previous password of ops still works/],
  ['ACL SETUSER ops resetpass', {}, /cannot log in/],
  ['ACL SETUSER ops resetpass >new', {}, undefined],
  ['ACL SETUSER backend resetpass >new', {}, /CLIENT KILL USER backend/],
  ['ACL SETUSER backend off', {}, /CLIENT KILL USER backend/],
  ['ACL SETUSER default resetpass >new', { requirepass: 'old' }, /Change requirepass/],
  ['ACL SETUSER ops &a', { 'acl-autosave': 'no' }, /not survive a restart.*ACL SAVE/],
  ['ACL DELUSER backend', { aclfile: '' }, /not survive a restart.*set aclfile/],
  ['ACL SETUSER ops &a', { 'upstream-local-users': 'ops' }, /ops is local to this gateway/],
  ['ACL DELUSER jwt:42', {}, /tokens still log in/],
  ['ACL DELUSER browsers', { 'jwt-ceiling': 'browsers' }, /tokens are rejected/],
  ['ACL LOAD', {}, /needs no password/],
  ['ACL LOAD', { requirepass: 'pw' }, undefined],
  ['CONFIG SET maxclients 77', {}, /not survive a restart/],
])('%s with %j warns %s', async (line, directives, warning) => {
  const { log, lines } = recordedLog()
  const aclfile = join(folderWith({ acl: USERS }), 'acl')
  const control = 'upstream-local-users' in directives ? new FakeControl() : undefined
  const server = new TestCore(
    { aclfile, ...directives },
    log,
    undefined,
    undefined,
    undefined,
    control,
  )
  server.connect().send('AUTH', 'backend', 'pw')
  server.connect()
  const admin = server.connect()
  admin.send('AUTH', 'ops', 'pw')
  expect(await admin.sendAndWait(...line.split(' '))).toMatch(/^[+:]/)
  const expected = warning ? [expect.stringMatching(warning)] : []
  expect(server.commandLog.recent(1)[0].warnings).toEqual(expected)
  expect(lines.filter(({ level }) => level === 'warn').map(({ msg }) => msg)).toEqual(expected)
})

test('ACL LOAD warns if the file has no users', async () => {
  const aclfile = join(folderWith({ acl: USERS }), 'acl')
  const server = new TestCore({ aclfile, requirepass: 'pw' })
  const admin = server.connect()
  admin.send('AUTH', 'pw')
  for (const [text, warnings] of [
    ['# none\n \n', [expect.stringMatching(/ACL file is empty/)]],
    [USERS, []],
  ]) {
    await server.aclFile.settled()
    writeFileSync(aclfile, text)
    expect(await admin.sendAndWait('ACL', 'LOAD')).toBe('+OK\r\n')
    expect(server.commandLog.recent(1)[0].warnings).toEqual(warnings)
  }
})
