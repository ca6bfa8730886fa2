import type { BrowserContext, Page } from 'playwright-core'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { variants } from '../support/variants.ts'
import { Bed } from './bed.ts'
import { describeInChromium } from './chromium.ts'
import { inPage, openClient, openWindow, SHARING } from './client-page.ts'

const GRANTS = { channels: ['room'], presence: ['room'] }

/** `states` lists each change of the members' states. */
const WATCH = `
  globalThis.states = []
  globalThis.room = client.presence('room', {
    on: { change: ({ joined, changed }) => states.push(...[...joined, ...changed].map(({ user, state }) => user + ' ' + (state ?? '-'))) },
  })
  room.ready`

describeInChromium('the state of a user with several tabs', (browser) => {
  let bed: Bed
  let context: BrowserContext
  let observer: Page

  beforeEach(async () => {
    bed = await Bed.start({ presence: 'room', 'presence-grace': '60' })
    context = await openWindow(browser())
    observer = await watch('observer', {})
  })

  afterEach(() => bed.stop())

  async function watch(sub: string, options: object): Promise<Page> {
    const token = await bed.server.mint(sub, GRANTS)
    const page = await openClient(context, bed.server.httpPort, { token, ...options })
    await page.evaluate(WATCH)
    return page
  }

  async function join(options: object): Promise<Page> {
    const page = await watch('ann', options)
    await page.evaluate(
      `(globalThis.subscription = client.subscribe('room', () => {}, { on: { gap() {} } })).ready`,
    )
    await inPage(observer, 'states').toEqual(['jwt:ann -'])
    return page
  }

  /** Waits until a tab has subscribed again, and the server has answered all that the tab sent with that. */
  async function rejoined(page: Page): Promise<void> {
    await inPage(page, '[subscription.status, room.status]').toEqual(['live', 'live'])
    await page.evaluate(`client.call('PING')`)
  }

  describe.each(variants(SHARING, (_, at) => at === 1))('with %s', (_name, options) => {
    test('a state with ttlMs clears itself after its tab is closed', async () => {
      const [typist, other] = [await join(options), await join(options)]
      await typist.evaluate(`room.setState('typing', { ttlMs: 2500 })`)
      await inPage(observer, 'states').toContain('jwt:ann typing')
      await typist.close()
      await inPage(observer, 'states').toEqual(['jwt:ann -', 'jwt:ann typing', 'jwt:ann -'])
      await inPage(other, '[...room.members.values()]').toEqual([
        { user: 'jwt:ann', subject: 'ann' },
      ])
      expect(await other.evaluate('errors')).toEqual([])
    })

    test.each(['before', 'while'])(
      'a tab that reconnects keeps the state that another tab set %s it was away',
      async (when) => {
        const [first, second] = [await join(options), await join(options)]
        await first.evaluate(`room.setState('away')`)
        await inPage(observer, 'states').toContain('jwt:ann away')
        if (when === 'while') await first.evaluate('client.disconnect()')
        await second.evaluate(`room.setState('active')`)
        await inPage(observer, 'states').toContain('jwt:ann active')
        await first.evaluate('client.disconnect(), client.connect()')
        await rejoined(first)
        expect(await statesNow()).toEqual({ 'jwt:ann': 'active' })
        expect(await observer.evaluate('states')).toEqual([
          'jwt:ann -',
          'jwt:ann away',
          'jwt:ann active',
        ])
        expect(await first.evaluate('errors')).toEqual([])
      },
    )

    test('a tab that connects as another user does not pass its state on', async () => {
      const [first, second] = [await join(options), await join(options)]
      await first.evaluate(`room.setState('away')`)
      const token = await bed.server.mint('ben', GRANTS)
      await first.evaluate(
        `client.disconnect(), client.authenticate('${token}').then(() => client.connect())`,
      )
      await rejoined(first)
      expect(await statesNow()).toEqual({ 'jwt:ann': 'away', 'jwt:ben': null })
      expect(await second.evaluate('client.identity.user')).toBe('jwt:ann')
      expect(await first.evaluate('errors')).toEqual([])
    })
  })

  /** The states by user, from a new watch: changes reach an existing one with a delay. */
  async function statesNow(): Promise<unknown> {
    const page = await watch('observer', {})
    return page.evaluate(
      'Object.fromEntries([...room.members].map(([user, { state }]) => [user, state ?? null]))',
    )
  }
})
