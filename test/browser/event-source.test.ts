import { expect, onTestFinished, test } from 'vitest'
import { openEvents } from '../support/wire/event-source.ts'
import { tokenOf } from '../support/upstream/real-fleet.ts'
import { startServer } from '../support/server.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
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
    await expect.poll(seen).toEqual(['close'])
    other.destroy()
    await expect.poll(seen).toEqual(['close', 'subscribed'])
    await server.core.publish('channel', Buffer.from('news'), Buffer.from('hello'))
    await expect.poll(seen).toEqual(['close', 'subscribed', 'message'])
  })

  test('is a member, watches the room, and sets its state with fetch', async () => {
    const server = await startServer({
      directives: { 'ws-token-query': 'yes', presence: 'room:*' },
    })
    onTestFinished(() => server.stop())
    const page = await browser().newPage()
    onTestFinished(() => page.close())
    const token = await tokenOf('42', 0, { presence: ['room:*'] })
    await page.goto(server.url)
    await page.evaluate(`{
      globalThis.members = {}
      const source = new EventSource('/events?channel=room:7&presence=room:7&token=${token}')
      source.addEventListener('presence', ({ data }) => Object.assign(members, JSON.parse(data).members))
      source.addEventListener('subscribed', () =>
        fetch('/presence/room:7', { method: 'POST', headers: { authorization: 'Bearer ${token}' }, body: 'grüße' }))
    }`)
    await expect
      .poll(() => page.evaluate('members'))
      .toEqual({ 'jwt:42': { info: null, state: 'grüße' } })
  })

  test('resumes two channels after its connection is cut', async () => {
    const server = await startServer({ directives: { 'ws-token-query': 'yes', history: 'room:*' } })
    onTestFinished(() => server.stop())
    const proxy = await TcpProxy.start(server.httpPort)
    onTestFinished(() => proxy.stop())
    const page = await browser().newPage()
    onTestFinished(() => page.close())
    const sent: string[] = []
    const publish = async (...channels: string[]): Promise<void> => {
      for (const channel of channels) {
        const payload = String(sent.length)
        sent.push(`${channel} ${payload}`)
        await server.core.publish('channel', Buffer.from(channel), Buffer.from(payload))
      }
    }
    await publish('room:7', 'room:8')
    const token = await server.mint('42', { channels: ['room:*'] })
    await page.goto(`http://127.0.0.1:${proxy.port}/`)
    await page.evaluate(`{
      globalThis.seen = []
      globalThis.source = new EventSource('/events?follow=room:7&follow=room:8&last=1&token=${token}')
      source.onmessage = ({ data }) => seen.push(JSON.parse(data).channel + ' ' + JSON.parse(data).payload)
      source.addEventListener('gap', () => seen.push('gap'))
    }`)
    const seen = (): Promise<string[]> => page.evaluate('seen')
    await expect.poll(seen).toEqual(sent)
    await publish('room:7')
    await expect.poll(seen).toEqual(sent)
    proxy.cutAll()
    await publish('room:8', 'room:7', 'room:8', 'room:8', 'room:7')
    await expect.poll(seen).toEqual(sent)
    await publish('room:8')
    await expect.poll(seen).toEqual(sent)
  })
})
