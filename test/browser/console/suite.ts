import { afterAll, beforeAll } from 'vitest'
import { describeInChromium } from '../chromium.ts'
import { RUNS_ALL_VARIANTS } from '../../support/variants.ts'
import { deploy } from './deployment.ts'
import { testTasks } from './tasks.suite.ts'
import { testViews } from './views.suite.ts'

/** Tests the console in one way to run the server. The gate runs all tests standalone, and elsewhere those that depend on the way.
 * @param directivesOf Starts what the server needs. */
export function describeConsole(kind, directivesOf = async (_onEnd) => ({})) {
  describeInChromium(`the console, ${kind}`, (browser) => {
    const ends = []
    const onEnd = (end) => void ends.unshift(end)
    let server
    beforeAll(async () => {
      server = await deploy(kind, onEnd, await directivesOf(onEnd))
    }, 120_000)
    afterAll(async () => {
      await server?.stop()
      for (const end of ends) await end()
    })
    testTasks(kind, browser, () => server)
    if (kind === 'standalone' || RUNS_ALL_VARIANTS) testViews(browser, () => server)
  })
}
