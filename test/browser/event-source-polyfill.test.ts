import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '../support/server.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { variants } from '../support/variants.ts'
import { describeInChromium } from './chromium.ts'

const POLYFILL = createRequire(import.meta.url).resolve('event-source-polyfill')

describeInChromium('event-source-polyfill', (browser) => {
  test.each(
    variants([
      ['follow=room:7', 'lastEventId', []],
      ['follow=room:7&last=50', 'lastEventId', ['old']],
      ['follow=room:7&last=50', 'evs_last_event_id', ['old']],
    ]),
  )('resumes %s with %s after its connection is cut', async (query, parameter, replayed) => {
    const server = await startServer({ directives: { history: 'room:*' } })
    onTestFinished(() => server.stop())
    const proxy = await TcpProxy.start(server.httpPort)
    onTestFinished(() => proxy.stop())
    const page = await browser().newPage()
    onTestFinished(() => page.close())
    const publish = async (payload: string) =>
      server.core.publish('channel', Buffer.from('room:7'), Buffer.from(payload))
    await publish('old')
    const token = await server.mint('42', { channels: ['room:*'] })
    await page.goto(`http://127.0.0.1:${proxy.port}/`)
    await page.evaluate(readFileSync(POLYFILL, 'utf8'))
    await page.evaluate(`{
      globalThis.seen = []
      globalThis.isCurrent = false
      const source = new EventSourcePolyfill('/events?${query}', {
        headers: { authorization: 'Bearer ${token}' },
        lastEventIdQueryParameterName: '${parameter}',
      })
      source.onmessage = ({ data }) => seen.push(JSON.parse(data).payload)
      source.addEventListener('gap', () => seen.push('gap'))
      source.addEventListener('position', () => (isCurrent = true))
    }`)
    const seen = (): Promise<string[]> => page.evaluate('seen')
    await expect.poll(() => page.evaluate('isCurrent')).toBe(true)
    await proxy.stop()
    await publish('a')
    await publish('b')
    await proxy.accept()
    await expect.poll(seen).toEqual([...replayed, 'a', 'b'])
    await publish('c')
    await expect.poll(seen).toEqual([...replayed, 'a', 'b', 'c'])
  })
})
