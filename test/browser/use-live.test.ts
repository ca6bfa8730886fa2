import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { describeInChromium } from './chromium.ts'
import { bundle, inPage } from './client-page.ts'
import { gate, startSite } from './element/site.ts'

const DIST = fileURLToPath(new URL('../../dist/', import.meta.url))

/** `renders` has the page number and the data of each rendering. The unit tests cover the rest, with Vue and Svelte. */
const APP = `
  import { createElement as h, StrictMode } from 'react'
  import { createRoot } from 'react-dom/client'
  import { RespcastProvider, useLive } from '${DIST}react/react.js'

  globalThis.renders = new Set()
  function List({ page, initial }) {
    const load = (signal) => fetch('/rows?' + page, { signal }).then((response) => response.text())
    const { data, status, error } = useLive('team:7', load, [{ page }], { initial: [initial] })
    renders.add(page + ': ' + data)
    return error ?? status + ' ' + data
  }
  const root = createRoot(document.querySelector('main'))
  const provider = { url: '/respcast', authorize: '/token', user: 'ann' }
  globalThis.show = (props) => root.render(h(StrictMode, {}, h(RespcastProvider, provider, h(List, props))))
  show({ page: 1, initial: 'rendered 1' })`

describeInChromium('useLive of React', (browser) => {
  test('shows each page only its own rows, aborts an outdated load, and drops the rows at a denial', async () => {
    const script = await bundle(APP)
    const db = { version: 0, delay: (rows) => rows }
    const site = await startSite(browser(), {
      '/': () => '<link rel="icon" href="/icon"><main></main><script src="/app.js"></script>',
      '/app.js': () => ({ type: 'text/javascript', body: script }),
      '/rows': ({ url }) => db.delay(`page ${url.at(-1)} v${db.version}`),
    })
    const expectText = (text) => expect.poll(() => site.page.textContent('main')).toBe(text)
    await site.open()
    await expectText('live page 1 v0')
    expect(site.count('/rows')).toBe(1)

    const slow = gate()
    onTestFinished(slow.open)
    Object.assign(db, { version: 1, delay: slow.pass })
    await site.publish('')
    await slow.reached
    db.delay = (rows) => rows
    const aborted = site.page.waitForEvent('requestfailed')
    await site.page.evaluate("show({ page: 2, initial: 'rendered 1' })")
    expect((await aborted).url()).toMatch(/rows\?1$/)
    await expectText('live page 2 v1')
    await site.page.evaluate("show({ page: 3, initial: 'rendered 3' })")
    await expectText('live page 3 v1')

    site.closed.add('7')
    await site.respcast.recheck('ann')
    await expectText('You do not have access.')
    await inPage(site.page, '[...renders]').toEqual([
      ...['1: rendered 1', '1: page 1 v0', '2: undefined', '2: page 2 v1'],
      ...['3: rendered 3', '3: page 3 v1', '3: undefined'],
    ])
    expect(site.printed.filter((line) => !line.includes('DevTools'))).toEqual([])
  })
})
