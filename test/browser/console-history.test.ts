import { afterAll, beforeAll, expect, test } from 'vitest'
import { ask } from '../support/wire/ask.ts'
import { connectWebSocket, type RawClient } from '../support/wire/resp-client.ts'
import { Bed } from './bed.ts'
import { describeInChromium } from './chromium.ts'
import { ADMIN, openConsole, type ConsolePage } from './console-page.ts'

describeInChromium('history and presence in the console', (browser) => {
  let bed: Bed
  let ann: RawClient
  let console: ConsolePage

  beforeAll(async () => {
    bed = await Bed.start({
      history: 'room:*',
      presence: 'room:*',
      user: [[...ADMIN], 'narrow on >secret &room:other +@all'.split(' ')],
    })
    for (let at = 1; at <= 22; at++) await bed.publish('room:1', `message ${at}`)
    const token = await bed.server.mint('ann', { channels: ['*'], presence: ['*'] })
    ann = await connectWebSocket(bed.server.wsUrl, { token })
    ann.command('XSUBSCRIBE', 'STREAMS', 'room:1', '$')
    ann.command('PING')
    await ann.takeUntil('+PONG\r\n')
    console = await openConsole(browser(), bed.server)
    await console.logIn()
    await console.waitFor('status', 'Online as admin')
  })

  afterAll(async () => {
    await console?.page.close()
    ann?.destroy()
    await bed?.stop()
  })

  test('a channel shows its messages, followers and members', async () => {
    await console.goTo('channel?name=room:1')
    await console.waitForPanel('Kept messages', /1 to 20 of 22.*message 22/)
    await console.waitFor('person', /jwt:ann present1 session.*follower .*live/)
    expect(await console.page.getByRole('link', { name: 'jwt:ann' }).count()).toBe(1)
    expect(console.complaints).toEqual([])
  })

  test('a kept message is deleted only after a confirmation', async () => {
    for (const payload of ['hello', 'rude', 'goodbye']) await bed.publish('room:2', payload)
    const { page } = console
    const kept = async () => JSON.stringify(await ask(bed.terminal, 'XRANGE', 'room:2', '-', '+'))
    await console.goTo('channel?name=room:2')
    const row = page.getByTestId('kept-message').filter({ hasText: 'rude' })
    const answer = async (name: string): Promise<void> => {
      await row.getByRole('button', { name: 'Delete message' }).click()
      const dialog = page.locator('dialog[open]').filter({ hasText: 'rude' })
      await dialog.getByRole('button', { name }).click()
    }
    await answer('Cancel')
    expect(await kept()).toContain('rude')
    await answer('Delete message')
    await row.waitFor({ state: 'detached' })
    await console.waitForPanel('Kept messages', /goodbye.*hello/)
    expect(await kept()).not.toContain('rude')
    expect(console.complaints).toEqual([])
  })

  test('a missing rule or permission is explained, without a failed command', async () => {
    const errors = () => ask(bed.terminal, 'INFO', 'errorstats')
    const before = await errors()
    await console.goTo('channel?name=news')
    await console.waitFor('channel-note', 'No history rule matches')
    await console.waitFor('channel-note', 'No presence rule matches')

    const narrow = await openConsole(browser(), bed.server)
    try {
      await narrow.logIn('narrow')
      await narrow.waitFor('status', 'Online as narrow')
      await narrow.goTo('channel?name=room:1')
      await narrow.waitFor('channel-note', 'User narrow has no permission to XREVRANGE here')
      await narrow.waitFor('channel-note', 'Members are hidden')
      await narrow.waitFor('person', /jwt:ann .*follower/)
    } finally {
      await narrow.page.close()
    }
    expect(await ask(bed.terminal, 'ACL', 'LOG')).toEqual([])
    expect(await errors()).toEqual(before)
  })
})
