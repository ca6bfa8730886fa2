import { expect, onTestFinished, test } from 'vitest'
import { openBoard } from '../../bench/network/cursor.ts'
import { respcastOf } from '../../bench/network/products.ts'
import { startSite } from '../../bench/network/site.ts'
import { ROOT } from '../support/process.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { describeInChromium } from './chromium.ts'
import { inPage } from './client-page.ts'

describeInChromium('a cursor with usePublish', (browser) => {
  test('reaches another page once and in order while the sender gets no reply', async () => {
    const site = await startSite(respcastOf({ name: 'Respcast', root: ROOT }))
    onTestFinished(() => site.close())
    const proxy = await TcpProxy.start(site.port)
    onTestFinished(() => proxy.stop())
    const sender = await openBoard(browser(), proxy.port, 'ann')
    onTestFinished(() => sender.close())
    const viewer = await openBoard(browser(), site.port, 'bob')
    onTestFinished(() => viewer.close())
    // The first publish asks what the server supports.
    await sender.evaluate('board.move(1, 30)')
    await inPage(sender, 'board.outcomes').toEqual([true])

    proxy.hold('down')
    await sender.evaluate('board.move(20, 30)')
    const serials = Array.from({ length: 21 }, (_, serial) => serial)
    const shown = 'board.shown.map(({ serial }) => serial)'
    await inPage(viewer, shown).toEqual(serials)
    expect(await sender.evaluate('board.outcomes')).toEqual([true])

    proxy.release()
    await inPage(sender, 'board.outcomes').toEqual(serials.map(() => true))
    expect(await viewer.evaluate(shown)).toEqual(serials)
  })
})
