import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { ROOT } from '../support/process.ts'
import { startServer, type TestGateway } from '../support/server.ts'
import { askNode } from '../support/topologies/ask-node.ts'
import { describeInChromium } from './chromium.ts'
import { openHarness, TRANSPORTS } from './transports.ts'

const PATIENCE = { timeout: 20_000 }

describeInChromium('common mistakes in a page', (browser) => {
  describe.each(Object.entries(TRANSPORTS))('over %s', (name, transport) => {
    const id = name.replaceAll(' ', '-')
    const logFile = join(folderWith({}, afterAll), 'log')
    let server: TestGateway
    let page: Page

    beforeAll(async () => {
      // A server per transport: warnings are sampled, so one transport's logins could hide the next one's from a shared log.
      server = await startServer({ logFile })
      page = await openHarness(browser(), server.httpPort, transport)
      for (const file of ['svelte', 'store'])
        await page.route(`**/${file}.js`, (route) =>
          route.fulfill({ path: join(ROOT, `dist/${file}/${file}.js`) }),
        )
    })

    afterAll(async () => {
      await page?.close()
      await server?.stop()
    })

    /** Runs the body of an async function in the page, with empty records. */
    const run = (body: string): Promise<unknown> =>
      page.evaluate(`(async () => { printed.length = uncaught.length = 0; ${body} })()`)

    test('a misspelt role is printed once with its name, and logged', async () => {
      const token = await server.mint(`ann-${id}`, { roles: [`membr-${id}`] })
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
      await expect
        .poll(() => readFileSync(logFile, 'utf8'), PATIENCE)
        .toContain(`"role":"membr-${id}"`)
    })

    test('a payload that is not JSON is printed, and the next message arrives', async () => {
      const room = `room:${id}`
      await run(`
        globalThis.client = start('${await server.mint(`bob-${id}`, { channels: [room] })}', { codec: 'json' })
        let arrived
        globalThis.next = new Promise((resolve) => (arrived = resolve))
        await client.subscribe('${room}', ({ data }) => arrived(data)).ready`)
      await askNode(server, 'PUBLISH', room, '{')
      await askNode(server, 'PUBLISH', room, '{"text":"hello"}')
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
      ['token is longer than 32768 bytes', 1600],
    ])('the page learns of a token: %s', async (reason, count) => {
      const rooms = Array.from({ length: count }, (_, at) => `r:${at}`)
      const token = await server.mint(`eve-${id}-${count}`, { subscribe: rooms, publish: rooms })
      const error = await run(`return start('${token}').connect().catch(String)`)
      expect(error).toBe(`DeniedError: Connection denied: unauthorized: invalid token: ${reason}`)
    })
  })
})
