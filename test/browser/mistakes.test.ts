import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { tokenMinter } from '../../server/token/minter.ts'
import { ask } from '../support/ask.ts'
import { ROOT } from '../support/process.ts'
import { connectRaw } from '../support/resp-client.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../support/server.ts'
import { GatewayProcess } from '../support/topologies/gateway.ts'
import { startStandalone, type Standalone } from '../support/topologies/standalone.ts'
import { describeInChromium } from './chromium.ts'

const PATIENCE = { timeout: 20_000 }

/** The arguments of `connect` for each way to connect. No WebSocket opens at `/blocked`, and `/events` is beside it. */
const TRANSPORTS = {
  'a WebSocket': ['/ws', {}],
  'server-sent events': ['/blocked', { transports: ['websocket', 'sse'] }],
  'shared tabs': ['/ws', { share: 'tabs' }],
} as const

/** Gives the page `start(token, options)`, and records what it prints and what it fails to catch. */
const harness = ([url, options]: readonly [string, object]): string => `
  import('/client/client.js').then(({ connect }) => {
    globalThis.printed = []
    globalThis.uncaught = []
    console.error = (error) => printed.push(String(error))
    addEventListener('error', ({ message }) => uncaught.push(message))
    addEventListener('unhandledrejection', ({ reason }) => uncaught.push(String(reason)))
    globalThis.start = (token, more) =>
      connect('${url}', { token, reconnect: { baseMs: 10, maxMs: 20 }, ...${JSON.stringify(options)}, ...more })
  })`

describeInChromium('common mistakes, in a page at one of two gateways', (browser) => {
  let upstream: Standalone
  let left: GatewayProcess
  let right: GatewayProcess

  beforeAll(async () => {
    upstream = await startStandalone()
    const start = (name: string): Promise<GatewayProcess> =>
      GatewayProcess.start({
        upstream: upstream.url,
        directives: ['--upstream-control', 'yes', '--node-name', name],
      })
    await Promise.all([
      start('left').then((gateway) => (left = gateway)),
      start('right').then((gateway) => (right = gateway)),
    ])
  })

  afterAll(async () => {
    await Promise.all([left?.stop(), right?.stop()])
    await upstream?.stop()
  })

  describe.each(Object.entries(TRANSPORTS))('over %s', (name, transport) => {
    /** Keeps the users, roles and channels of the transports apart. */
    const id = name.replaceAll(' ', '-')
    let page: Page

    beforeAll(async () => {
      page = await browser().newPage()
      await page.route('**/svelte.js', (route) =>
        route.fulfill({ path: join(ROOT, 'dist/svelte/svelte.js') }),
      )
      await page.goto(`http://${new URL(right.wsUrl).host}/client/client.js`)
      await page.evaluate(harness(transport))
    })

    afterAll(() => page?.close())

    /** Runs the body of an async function in the page, with empty records. */
    const run = (body: string): Promise<unknown> =>
      page.evaluate(`(async () => { printed.length = uncaught.length = 0; ${body} })()`)

    test('a misspelt role is printed once with its name, and logged', async () => {
      const token = await right.mint(`ann-${id}`, { roles: [`membr-${id}`] })
      await run(`
        const { channel } = await import('/svelte.js')
        const client = (globalThis.client = start('${token}'))
        client.subscribe('news', () => {})
        channel(client, 'store').subscribe(({ value }) => value)
        channel(client, 'shown').subscribe(({ status }) => status)
        await client.subscribe('awaited').ready.catch(() => {})`)
      const reason = `the token has an unknown role: "membr-${id}"`
      const expected = ['news', 'store'].map((channel) =>
        expect.stringMatching(new RegExp(`^DeniedError: ${channel}: NOPERM .*: ${reason}$`)),
      )
      await expect.poll(() => page.evaluate('printed.toSorted()'), PATIENCE).toEqual(expected)
      const again = await run(`
        client.disconnect()
        await client.connect()
        client.subscribe('news', () => {})
        await client.subscribe('awaited').ready.catch(() => {})
        client.close()
        return [printed, uncaught]`)
      expect(again).toEqual([[], []])
      await expect.poll(() => right.log, PATIENCE).toContain(`"role":"membr-${id}"`)
    })

    test('a payload that is not JSON is printed, and the next message arrives', async () => {
      const room = `room:${id}`
      await run(`
        globalThis.client = start('${await right.mint(`bob-${id}`)}', { codec: 'json' })
        let arrived
        globalThis.next = new Promise((resolve) => (arrived = resolve))
        await client.subscribe('${room}', ({ data }) => arrived(data)).ready`)
      await upstream.node.ask('PUBLISH', room, '{')
      await upstream.node.ask('PUBLISH', room, '{"text":"hello"}')
      const seen = await page.evaluate(
        'next.then((data) => (client.close(), [data, printed, uncaught]))',
      )
      expect(seen).toEqual([
        { text: 'hello' },
        [expect.stringContaining(`DecodeError: Cannot decode message on ${room}: SyntaxError`)],
        [],
      ])
    })

    test.each([
      ['too many channel patterns: the maximum is 256', 200],
      ['token is longer than 8192 bytes', 600],
    ])('the page learns of a token: %s', async (reason, count) => {
      const rooms = Array.from({ length: count }, (_, at) => `r:${at}`)
      const token = await right.mint(`eve-${id}-${count}`, { subscribe: rooms, publish: rooms })
      const error = await run(`return start('${token}').connect().catch(String)`)
      expect(error).toBe(`DeniedError: Connection denied: unauthorized: invalid token: ${reason}`)
    })

    test('after a logout with BEFORE at the other gateway, a token of the next millisecond logs in', async () => {
      const minter = tokenMinter({
        issuer: TEST_ISSUER,
        audience: TEST_AUDIENCE,
        secret: TEST_SECRET,
      })
      const sub = `joe-${id}`
      const logoutMs = Date.now()
      const logIn = async (issuedAtMs: number): Promise<unknown> =>
        run(`
          const client = start('${await minter.mint({ sub, channels: ['news'], issuedAtMs })}')
          return client.connect().then(() => 'online', String).finally(() => client.close())`)
      const backend = await connectRaw(left.port)
      onTestFinished(() => backend.destroy())
      await ask(
        backend,
        'TOKEN',
        'REVOKE',
        'SUB',
        sub,
        'BEFORE',
        `${logoutMs}`,
        'WAIT',
        'ALL',
        '20000',
      )
      expect(await logIn(logoutMs - 1)).toBe(
        'DeniedError: Connection denied: revoked: token revoked',
      )
      expect(await logIn(logoutMs + 1)).toBe('online')
    })
  })
})
