import { join } from 'node:path'
import { expect, test } from 'vitest'
import { publishChaos, SHORT_RUN } from '../../chaos/publish/publish-chaos.ts'
import { buildServer } from '../../compatibility/support/commits.ts'
import { folderWith } from '../../support/folder.ts'

test.each([
  ['0.4.0', '47f8fe20'],
  ['0.5.0', '6c552b1b'],
])(
  'messages arrive once and in order while publishers move between %s and this build',
  async (_, commit) => {
    const release = folderWith({})
    await buildServer(commit, release)
    const report = await publishChaos({ ...SHORT_RUN, releasedDist: join(release, 'dist') })
    expect(report.violations).toEqual([])
    expect(report.missed).toEqual([])
  },
  300_000,
)
