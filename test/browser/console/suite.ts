import { afterAll, beforeAll } from 'vitest'
import { describeInChromium } from '../chromium.ts'
import { deploy } from './deployment.ts'
import { testTasks } from './tasks.suite.ts'
import { testViews } from './views.suite.ts'

/** Runs the same tests of the console in one way to run the server. @param directivesOf Starts what the server needs. */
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
    testViews(browser, () => server)
  })
}
