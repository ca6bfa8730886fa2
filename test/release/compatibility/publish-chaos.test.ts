import { join } from 'node:path'
import { expect, test } from 'vitest'
import { publishChaos, SHORT_RUN } from '../../chaos/publish/publish-chaos.ts'
import { buildServer } from '../../compatibility/support/commits.ts'
import { folderWith } from '../../support/folder.ts'

test('messages arrive once and in order while publishers move between 0.4.0 and this build', async () => {
  const release = folderWith({})
  await buildServer('47f8fe20', release)
  const report = await publishChaos({ ...SHORT_RUN, releasedDist: join(release, 'dist') })
  expect(report.violations).toEqual([])
  expect(report.missed).toEqual([])
}, 300_000)
