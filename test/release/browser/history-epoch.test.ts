import { expect, test } from 'vitest'
import { describeInChromium } from '../../browser/chromium.ts'
import {
  bundleFrameworks,
  inPage,
  openClient,
  openWindow,
  REACT_LINES,
} from '../../browser/client-page.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'

describeInChromium('messages that were kept from an earlier epoch', (browser) => {
  test('the position of the React hook resumes after them without a gap', async () => {
    const fleet = await RealFleet.start()
    const gateway = await fleet.add('only', { directives: { history: 'room' } })
    const epoch = async () => /^(\d+)-/.exec(String(await gateway.ask('XPOSITION')))?.[1]
    await eventually(epoch).toBeDefined()
    const earlier = await epoch()
    await gateway.ask('PUBLISH room 1', 'PUBLISH room 2')
    await eventually(() => gateway.ask('XRANGE room - +')).toHaveLength(2)
    await gateway.restart()
    await eventually(async () => Number(await epoch())).toBeGreaterThan(Number(earlier))

    const context = await openWindow(browser())
    const frameworks = await bundleFrameworks()

    /** Opens the page, and closes it once it has caught up. @returns The last position that it rendered. */
    async function visit(from: string, value: string[], hasGap = false): Promise<string> {
      const page = await openClient(context, gateway.httpPort, { token: await tokenOf('ann') })
      await page.addScriptTag({ content: frameworks })
      await page.evaluate(`${REACT_LINES}; render(h(Lines, { name: 'room', from: '${from}' }))`)
      await inPage(page, 'shown').toMatchObject({ value, loading: false, hasGap })
      const position = await page.evaluate<string>('shown.position')
      expect(await page.evaluate('errors')).toEqual([])
      await page.close()
      return position
    }

    // Messages may have gone unrecorded during the restart, which only the replay reports.
    const first = await visit('start', ['1', '2'], true)
    const quiet = await visit(first, [])
    await gateway.ask('PUBLISH room 3')
    await visit(first, ['3'])
    await visit(quiet, ['3'])
  })
})
