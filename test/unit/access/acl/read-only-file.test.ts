import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { folderWith } from '../../../support/folder.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { TestCore } from '../../../support/core/test-core.ts'

const SET = ['ACL', 'SETUSER', 'backend', 'on', '>new']

/** Root can write to any file, so the write fails in its place. */
function withFailingFile(code, directives = {}) {
  const { log, lines } = recordedLog()
  const server = new TestCore(
    { aclfile: join(folderWith({ 'users.acl': '' }), 'users.acl'), ...directives },
    log,
  )
  vi.spyOn(server.localConfig, 'saving').mockRejectedValue(Object.assign(new Error(code), { code }))
  server.aclFile.announceAutosave()
  const said = (text) => lines.filter(({ msg }) => msg.includes(text))
  return { server, admin: server.connect(), said }
}

test.each(['EROFS', 'EACCES', 'EPERM', 'EBUSY'])(
  'by default, an edit succeeds with a warning after %s',
  async (code) => {
    const { server, admin, said } = withFailingFile(code)
    expect(said('will be rewritten')).toHaveLength(1)
    expect(await admin.sendAndWait(...SET)).toBe('+OK\r\n')
    expect(said('is read-only')).toMatchObject([{ level: 'warn', code }])
    expect(await admin.sendAndWait('ACL', 'SAVE')).toMatch(/^-ERR/)
    expect(server.aclFile.problem).toBeUndefined()
  },
)

test.each([
  ['EROFS', { 'acl-autosave': 'yes' }],
  ['ENOSPC', {}],
])('%s with %j is an error', async (code, directives) => {
  const { server, admin } = withFailingFile(code, directives)
  expect(await admin.sendAndWait(...SET)).toMatch(/^-MISCONF/)
  expect(server.aclFile.problem).toContain(code)
})
