import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderWith } from '../../../support/folder.ts'
import { SAVED_FORMS } from '../../../support/saved-forms.ts'
import { TestCore } from '../../../support/core/test-core.ts'

const FILE = `# Header

# Zoë
user zoe on
# Temporary
user\tbob\ton
user default on nopass +@all
# Footer
`

test.each(SAVED_FORMS)('saving an ACL file in %s keeps its comments', async (_name, save) => {
  const path = join(folderWith({ 'users.acl': save(FILE).toString('latin1') }), 'users.acl')
  const core = new TestCore({ aclfile: path })
  const admin = core.connect()
  expect(await admin.sendAndWait('ACL', 'DELUSER', 'bob')).toBe(':1\r\n')
  for (let round = 0; round < 2; round++) {
    expect(await admin.sendAndWait('ACL', 'SAVE')).toBe('+OK\r\n')
    expect(readFileSync(path, 'utf8').replaceAll(/^(user \S+).*/gm, '$1')).toBe(
      '# Header\n\nuser default\n# Zoë\nuser zoe\n# Temporary\n# Footer\n',
    )
    expect(await admin.sendAndWait('ACL', 'LOAD')).toBe('+OK\r\n')
  }
})
