import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { run } from '../support/programs/packaged.ts'

test('an application embeds the built server, delivers to its page, and exits', async () => {
  const { stdout } = await run(folderWith(), process.execPath, [
    join(import.meta.dirname, 'embedded.mjs'),
  ])
  expect(stdout).toBe('1 hello\n')
})
