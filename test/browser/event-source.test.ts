import { expect, onTestFinished, test } from 'vitest'
import { openEvents } from '../support/event-source.ts'
import { startServer } from '../support/server.ts'
import { describeInChromium } from './chromium.ts'

describeInChromium('a standard EventSource', (browser) => {
  test('retries after a temporary rejection, and then receives messages', async () => {
    const server = await startServer({
      directives: { 'ws-token-query': 'yes', 'ws-max-connections-per-user': '1' },
    })
    onTestFinished(() => server.stop())
    const page = await browser().newPage()
    onTestFinished(() => page.close())
    const path = `/events?channel=news&token=${await server.mint('42', { channels: ['news'] })}`
    const other = await openEvents(server.httpPort, path)
    await page.goto(server.url)
    await page.evaluate(`{
      globalThis.seen = new Set()
      const source = new EventSource('${path}')
      for (const name of ['close', 'subscribed', 'message'])
        source.addEventListener(name, () => seen.add(name))
    }`)
    const seen = (): Promise<string[]> => page.evaluate('[...seen]')
    await expect.poll(seen, { timeout: 10_000 }).toEqual(['close'])
    other.destroy()
    await expect.poll(seen, { timeout: 10_000 }).toEqual(['close', 'subscribed'])
    await server.core.publish('channel', Buffer.from('news'), Buffer.from('hello'))
    await expect.poll(seen, { timeout: 10_000 }).toEqual(['close', 'subscribed', 'message'])
  })
})
