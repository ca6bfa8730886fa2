import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { TokenRouteError } from '../../dist/client/client.js'
import { Session } from '../../dist/store/store.js'
import { bundlePage, SUBSCRIBING_PAGES } from '../support/client/bundled-page.ts'
import { ROOT } from '../support/process.ts'
import { sessionBed } from '../support/client/session-bed.ts'

test.each(Object.entries(SUBSCRIBING_PAGES))(
  'a %s page that subscribes loads one script',
  async (_name, source) => {
    expect((await bundlePage(source)).first).toHaveLength(1)
  },
)

test.each(['store', 'react', 'vue', 'svelte'])(
  '%s.js has no copy of a module of the client',
  (name) => {
    const [client, own] = ['client', name].map(
      (each) => JSON.parse(readFileSync(join(ROOT, `dist/${each}/${each}.js.map`), 'utf8')).sources,
    )
    expect(own.filter((source) => client.includes(source))).toEqual([])
  },
)

/** The client of a built provider whose token route always fails. */
function clientWithRoute(response: ResponseInit) {
  const { options } = sessionBed()
  vi.stubGlobal('fetch', async () => new Response('', response))
  const session = new Session({
    ...options,
    token: undefined,
    authorize: '/token',
    user: 'ann',
    lazy: false,
  })
  onTestFinished(() => session.close())
  session.resume()
  return session.client
}

test('a built provider reports a TokenRouteError', async () => {
  const client = clientWithRoute({ status: 503 })
  expect(await new Promise((resolve) => client.on('error', resolve))).toBeInstanceOf(
    TokenRouteError,
  )
})

test('a built provider obeys Retry-After', async () => {
  const client = clientWithRoute({ status: 429, headers: { 'retry-after': '300' } })
  await expect.poll(() => client.state.retryInMs).toBeGreaterThan(100_000)
})

test('a built provider notices that the session has ended', async () => {
  const client = clientWithRoute({ status: 419 })
  await expect.poll(() => client.state.cause?.name).toBe('signed-out')
})
