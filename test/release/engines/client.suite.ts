import { describe, expect, test } from 'vitest'
import { publishStream } from '../../../web/ai/stream/index.ts'
import { manualSource } from '../../support/client/streams.ts'
import type { OpenTab } from './browser.ts'
import { MODES, startSite, type Mode } from './site.ts'

const FOLLOW = `listen('news', { from: 'now' })`

/** Tests the client's features in each mode. */
export function describeClient(openTab: OpenTab): void {
  const modes: Mode[] = [
    ...Object.values(MODES),
    { ...MODES.sse, name: 'cross-origin SSE', isCrossOrigin: true },
  ]
  describe.each(modes)('the client over $name', (mode) => {
    test('delivers to tabs with the same subscription, until each unsubscribes', async () => {
      const site = await startSite(openTab, mode)
      const [first, second] = [await site.join(`listen('news')`), await site.join(`listen('news')`)]
      await site.expectConnections(2)
      await second.run(`client.publish('news', 'grüße 👋')`)
      await first.expect('heard').toEqual(['grüße 👋'])
      await first.run('subscription.unsubscribe()')
      await site.redis.publish('news', 'later')
      await second.expect('[heard, uncaught]').toEqual([['grüße 👋', 'later'], []])
      expect(await first.run('[heard, uncaught]')).toEqual([['grüße 👋'], []])
    })

    test('resumes after an outage without a gap', async () => {
      const site = await startSite(openTab, mode)
      const tab = await site.join(FOLLOW)
      await site.redis.publish('news', 'before')
      await tab.expect('heard').toEqual(['before'])
      site.front.fail(502)
      await site.redis.publish('news', 'missed')
      await tab.expect('causes').toContain('lost')
      await site.front.recover()
      await tab.expect('heard').toEqual(['before', 'missed'])
      await site.redis.publish('news', 'after')
      await tab.expect('heard').toEqual(['before', 'missed', 'after'])
      expect(await tab.run('[gaps, uncaught]')).toEqual([0, []])
      await site.expectConnections(1)
    })

    test('shows a member that joins, sets a state and leaves', async () => {
      const site = await startSite(openTab, mode)
      const watch = `window.room = client.presence('room')`
      const members = '[...room.members.values()].map(({ user, state }) => [user, state ?? null])'
      const observer = await site.open(watch, { user: 'ben' })
      await observer.expect('room.status').toBe('live')
      const member = await site.join(`${watch}; listen('room')`)
      await observer.expect(members).toEqual([['jwt:ann', null]])
      await member.run(`room.setState('typing')`)
      await observer.expect(members).toEqual([['jwt:ann', 'typing']])
      await member.run('subscription.unsubscribe()')
      await observer.expect(members).toEqual([])
      expect(await member.run('uncaught')).toEqual([])
    })

    test('refreshes a token before it expires, and stays online', async () => {
      const site = await startSite(openTab, mode)
      const tab = await site.join(FOLLOW)
      site.backend.lifetimeSeconds = 5
      await tab.run('client.refreshToken()')
      site.backend.lifetimeSeconds = 7200
      await tab.expect('client.identity.expiresAtMs').toBeGreaterThan(Date.now() + 3_600_000)
      await site.redis.publish('news', 'after')
      await tab.expect('[heard, gaps, causes, uncaught]').toEqual([['after'], 0, [], []])
      expect(await tab.run('reasons')).toContain('expiring')
    })

    test('ends the connection of each tab when the user is revoked', async () => {
      const site = await startSite(openTab, mode)
      const tabs = [await site.join(FOLLOW), await site.join(FOLLOW)]
      site.backend.isSignedOut = true
      await site.redis.call('TOKEN', 'REVOKE', 'SUB', 'ann')
      for (const tab of tabs) {
        await tab.expect('client.state.status').toBe('denied')
        expect(await tab.run('[reasons, uncaught]')).toEqual([['initial', 'revoked'], []])
      }
      await site.expectConnections(0)
    })

    test('reads a whole stream across an outage, and again in a later tab', async () => {
      const site = await startSite(openTab, mode)
      const source = manualSource()
      const handle = await publishStream(site.redis, 'answer', source.chunks)
      const read = `import('/client/stream.js').then(async ({ readStream }) => {
        for await (const chunk of readStream(client, ${JSON.stringify(handle)})) heard.push(chunk)
        heard.push('end')
      })`
      const early = await site.open(read)
      source.write('one')
      await early.expect('[heard, uncaught]').toEqual([['one'], []])
      site.front.fail(502)
      source.write({ two: 2 })
      source.end()
      await handle.done
      await site.front.recover()
      for (const tab of [early, await site.open(read)])
        await tab.expect('heard').toEqual(['one', { two: 2 }, 'end'])
      expect(await early.run('uncaught')).toEqual([])
    })
  })
}
