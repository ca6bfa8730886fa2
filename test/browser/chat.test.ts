import { expect, onTestFinished, test } from 'vitest'
import { connectBrowser } from '../support/browser-client.ts'
import { connectRaw } from '../support/resp-client.ts'
import { CLEO, openChat } from './chat-page.ts'
import { describeInChromium } from './chromium.ts'
import { PATIENCE, screenshot, startExample } from './example.ts'

describeInChromium('the chat in Chromium', (browser) => {
  test('starts standalone, shows the last 50 messages, and opens a room on invitation', async () => {
    const { port, respPort } = await startExample('chat')
    const terminal = await connectRaw(respPort)
    onTestFinished(() => terminal.destroy())
    const numbers = Array.from({ length: 60 }, (_, index) => `${index}`)
    for (const number of numbers) terminal.command('PUBLISH', 'chat:general', number)
    terminal.command('PING')
    await terminal.takeUntil('+PONG\r\n')

    const cleo = await openChat(browser(), port, 'cleo')
    await cleo.say('Hello')
    await cleo.expectMessages(...numbers.slice(11).map((n) => `System: ${n}`), `${CLEO}: Hello`)
    await cleo.expectOnline(CLEO)

    const as = (id: string, method: string, path: string, body?: string[]) =>
      fetch(`http://127.0.0.1:${port}${path}`, {
        method,
        headers: { 'X-Demo-User': id, ...(body && { 'Content-Type': 'application/json' }) },
        body: body ? JSON.stringify(body) : null,
      })
    const token = await (
      await as('cleo', 'POST', '/token', ['*', 'chat:design', 'chat:launch'])
    ).text()
    const claims: unknown = JSON.parse(
      Buffer.from(token.split('.')[1] ?? '', 'base64url').toString(),
    )
    expect(claims).toMatchObject({ respcast: { presence: ['chat:launch'] } })
    expect((await as('cleo', 'PUT', '/rooms/design/members/cleo')).status).toBe(403)

    // A client that ignores its inbox and keeps its token loses the room too.
    const client = connectBrowser(`ws://127.0.0.1:${port}/ws`, { token })
    onTestFinished(() => client.close())
    const launch = client.subscribe('chat:launch')
    await launch.ready
    expect((await as('bob', 'DELETE', '/rooms/launch/members/cleo')).status).toBe(204)
    await expect.poll(() => launch.status, PATIENCE).toBe('denied')

    expect((await as('ann', 'PUT', '/rooms/design/members/cleo')).status).toBe(204)
    await cleo.click('# design')
    await cleo.say('Thanks')
    await cleo.expectMessages(`${CLEO}: Thanks`)
    await cleo.expectOnline(CLEO)
    expect((await as('ann', 'DELETE', '/rooms/design/members/cleo')).status).toBe(204)
    await cleo.page.getByText('You are not a member of # design').waitFor()
    await cleo.page.getByRole('link', { name: CLEO }).click()
    await cleo.page.getByText('Who are you?').waitFor()
    await screenshot(cleo.page, 'chat-sign-in')
    expect(cleo.complaints).toEqual([])
  })
})
