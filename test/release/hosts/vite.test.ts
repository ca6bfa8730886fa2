import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { launchChromium } from '../../browser/chromium.ts'
import { withOptions } from '../../integration/express-guide.suite.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { pinned } from '../../support/programs/packaged.ts'
import { askNode } from '../../support/topologies/ask-node.ts'
import { installPacked } from '../packages/install-packed.ts'
import { guideApplication, PATIENCE, SAVING, startNode } from './guide-application.ts'

const installed = folderWith({}, afterAll)
beforeAll(() => installPacked(installed, pinned('express', 'vite', 'react', 'react-dom')))

const PAGE = `<!doctype html><main></main><script type="module">
  import { createElement } from 'react'
  import { createRoot } from 'react-dom/client'
  import { RespcastProvider, useChannel } from 'respcast/react'
  async function fetchToken() {
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"channels":["news"]}' }
    return (await fetch('/api/token', init)).text()
  }
  function News() {
    const { status, value } = useChannel('news')
    return value?.data.text ?? status
  }
  // With the option token, the URL must be that of the WebSocket.
  const login = location.hash === '#token' ? { token: fetchToken } : { authorize: '/api/token' }
  const props = { url: location.search.slice(1), user: '42', ...login }
  createRoot(document.querySelector('main')).render(createElement(RespcastProvider, props, createElement(News)))
</script>`

const ATTACHING_CONFIG = `
  import { attach } from 'respcast'
  import { channels } from './channels.mjs'

  async function configureServer({ httpServer, middlewares }) {
    // Vitest has no HTTP server.
    if (!httpServer) return

    const respcast = await attach(httpServer, { channels })
    middlewares.use('/api/token', respcast.tokenRoute({ user: () => '42' }))
  }

  export default { plugins: [{ name: 'respcast', configureServer }] }`

async function startVite(folder: string, config: string) {
  writeFileSync(join(folder, 'index.html'), PAGE)
  writeFileSync(join(folder, 'vite.config.mjs'), config)
  const port = await freePort()
  const vite = startNode(folder, [
    'node_modules/vite/bin/vite.js',
    '--host',
    '127.0.0.1',
    '--port',
    `${port}`,
  ])
  await expect.poll(() => vite.log, PATIENCE).toContain('ready in')
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  const origin = `http://127.0.0.1:${port}`
  const expectText = (text) => expect.poll(() => page.textContent('main'), PATIENCE).toBe(text)
  return { vite, page, origin, expectText, open: (url) => page.goto(`${origin}/?${url}`) }
}

test('a plugin that attaches survives restarts, with its history and its RESP port', async () => {
  const { folder, port } = await guideApplication({}, installed)
  const { vite, page, open, expectText } = await startVite(
    folder,
    withOptions(ATTACHING_CONFIG, { directives: { port, ...SAVING } }),
  )
  for (const round of [1, 2]) {
    await open('/respcast')
    await expectText('live')
    await askNode({ port }, 'PUBLISH', 'news', '{"text":"hello"}')
    await expectText('hello')
    await page.goto('about:blank')
    appendFileSync(join(folder, 'vite.config.mjs'), '\n')
    await expect.poll(() => vite.log.match(/server restarted/g), PATIENCE).toHaveLength(round)
  }
  expect(await askNode({ port }, 'XRANGE', 'news', '-', '+')).toHaveLength(2)
})

test.each([false, true])(
  'a proxy with changeOrigin %s works, or the server names the option',
  async (changeOrigin) => {
    const app = await guideApplication({}, installed)
    const server = startNode(app.folder, ['server.mjs'])
    await app.started()
    const target = `http://127.0.0.1:${app.port}`
    const proxy = { '/api': target, '/respcast': { target, ws: true, changeOrigin } }
    const { page, origin, open, expectText } = await startVite(
      app.folder,
      `export default ${JSON.stringify({ server: { proxy } })}`,
    )
    await open('/respcast')
    if (changeOrigin) {
      await expect.poll(() => server.log, PATIENCE).toContain("directives['ws-allowed-origins']")
      return expect(server.log).toContain(origin)
    }
    await expectText('live')
    for (const url of ['/respcast', `ws://127.0.0.1:${app.port}/respcast`, '/respcast/ws/']) {
      // A change of the fragment alone would not load the page again.
      await page.goto('about:blank')
      const advice = page.waitForEvent('console', (line) => line.text().includes('set url to'))
      await open(`${url}#token`)
      expect((await advice).text()).toMatch(/set url to \S*\/respcast\/ws$/)
    }
  },
)
