import { afterAll, beforeAll, expect, test } from 'vitest'
import { Bed } from './bed.ts'
import { describeInChromium } from './chromium.ts'
import { ADMIN, openConsole, type ConsolePage } from './console-page.ts'

describeInChromium('publish hooks in the console', (browser) => {
  let bed: Bed
  let console: ConsolePage

  beforeAll(async () => {
    bed = await Bed.start({ user: [[...ADMIN]] })
    console = await openConsole(browser(), bed.server)
    await console.logIn()
  })

  afterAll(async () => {
    await console?.page.close()
    await bed?.stop()
  })

  test('a hook has a card, a finding while it fails, and is named by the channel and token views', async () => {
    await console.waitFor('process', 'up ')
    expect(await console.page.getByLabel('Publish hooks').count()).toBe(0)

    bed.server.core.hooks.add('room:*', 'onPublish', ({ payload }) => JSON.parse(payload))
    const token = await bed.server.mint('ann', { channels: ['*'] })
    const headers = { authorization: `Bearer ${token}` }
    for (const body of ['{}', '{}', '{"reject":"no"}', 'invalid']) {
      await fetch(`${bed.server.url}/publish/room:1`, { method: 'POST', headers, body })
    }
    await console.waitFor('hook', /room:\*.*passed\s*2.*rejected\s*1\s*failed\s*1/s)
    await console.waitFor('findings', 'Publish hook room:* is failing')

    await console.goTo('channel?name=room:1')
    await console.waitFor('channel-hook', 'The publish hook room:* checks')

    await console.goTo('tokens')
    await console.page.locator('textarea').fill(token)
    await console.button('Explain token').click()
    await console.page.getByLabel('Channel or pattern').fill('room:1')
    await console.page.getByRole('button', { name: 'Check', exact: true }).click()
    await console.waitFor('verdicts', 'if the publish hook room:* consents')
    expect(console.complaints).toEqual([])
  })
})
