import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { connectRaw } from '../support/wire/resp-client.ts'
import { startServer, TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../support/server.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { untilEnd } from '../support/until-end.ts'
import { variant } from '../support/variants.ts'
import {
  ask,
  expectToCancel,
  expectToResume,
  expectWholeAnswer,
  see,
  shown,
  startAnswer,
} from './answer-page.ts'
import { describeInChromium } from './chromium.ts'
import { EXAMPLES, openPage, PATIENCE, screenshot } from './example.ts'

/** Starts a server that includes the examples' rules and has the rate limits of a public interface. */
async function startDeployment() {
  const server = await startServer({
    directives: {
      include: [[join(EXAMPLES, 'history.conf')]],
      'ws-allowed-origins': '*',
      'http-api': 'yes',
      user: 'backend on >secret &answer:* +publish +xposition +xrevrange +xread',
      'ws-command-rate': '100',
      'ws-subscription-rate': '200',
    },
  })
  onTestFinished(() => server.stop())
  const respPort = server.port
  const variables = {
    RESPCAST_URL: server.url,
    RESPCAST_PASSWORD: 'secret',
    RESPCAST_JWT_SECRET: TEST_SECRET.toString(),
    RESPCAST_JWT_ISSUER: TEST_ISSUER,
    RESPCAST_JWT_AUDIENCE: TEST_AUDIENCE,
  }
  return { respPort, variables }
}

/** Runs a command on a connection of its own. @returns The raw reply. */
async function command(respPort: number, ...args: string[]): Promise<string> {
  const terminal = await connectRaw(respPort)
  try {
    terminal.command(...args)
    terminal.command('PING')
    return await terminal.takeUntil('+PONG\r\n')
  } finally {
    terminal.destroy()
  }
}

describeInChromium('the streamed answer in Chromium', (browser) => {
  /** Waits until the backend has published a word. */
  async function published(respPort: number, channel: string, word: string): Promise<void> {
    const history = () => command(respPort, 'XRANGE', channel, '-', '+')
    await expect.poll(history, PATIENCE).toContain(word)
  }

  variant('shows one whole answer after 5 s offline', async () => {
    const { port, respPort, streamUntil, streamRest } = await startAnswer()
    const proxy = await untilEnd(TcpProxy.start(port))
    const { page } = await openPage(browser(), proxy.port)
    const channel = await ask(page)

    await Promise.all([page.context().setOffline(true), proxy.stop()])
    await page.locator('#status:not([data-status=online])').waitFor()
    streamUntil('twice')
    await Promise.all([published(respPort, channel, 'twice'), page.waitForTimeout(5000)])
    expect(await shown(page)).not.toContain('twice')
    await screenshot(page, 'answer-dropped')
    await proxy.accept()
    await page.context().setOffline(false)
    await see(page, 'twice')

    streamRest()
    await expectWholeAnswer(page)
    await screenshot(page, 'answer-complete')
  })

  test('asks once if Enter is repeated in an outage, and keeps the question', async () => {
    const { page } = await openPage(browser(), (await startAnswer()).port)
    // The SDK clears an error when its first resume ends, so the outage begins after that.
    await page.waitForFunction(
      "performance.getEntries().some(({ name }) => name.endsWith('/stream'))",
    )
    await page.route('**/api/chat', (route) => route.abort())
    await page.getByLabel('Question').fill('Why?')
    for (let presses = 0; presses < 3; presses++) {
      await page.keyboard.press('Enter')
      await page.getByRole('alert').filter({ hasText: 'Your question got no answer.' }).waitFor()
    }
    expect(await page.locator('.user').allTextContents()).toEqual(['Why?'])
  })

  test('reports a long outage, and completes the answer afterwards', async () => {
    const { port, streamRest } = await startAnswer()
    const proxy = await untilEnd(TcpProxy.start(port))
    const { page } = await openPage(browser(), proxy.port)
    await page.clock.install()
    await page.reload()
    await ask(page)

    await proxy.stop()
    await page.locator('#status:not([data-status=online])').waitFor()
    await page.clock.runFor(18_000)
    // The hook tries to resume at once, and the backend is behind the same proxy.
    await page.getByRole('alert').filter({ hasText: 'The chat cannot be reached.' }).waitFor()
    await proxy.accept()
    await page.locator('[aria-busy=true]').waitFor()
    streamRest()
    await expectWholeAnswer(page)
  })

  test('shows one whole answer after reloads and in a second tab, on an existing deployment', async () => {
    const { variables } = await startDeployment()
    await expectToResume(browser(), await startAnswer(variables))
  })

  test('stops the model when a second tab cancels', async () => {
    await expectToCancel(browser(), await startAnswer())
  })

  variant('reports a killed producer, and keeps the text so far', async () => {
    const { port, kill } = await startAnswer((await startDeployment()).variables)
    const { page } = await openPage(browser(), port)
    await ask(page)

    kill()
    await page.getByRole('alert').filter({ hasText: 'The server stopped or restarted' }).waitFor()
    expect(await shown(page)).toBe('Nothing is lost. ')
    await screenshot(page, 'answer-killed')
  })

  test('waits for the stored answer instead of showing one with a hole', async () => {
    const { respPort, variables } = await startDeployment()
    const { port, streamUntil, streamRest } = await startAnswer(variables)
    const { page } = await openPage(browser(), port)
    const channel = await ask(page)

    await command(respPort, 'XTRIM', channel, 'MAXLEN', '0')
    streamUntil('twice')
    await published(respPort, channel, 'twice')
    await page.reload()

    await page.locator('[aria-busy=true] .user').waitFor()
    expect(await page.locator('.assistant', { hasText: 'twice' }).count()).toBe(0)
    streamRest()
    await expectWholeAnswer(page)
  })
})
