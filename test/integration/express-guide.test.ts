import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { ROOT } from '../support/process.ts'
import { expectGuideWorks, GUIDE_SERVER } from './express-guide.suite.ts'

test('the example reaches its page, and ends at a signal despite a timer', async () => {
  const folder = folderWith()
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(ROOT, join(folder, 'node_modules/respcast'), 'junction')
  symlinkSync(join(ROOT, 'node_modules/express'), join(folder, 'node_modules/express'), 'junction')
  await expectGuideWorks(folder, 'server.mjs', `${GUIDE_SERVER}setInterval(() => {}, 1000)`)
})
