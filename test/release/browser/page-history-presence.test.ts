import type { Page } from 'playwright-core'
import { expect, test } from 'vitest'
import { describeInChromium } from '../../browser/chromium.ts'
import { enter, messages, openTab, see } from '../../browser/playground-page.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'

describeInChromium('history and presence in the playground', (browser) => {
  test('with two gateways, a message published to Valkey is recovered and a remote member is listed', async () => {
    const fleet = await RealFleet.start()
    const directives = { history: [['news']], presence: [['news']], 'http-playground': 'yes' }
    const left = await fleet.add('left', { directives })
    const right = await fleet.add('right', { directives })
    // Recording is asynchronous, and begins with the first recorder.
    await eventually(() => left.ask('INFO history')).toContain('state=writing')
    const join = async ({ httpPort }: typeof left, sub: string): Promise<Page> => {
      const token = await tokenOf(sub, 0, { presence: ['news'] })
      const page = await openTab(browser(), `http://127.0.0.1:${httpPort}/#token=${token}`)
      await see(page, 'history-note', 'History is on')
      return page
    }
    const [ann, ben] = await Promise.all([join(left, 'ann'), join(right, 'ben')])
    await see(ben, 'member', 'jwt:ben')
    await enter(ben, 'Your state in news', 'typing')
    await see(ann, 'member', 'jwt:bentyping')
    await see(ann, 'member-count', '2 online')

    await fleet.upstream.ask('PUBLISH', 'news', 'before')
    await see(ann, 'message', 'before')
    await ann.getByTestId('drop').press('Enter')
    await see(ann, 'member-count', 'last seen online')
    await fleet.upstream.ask('PUBLISH', 'news', 'missed')
    await eventually(async () => String(await left.ask('XRANGE news - +'))).toContain('missed')
    // The focus has moved to "Restore connection".
    await ann.keyboard.press('Enter')
    await see(ann, 'notice', 'Recovered 1 missed message on news')
    await fleet.upstream.ask('PUBLISH', 'news', 'after')
    await see(ann, 'message', 'after')
    expect(await messages(ann)).toEqual(['live before', 'recovered missed', 'live after'])
    await see(ann, 'member-count', '2 online')
  })
})
