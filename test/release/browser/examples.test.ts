import { expect, test } from 'vitest'
import { ANSWER, ask, expectWholeAnswer, shown, startAnswer } from '../../browser/answer-page.ts'
import { describeInChromium } from '../../browser/chromium.ts'
import { openPage, screenshot } from '../../browser/example.ts'
import { startCompose } from './compose.ts'

/** These tests start four processes one after another, and then wait for a failover. */
const COMPOSE_TIMEOUT_MS = 120_000

describeInChromium('the examples on the Compose deployment', (browser) => {
  test(
    'the streamed answer shows every word once when its gateway is killed',
    async () => {
      const { balancer, first, variables } = await startCompose()
      const { port, streamAtUsualPace } = await startAnswer(variables)
      const { page } = await openPage(browser(), port)
      await ask(page)

      expect(balancer.loads).toEqual([1, 0])
      streamAtUsualPace()
      await first.kill()
      expect(await shown(page)).not.toBe(ANSWER)

      await expectWholeAnswer(page)
      expect(balancer.loads).toEqual([0, 1])
      await screenshot(page, 'answer-compose')
    },
    COMPOSE_TIMEOUT_MS,
  )
})
