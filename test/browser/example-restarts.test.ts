import { expect, onTestFinished, test } from 'vitest'
import { connectRaw } from '../support/wire/resp-client.ts'
import { ANSWER, GATED } from './answer-page.ts'
import { ANN, openChat } from './chat-page.ts'
import { describeInChromium } from './chromium.ts'
import { openPage, screenshots } from './example.ts'
import { enter } from './playground-page.ts'
import { button, poll, startSite } from './screens/site.ts'

describeInChromium('an example that restarts', (browser) => {
  test('the chat keeps a removal, a mute and its messages, also after a crash', async () => {
    const site = await startSite('chat')
    const ann = await openChat(browser(), site.port, 'ann')
    await ann.click('Remove Bob')
    await button(ann.page, 'Invite Bob').waitFor()
    const terminal = await connectRaw(site.respPort())
    const mute = 'TOKEN REVOKE CHANNEL chat:general FOR SUB cleo ONLY PUBLISH PERSIST'
    terminal.command(...mute.split(' '))
    expect(await terminal.takeUntil('\r\n')).not.toMatch(/^-/)
    terminal.destroy()

    const log: string[] = []
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      await ann.say(`Before ${signal}`)
      log.push(`${ANN}: Before ${signal}`)
      await ann.expectMessages(...log)
      await poll(() => ann.page.locator('.outgoing li').count()).toBe(0)
      await site.restart(signal)

      const cleo = await openChat(browser(), site.port, 'cleo')
      await cleo.expectMessages(...log)
      await cleo.say('Am I muted?')
      await cleo.page.getByText('You cannot send messages here.').waitFor()
      const bob = await site.call('/rooms/general/messages', { 'x-demo-user': 'bob' })
      expect(bob.status).toBe(404)
    }
    await ann.page.getByText('Live', { exact: true }).waitFor()
    await ann.expectMessages(...log)
    expect(await ann.page.getByRole('alert').count()).toBe(0)
  }, 180_000)

  test('the streamed answer finishes before a stop, stays in view, and names a crash', async () => {
    const site = await startSite('streamed-answer', GATED)
    const allow = (words: number) => site.child().stdin.write('.'.repeat(words))
    const { page } = await openPage(browser(), site.port)
    await page.setViewportSize({ width: 390, height: 500 })
    await page.clock.install()
    await page.reload()
    const answers = page.locator('.assistant')
    async function ask(question: string, at: number) {
      await enter(page, 'Question', question)
      await answers.nth(at).getByText('Nothing').waitFor()
    }

    await ask('First?', 0)
    const restarted = site.restart('SIGTERM')
    allow(ANSWER.split(/\s+/).length)
    await restarted
    await page.reload()
    await poll(() => page.locator('[aria-busy=false] .assistant').allTextContents()).toEqual([
      ANSWER,
    ])

    await page.getByText('First?').scrollIntoViewIfNeeded()
    await ask('Second?', 1)
    allow(60)
    await answers.nth(1).getByText('tunnel').waitFor()
    const hiddenPixels = `document.querySelector('.assistant:last-child').getBoundingClientRect().bottom -
      Math.min(innerHeight, document.querySelector('form').getBoundingClientRect().top)`
    expect(await page.evaluate(hiddenPixels)).toBeLessThanOrEqual(0)

    await site.restart('SIGKILL')
    // SIGTERM would wait for the last answer, which stays held.
    onTestFinished(() => void site.child().kill('SIGKILL'))
    await poll(async () => {
      await page.clock.runFor(2000)
      return page.locator('#problem').innerText()
    }).toBe('The server stopped or restarted before the answer was complete. Ask again.')
    await screenshots(page, 'answer-crash')
    await ask('Third?', 2)
    expect(await page.locator('#problem').innerText()).toBe('')
  }, 180_000)
})
