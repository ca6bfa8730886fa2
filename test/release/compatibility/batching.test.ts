import { join } from 'node:path'
import { afterAll, beforeAll, describe } from 'vitest'
import { buildServer } from '../../compatibility/support/commits.ts'
import { releases } from '../../compatibility/support/releases.ts'
import { batchingSuite } from '../../integration/backend-library/batching.suite.ts'
import { folderWith } from '../../support/folder.ts'

describe.each(releases().filter(({ hasApi }) => hasApi))(
  'the library with a server of $name',
  ({ commit }) => {
    const root = folderWith({}, afterAll)
    beforeAll(() => buildServer(commit, root))
    batchingSuite(join(root, 'dist'))
  },
)
