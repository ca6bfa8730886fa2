import { expect, test } from 'vitest'
import { historyNames } from '../../../server/history/upstream/names.ts'
import { ANSWER, ask, expectWholeAnswer, shown, startAnswer } from '../../browser/answer-page.ts'
import { oldestShown } from '../../browser/board-page.ts'
import { describeInChromium } from '../../browser/chromium.ts'
import { openPage, PATIENCE, screenshot, startExample } from '../../browser/example.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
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

  test(
    'the price board catches up when its gateway is killed',
    async () => {
      const { upstream, balancer, first, variables } = await startCompose()
      const { port } = await startExample('price-board', variables)
      const { page } = await openPage(browser(), port)
      const stored = async (field: string) =>
        Number(textOf(await upstream.ask('HGET', historyNames('default').state, field)))
      await expect.poll(() => oldestShown(page), PATIENCE).toBeGreaterThan(0)
      const epoch = await stored('epoch')

      expect(balancer.loads).toEqual([1, 0])
      await first.kill()

      const newest = await stored('head')
      await expect.poll(() => oldestShown(page), PATIENCE).toBeGreaterThan(newest)
      expect(balancer.loads).toEqual([0, 1])
      expect(await stored('epoch')).toBe(epoch)
      expect(await page.locator('#problem').isHidden()).toBe(true)
      await screenshot(page, 'board-compose')
    },
    COMPOSE_TIMEOUT_MS,
  )
})
