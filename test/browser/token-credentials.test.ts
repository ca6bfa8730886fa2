import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { ROOT } from '../support/process.ts'
import { Bed } from './bed.ts'
import { describeInChromium } from './chromium.ts'
import { bundle, inPage, openWindow } from './client-page.ts'

/** Each starter subscribes to `news`. */
const APP = `
  import { createElement as h } from 'react'
  import { createRoot } from 'react-dom/client'
  import { connect } from '${ROOT}/dist/client/client.js'
  import { RespcastProvider, useChannel } from '${ROOT}/dist/react/react.js'

  globalThis.printed = []
  console.warn = console.error = (text) => printed.push(String(text))
  const common = { tokenHeaders: { Authorization: 'Bearer ann' }, reconnect: { baseMs: 10, maxMs: 20 } }
  function News() {
    globalThis.news = useChannel('news')
    return news.status
  }
  globalThis.start = {
    connect(options) {
      const client = connect(location.origin, { ...common, ...options })
      globalThis.news = client.subscribe('news', () => {})
    },
    provider(options) {
      const props = { url: location.origin, user: 'ann', ...common, ...options }
      createRoot(document.createElement('div')).render(h(RespcastProvider, props, h(News)))
    },
  }
`

/** Starts a token route that answers as Express's `cors()` does by default. */
async function startApi(bed: Bed) {
  const api = { authorize: '', preflights: 0 }
  const token = await bed.server.mint('ann', { channels: ['news'] })
  const server = createServer(({ method, headers }, response) => {
    response.setHeader('access-control-allow-origin', '*')
    if (method === 'OPTIONS') {
      api.preflights++
      response.writeHead(204, {
        'access-control-allow-methods': 'GET,HEAD,PUT,PATCH,POST,DELETE',
        'access-control-allow-headers': headers['access-control-request-headers'],
      })
      response.end()
    } else if (headers.authorization === 'Bearer ann') response.end(token)
    else response.writeHead(401).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  api.authorize = `http://127.0.0.1:${(server.address() as AddressInfo).port}/token`
  return api
}

describeInChromium('a token route on another origin that allows no credentials', (browser) => {
  let script: string

  beforeAll(async () => {
    script = await bundle(APP)
  })

  async function open(starter: string, options: object) {
    const bed = await Bed.start()
    onTestFinished(() => bed.stop())
    const api = await startApi(bed)
    const page = await (await openWindow(browser())).newPage()
    await page.goto(`${bed.server.url}/client/client.js`)
    await page.addScriptTag({ content: script })
    const all = JSON.stringify({ authorize: api.authorize, ...options })
    await page.evaluate(`start.${starter}(${all})`)
    return { api, page }
  }

  test.each(['connect', 'provider'])('works for %s with tokenCredentials', async (starter) => {
    const { page } = await open(starter, { tokenCredentials: 'omit' })
    await inPage(page, 'globalThis.news?.status').toBe('live')
    expect(await page.evaluate('printed')).toEqual([])
  })

  test.each(['connect', 'provider'])(
    'makes %s suggest the option once, and keep trying',
    async (starter) => {
      const { api, page } = await open(starter, {})
      // An attempt has two: the request, and the check for a redirect.
      await expect.poll(() => api.preflights, { timeout: 20_000 }).toBeGreaterThan(4)
      expect(await page.evaluate('[news.status, printed]')).toEqual([
        'pending',
        [expect.stringMatching(/is unreachable: .*set tokenCredentials: 'omit'$/)],
      ])
    },
  )
})
