import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { once } from 'node:events'
import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '../support/server.ts'
import { describeInChromium } from './chromium.ts'

describeInChromium('a page of another origin', (browser) => {
  test('sends its own headers and reads response headers, if its origin is allowed', async () => {
    const site = createServer((_request, response) => response.end()).listen(0, '127.0.0.1')
    onTestFinished(() => void site.close())
    await once(site, 'listening')
    const { port } = site.address() as AddressInfo
    const server = await startServer({
      directives: {
        'ws-allowed-origins': `http://127.0.0.1:${port}`,
        'http-publish-rate-per-user': '1',
        history: 'a',
      },
    })
    onTestFinished(() => server.stop())
    const page = await browser().newPage()
    onTestFinished(() => page.close())
    const headers = {
      authorization: `Bearer ${await server.mint('42', { channels: ['a'] })}`,
      'cache-control': 'no-cache',
      'last-event-id': '0',
      traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01',
      'x-requested-with': 'XMLHttpRequest',
      'idempotency-key': 'k',
    }
    const send = (path: string, body?: string): Promise<Record<string, string | number>> =>
      page.evaluate(
        async ({ url, init }) => {
          const response = await fetch(url, init)
          return { status: response.status, ...Object.fromEntries(response.headers) }
        },
        { url: server.url + path, init: { headers, ...(body && { method: 'POST', body }) } },
      )

    await page.goto(`http://127.0.0.1:${port}`)
    expect(await send('/events?follow=a')).toMatchObject({ status: 200 })
    expect(await send('/history/a')).toMatchObject({ status: 200 })
    expect(await send('/publish/a', 'x')).toMatchObject({ status: 200 })
    expect(await send('/publish/a', 'x')).toMatchObject({ 'idempotent-replayed': 'true' })
    await expect
      .poll(() => send('/publish/a', 'x'), { interval: 1 })
      .toMatchObject({ status: 429, 'retry-after': '1' })

    await page.goto(`http://localhost:${port}`)
    await expect(send('/publish/a', 'x')).rejects.toThrow('Failed to fetch')
  })
})
