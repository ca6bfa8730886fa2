import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { afterAll, beforeAll, onTestFinished, test } from 'vitest'
import { startBoard } from '../../browser/board/deployment.ts'
import { playBoard } from '../../browser/board/scenario.ts'
import { shellOptions } from '../../browser/chromium.ts'
import { folderWith } from '../../support/folder.ts'
import { pinned } from '../../support/programs/packaged.ts'
import { installPacked } from './install-packed.ts'

let examples: string

beforeAll(async () => {
  const folder = folderWith({}, afterAll)
  await installPacked(folder, pinned('express', 'zod', 'react', 'react-dom', 'vite'))
  examples = join(folder, 'node_modules/respcast/web/examples')
})

test.each(['embedded', 'gateways'] as const)(
  'the packed board takes a minute of dragging, races and failures: %s',
  async (name) => {
    const browser = await chromium.launch(shellOptions())
    onTestFinished(() => browser.close())
    const results = await playBoard(browser, await startBoard(name, examples), 60)
    // Vitest hides the console of a test that passes.
    process.stdout.write(`\nThe board, ${name}:\n${results}\n`)
  },
  480_000,
)
