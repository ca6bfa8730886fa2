import { expect, onTestFinished, test } from 'vitest'
import { tokenMinter } from '../../support/token/minter.ts'
import { ANN, BOB, CLEO, openChat } from '../../browser/chat-page.ts'
import { describeInChromium } from '../../browser/chromium.ts'
import { PATIENCE, screenshot, startExample } from '../../browser/example.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { startCompose } from './compose.ts'

const MARKUP = '<img src=x onerror=alert(1)>'

/** Joins `general` without the page, which would send nothing malformed. */
async function joinWithoutPage(variables: Awaited<ReturnType<typeof startCompose>>['variables']) {
  const token = await tokenMinter({
    issuer: variables.RESPCAST_JWT_ISSUER,
    audience: variables.RESPCAST_JWT_AUDIENCE,
    secret: variables.RESPCAST_JWT_SECRET,
  }).mint({
    sub: 'eve',
    info: { name: MARKUP },
    channels: ['chat:general'],
    subscribe: ['here:general'],
    presence: ['here:general'],
  })
  const client = connectBrowser(`${variables.RESPCAST_PUBLIC_URL.replace('http', 'ws')}/ws`, {
    token,
  })
  onTestFinished(() => client.close())
  await client.subscribe('here:general').ready
  return client
}

describeInChromium('the chat on the Compose deployment', (browser) => {
  test('serves three users through a removal, a new invitation and a killed gateway', async () => {
    const { balancer, first, variables } = await startCompose([
      // A dead gateway's members stay for the sum. A stall of the lease less 2 s fences a live one.
      ...['--upstream-lease', '5', '--presence-grace', '0'],
    ])
    const { port } = await startExample('chat', variables)
    const ann = await openChat(browser(), port, 'ann')
    const bob = await openChat(browser(), port, 'bob')
    const cleo = await openChat(browser(), port, 'cleo')
    expect(balancer.loads).toEqual([2, 1])
    const log: string[] = []
    async function say(author: typeof ann, name: string, text: string): Promise<void> {
      await author.say(text)
      log.push(`${name}: ${text}`)
      await author.expectMessages(...log)
    }

    for (const user of [ann, bob, cleo]) await user.expectOnline(ANN, BOB, CLEO)
    await say(ann, ANN, 'Morning! Is the release ready?')
    await say(cleo, CLEO, 'The tests are green. Bob has the notes.')
    await bob.input.fill('Almost')
    await ann.page.getByText(`${BOB} is typing`).waitFor()
    await screenshot(ann.page, 'chat-typing')
    await say(bob, BOB, 'Almost done, give me five minutes.')
    await ann.page.getByText('is typing').waitFor({ state: 'detached' })

    // Bob is removed, and his message keeps his name, also on a page that loads afterwards.
    await ann.click(`Remove ${BOB}`)
    await bob.page.getByText('You are not a member of # general').waitFor()
    for (const user of [ann, cleo]) await user.expectOnline(ANN, CLEO)
    await say(ann, ANN, 'Oops, wrong button.')
    await cleo.page.reload()
    await cleo.expectMessages(...log)
    await screenshot(ann.page, 'chat-removed-owner')
    await screenshot(bob.page, 'chat-removed')

    await ann.click(`Invite ${BOB}`)
    for (const user of [ann, bob, cleo]) await user.expectOnline(ANN, BOB, CLEO)
    await say(bob, BOB, 'I am back.')

    // Cleo's network fails with the gateway, so only its lease can end her membership.
    expect(balancer.loads).toEqual([2, 1])
    await cleo.page.context().setOffline(true)
    await first.kill()
    await expect.poll(() => balancer.loads, PATIENCE).toEqual([0, 2])
    await say(bob, BOB, 'A gateway just died.')
    for (const user of [ann, bob]) await user.expectOnline(ANN, BOB)
    await screenshot(cleo.page, 'chat-offline')
    await cleo.page.context().setOffline(false)
    for (const user of [ann, bob, cleo]) {
      await user.expectOnline(ANN, BOB, CLEO)
      await user.expectMessages(...log)
      expect(await user.page.getByRole('alert').count()).toBe(0)
    }
    await screenshot(ann.page, 'chat-gateway-killed')
    await bob.page.setViewportSize({ width: 390, height: 760 })
    await bob.page.emulateMedia({ colorScheme: 'dark' })
    await screenshot(bob.page, 'chat-phone')

    // Markup stays text, a forged name is ignored, and malformed messages are skipped.
    const eve = await joinWithoutPage(variables)
    await eve.call('PRESENCE', 'SET', 'here:general', Uint8Array.of(0xff, 0x7b))
    const malformed = ['{"name":"Ann', Uint8Array.of(0xff)]
    for (const payload of [...malformed, JSON.stringify({ text: MARKUP, name: ANN })]) {
      await eve.publish('chat:general', payload)
    }
    log.push(`eve: ${MARKUP}`)
    await ann.expectOnline(MARKUP, ANN, BOB, CLEO)
    await ann.expectMessages(...log)
    await say(ann, ANN, 'Still here.')
    expect(await ann.page.locator('img').count()).toBe(0)
    await screenshot(ann.page, 'chat-markup')
    for (const user of [ann, bob, cleo]) {
      await user.expectMessages(...log)
      // Chromium logs each failed connection to the killed gateway.
      const complaints = user.complaints
        .filter((text) => !text.startsWith('WebSocket connection'))
        // A reload of her rooms may have fallen into the time without a network.
        .filter((text) => user !== cleo || !/ERR_INTERNET_DISCONNECTED|Failed to fetch/.test(text))
      expect(complaints).toEqual(malformed.map(() => expect.stringContaining('DecodeError')))
    }
  }, 180_000)
})
