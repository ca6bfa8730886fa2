import { join } from 'node:path'
import { test } from 'vitest'
import {
  documentedServer,
  environmentFor,
  expectLogin,
  KEY_FILES,
} from '../../compatibility/support/documented-server.ts'
import { listFixtures, releases, RELEASES_DIR } from '../../compatibility/support/releases.ts'
import { folderWith } from '../../support/folder.ts'
import { run } from '../../support/packaged.ts'

const programs = releases().flatMap(({ name: release }) =>
  listFixtures(release, 'programs')
    .filter((file) => file.endsWith('.py'))
    .map((file) => ({ release, file })),
)

test.each(programs)(
  'the documented program $file of $release mints a valid token',
  async ({ release, file }) => {
    const server = await documentedServer()
    const path = join(RELEASES_DIR, release, 'programs', file)
    const { stdout } = await run(
      folderWith(KEY_FILES),
      'python3',
      [path],
      await environmentFor(server),
    )
    await expectLogin(server, stdout.trimEnd())
  },
)
