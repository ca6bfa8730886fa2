import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { expect, onTestFinished, test } from 'vitest'
import { historyNames } from '../../server/history/upstream/names.ts'
import { freePort } from '../support/free-port.ts'
import { respcast } from '../support/process.ts'
import { connectRaw } from '../support/resp-client.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../support/server.ts'
import { textOf } from '../support/topologies/ask-node.ts'
import { SlowLink } from '../support/topologies/slow-link.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { complaintsOf, describeInChromium } from './chromium.ts'
import { startCompose } from './compose.ts'
import { EXAMPLES, PATIENCE, screenshot, startExample } from './example.ts'

const ANSWER = readFileSync(join(EXAMPLES, 'streamed-answer/answer.txt'), 'utf8').trim()
const WORDS = ANSWER.split(/\s+/)

/** These tests start four processes one after another, and then wait for a failover. */
const COMPOSE_TIMEOUT_MS = 120_000

/** Makes each pause between two words take a byte from standard input. Once that is closed, pauses take their usual time. */
const WORD_GATE = `
  import { syncBuiltinESMExports } from 'node:module'
  import timers from 'node:timers/promises'
  const { setTimeout: sleep } = timers
  const chunks = process.stdin[Symbol.asyncIterator]()
  let allowed = 0
  timers.setTimeout = async (ms) => {
    if (allowed === 0) allowed = (await chunks.next()).value?.length ?? 0
    if (allowed === 0) await sleep(ms)
    else allowed--
  }
  syncBuiltinESMExports()`

/** Starts the streamed answer, held after its first sentence so that it cannot run ahead of a slow test. */
async function startAnswer(variables: Record<string, string> = {}) {
  const { port, respPort, input } = await startExample('streamed-answer', {
    ...variables,
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(WORD_GATE)}`,
  })
  let allowed = 1
  const allow = (count: number): void => {
    input.write('.'.repeat(count - allowed))
    allowed = count
  }
  const streamUntil = (word: string) => allow(WORDS.findIndex((each) => each.includes(word)) + 1)
  streamUntil('lost')
  return {
    port,
    respPort,
    streamUntil,
    streamRest: () => allow(WORDS.length + 1),
    streamAtUsualPace: () => void input.end(),
  }
}

/** Starts a server that includes the examples' rules and has the rate limits of a public interface. */
async function startDeployment() {
  const [respPort, httpPort] = [await freePort(), await freePort()]
  const configuration = `
    include "${join(EXAMPLES, 'history.conf')}"
    port ${respPort}
    http-port ${httpPort}
    admin-port 0
    jwt-issuer ${TEST_ISSUER}
    jwt-audience ${TEST_AUDIENCE}
    jwt-secret ${TEST_SECRET.toString()}
    ws-allowed-origins *
    ws-command-rate 100
    ws-subscription-rate 200
  `
  const server = respcast({ onEnd: onTestFinished }, ['-'], { input: configuration })
  await server.says('ready to accept connections')
  const variables = {
    RESPCAST_URL: `http://127.0.0.1:${httpPort}`,
    REDIS_URL: `redis://127.0.0.1:${respPort}`,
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

async function startProxy(port: number): Promise<TcpProxy> {
  const proxy = await TcpProxy.start(port)
  onTestFinished(() => proxy.stop())
  return proxy
}

async function openPage(browser: Browser, port: number) {
  const page = await browser.newPage()
  onTestFinished(() => page.close())
  page.setDefaultTimeout(PATIENCE.timeout)
  const complaints = complaintsOf(page)
  await page.goto(`http://127.0.0.1:${port}`)
  return { page, complaints }
}

describeInChromium('the streamed answer in Chromium', (browser) => {
  const shown = async (page: Page) => (await page.locator('#answer').textContent()) ?? ''
  const see = (page: Page, text: string) => page.locator('#answer', { hasText: text }).waitFor()

  async function ask(page: Page): Promise<string> {
    const response = page.waitForResponse('**/answers')
    await page.getByRole('button', { name: 'Ask' }).click()
    const { channel } = (await (await response).json()) as { channel: string }
    await see(page, 'Nothing is lost.')
    return channel
  }

  async function expectWholeAnswer(page: Page): Promise<void> {
    await page.locator('#answer[aria-busy=false]').waitFor()
    expect(await page.locator('#problem').textContent()).toBe('')
    expect(await shown(page)).toBe(ANSWER)
  }

  /** Waits until the backend has published a word. */
  async function published(respPort: number, channel: string, word: string): Promise<void> {
    const history = () => command(respPort, 'XRANGE', channel, '-', '+')
    await expect.poll(history, PATIENCE).toContain(word)
  }

  test('shows every word once after a network drop and a reload', async () => {
    const { port, respPort, streamUntil, streamRest } = await startAnswer()
    const proxy = await startProxy(port)
    const { page } = await openPage(browser(), proxy.port)
    const channel = await ask(page)

    await proxy.stop()
    await page.locator('#status:not([data-status=online])').waitFor()
    streamUntil('twice')
    await published(respPort, channel, 'twice')
    expect(await shown(page)).not.toContain('twice')
    await screenshot(page, 'answer-dropped')
    await proxy.accept()
    await see(page, 'twice')

    await page.reload()
    streamRest()
    await expectWholeAnswer(page)
    await screenshot(page, 'answer-complete')
  })

  test('continues after a reload mid-stream, on an existing deployment', async () => {
    const { respPort, variables } = await startDeployment()
    const { port, streamUntil, streamRest } = await startAnswer(variables)
    const { page, complaints } = await openPage(browser(), port)
    const channel = await ask(page)

    // Words are published while no page is open.
    await page.goto('about:blank')
    streamUntil('twice')
    await published(respPort, channel, 'twice')
    await page.goto(`http://127.0.0.1:${port}`)
    await see(page, 'twice')
    await page.reload()
    await page.locator('#answer[aria-busy=true]').waitFor()
    streamRest()

    await expectWholeAnswer(page)
    expect(complaints).toEqual([])
  })

  test(
    'shows every word once when its gateway of the Compose set-up is killed',
    async () => {
      const { balancer, first, variables } = await startCompose()
      const { port, streamAtUsualPace } = await startAnswer(variables)
      const { page } = await openPage(browser(), port)
      await ask(page)

      expect(balancer.loads).toEqual([1, 0])
      streamAtUsualPace()
      await first.kill()
      expect(await shown(page)).not.toBe(ANSWER)

      await expectWholeAnswer(page)
      expect(balancer.loads).toEqual([0, 1])
      await screenshot(page, 'answer-compose')
    },
    COMPOSE_TIMEOUT_MS,
  )

  test('reports a gap instead of showing an answer with a hole', async () => {
    const { respPort, variables } = await startDeployment()
    const { port, streamUntil } = await startAnswer(variables)
    const { page } = await openPage(browser(), port)
    const channel = await ask(page)

    await page.goto('about:blank')
    streamUntil('twice')
    await published(respPort, channel, 'twice')
    await command(respPort, 'XTRIM', channel, 'MAXLEN', '0')
    await page.goto(`http://127.0.0.1:${port}`)

    await page.getByRole('alert').filter({ hasText: 'no longer available' }).waitFor()
    const text = await shown(page)
    expect(text).toBe(ANSWER.slice(0, text.length))
    expect(await page.getByRole('button', { name: 'Ask' }).isEnabled()).toBe(true)
  })
})

describeInChromium('the price board in Chromium', (browser) => {
  const numberOf = (position: string) => Number(/-(\d+)/.exec(position)?.[1] ?? 0)

  /** The position number of the price that is most out of date; 0 while a symbol has none. */
  async function oldestShown(page: Page): Promise<number> {
    const titles = await page.evaluate<string[]>(
      `Array.from(document.querySelectorAll('#board li'), (tile) => tile.title)`,
    )
    return titles.length === 200 ? Math.min(...titles.map(numberOf)) : 0
  }

  async function expectToCatchUp(page: Page, respPort: number): Promise<void> {
    const newest = numberOf(await command(respPort, 'XPOSITION'))
    expect(newest).toBeGreaterThanOrEqual(200)
    await expect.poll(() => oldestShown(page), PATIENCE).toBeGreaterThan(newest)
  }

  test('shows all 200 prices without waiting for an update, on an existing deployment', async () => {
    const { respPort, variables } = await startDeployment()
    const publishing = await startProxy(respPort)
    const { port } = await startExample('price-board', {
      ...variables,
      REDIS_URL: `redis://127.0.0.1:${publishing.port}`,
    })
    publishing.hold('up')

    const { page, complaints } = await openPage(browser(), port)
    await expect.poll(() => oldestShown(page), PATIENCE).toBeGreaterThan(0)
    const prices = await page.locator('.price').allTextContents()
    expect(prices.filter((price) => /^\d+\.\d\d$/.test(price))).toHaveLength(200)
    expect(complaints).toEqual([])
  })

  test(
    'catches up when its gateway of the Compose set-up is killed',
    async () => {
      const { upstream, balancer, first, variables } = await startCompose()
      const { port } = await startExample('price-board', variables)
      const { page } = await openPage(browser(), port)
      const stored = async (field: string) =>
        Number(textOf(await upstream.ask('HGET', historyNames('default').state, field)))
      await expect.poll(() => oldestShown(page), PATIENCE).toBeGreaterThan(0)
      const epoch = await stored('epoch')

      expect(balancer.loads).toEqual([1, 0])
      await first.kill()

      const newest = await stored('head')
      await expect.poll(() => oldestShown(page), PATIENCE).toBeGreaterThan(newest)
      expect(balancer.loads).toEqual([0, 1])
      expect(await stored('epoch')).toBe(epoch)
      expect(await page.locator('#problem').isHidden()).toBe(true)
      await screenshot(page, 'board-compose')
    },
    COMPOSE_TIMEOUT_MS,
  )

  test('stays current on a 30 kB/s link, and catches up after a network drop', async () => {
    const { port, respPort } = await startExample('price-board')
    const link = await SlowLink.start(port, 30_000)
    onTestFinished(() => link.stop())
    const proxy = await startProxy(link.port)
    const { page } = await openPage(browser(), proxy.port)
    await expect.poll(() => oldestShown(page), PATIENCE).toBeGreaterThan(0)

    // Without conflation, the queue would grow by over twice the bytes that pass.
    const end = link.passedBytes + 120_000
    await expect.poll(() => link.passedBytes, PATIENCE).toBeGreaterThan(end)
    const oneUpdateOfAllSymbols = 200 * 110
    // The link runs in this process, so a stall here leaves a backlog that takes a while to drain.
    await expect.poll(() => link.queuedBytes, PATIENCE).toBeLessThan(2 * oneUpdateOfAllSymbols)
    await expectToCatchUp(page, respPort)
    await screenshot(page, 'board-throttled')

    await proxy.stop()
    await page.locator('#status:not([data-status=online])').waitFor()
    await screenshot(page, 'board-dropped')
    await proxy.accept()
    await expectToCatchUp(page, respPort)
  })
})
