import { expect, test } from 'vitest'
import { workingFolder } from '../../../support/application/attached.ts'
import {
  BEARER,
  embedIn,
  hostApplication,
  serve,
} from '../../../support/application/host-application.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'

const VITE = { origin: 'http://localhost:5173' }

async function warningsAfter(directives, requests) {
  const { start, warnings } = workingFolder()
  const app = await start(directives)
  const { server } = app
  const url = `http://127.0.0.1:${server.address().port}/respcast/publish/news`
  for (const headers of requests)
    await (await fetch(url, { method: 'POST', headers: { ...BEARER, ...headers } })).text()
  await app.close()
  return warnings()
}

test.each([
  ['ws-allowed-origins', {}, VITE],
  ['jwt-audience', { 'jwt-audience': 'other' }, {}],
  ['jwt-issuer', { 'jwt-issuer': 'other' }, {}],
  ['jwt-max-lifetime', { 'jwt-max-lifetime': 60 }, {}],
])('a wrong %s is printed once, with the option', async (name, directives, headers) => {
  expect(await warningsAfter(directives, [headers, headers, headers])).toEqual([
    expect.stringContaining(`directives['${name}']`),
  ])
})

test.each([
  [{}, 10],
  [{ loglevel: 'nothing' }, 0],
])('with %j, 30 origins print %i warnings', async (directives, count) => {
  const requests = Array.from({ length: 30 }, (_, at) => ({ origin: `http://${at}.example` }))
  expect(await warningsAfter(directives, requests)).toHaveLength(count)
})

test("the plugin reports to the application's logger", async () => {
  const { log, lines } = recordedLog()
  const app = hostApplication({ loggerInstance: log })
  await embedIn(app)
  await (await serve(app)).http.post('/publish/news', 'a', VITE)
  expect(lines.filter(({ origin }) => origin)).toMatchObject([VITE])
})

test.each([
  ['http-publish-rate-per-user', {}, 'x', 200],
  ['http-publish-rate-per-user', { 'http-publish-rate-per-user': 1 }, 'x', 429],
  ['http-max-payload', {}, 'x'.repeat(600), 413],
])(
  '%s with %j is reported once by each kind of host',
  async (name, directives, payload, status) => {
    const { start, warnings } = workingFolder()
    const { log, lines } = recordedLog()
    const { server } = await start(directives)
    const urls = [`http://127.0.0.1:${server.address().port}/respcast`]
    for (const app of [hostApplication(), hostApplication({ loggerInstance: log })]) {
      await embedIn(app, { directives })
      await serve(app)
      urls.push(`http://127.0.0.1:${app.server.address().port}`)
    }
    const body = JSON.stringify(Array.from({ length: 128 }, () => ({ channel: 'news', payload })))
    const headers = { ...BEARER, 'content-type': 'application/json' }
    for (const url of urls) {
      const post = () => fetch(`${url}/publish`, { method: 'POST', headers, body })
      for (let i = 0; i < 4; i++) await (await post()).text()
      expect((await post()).status).toBe(status)
    }
    const option = `directives['${name}']`
    expect(warnings().filter((text) => text.includes(option))).toHaveLength(2)
    expect(lines.filter(({ options }) => options?.includes(option))).toHaveLength(1)
  },
)
