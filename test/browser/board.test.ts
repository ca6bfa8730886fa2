import { test } from 'vitest'
import { startBoard } from './board/deployment.ts'
import { playBoard } from './board/scenario.ts'
import { describeInChromium } from './chromium.ts'

describeInChromium('the board example', (browser) => {
  test('stays connected under the public limits, and equals its database after races and failures', async () => {
    await playBoard(browser(), await startBoard('embedded'), 2)
  }, 240_000)
})
