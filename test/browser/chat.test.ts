import { expect, onTestFinished, test } from 'vitest'
import { connectBrowser } from '../support/client/browser-client.ts'
import { connectRaw } from '../support/wire/resp-client.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { variant } from '../support/variants.ts'
import { ANN, BOB, CLEO, openChat } from './chat-page.ts'
import { describeInChromium } from './chromium.ts'
import { PATIENCE, screenshot, startExample } from './example.ts'

const messageOf = (text: string) => JSON.stringify({ text })

/** Starts the chat behind a proxy, with a terminal on its RESP port. */
async function startChat() {
  const { port, respPort } = await startExample('chat')
  const proxy = await TcpProxy.start(port)
  onTestFinished(() => proxy.stop())
  const terminal = await connectRaw(respPort)
  onTestFinished(() => terminal.destroy())
  /** Runs commands. @returns The raw replies. */
  async function run(...commands: string[][]): Promise<string> {
    for (const command of [...commands, ['PING']]) terminal.command(...command)
    return (await terminal.takeUntil('+PONG\r\n')).replace('+PONG\r\n', '')
  }
  const publish = (room: string, ...payloads: string[]) =>
    run(...payloads.map((payload) => ['PUBLISH', `chat:${room}`, payload]))
  return { port, proxy, run, publish }
}

describeInChromium('the chat in Chromium', (browser) => {
  test('starts standalone, shows the last 50 messages, and opens a room on invitation', async () => {
    const { port, publish } = await startChat()
    const numbers = Array.from({ length: 60 }, (_, index) => `${index}`)
    await publish('general', ...numbers.map(messageOf))

    const cleo = await openChat(browser(), port, 'cleo')
    await cleo.say('Hello')
    await cleo.expectMessages(...numbers.slice(11).map((n) => `System: ${n}`), `${CLEO}: Hello`)
    await cleo.expectOnline(CLEO)

    const as = (id: string, method: string, path: string, body?: object) =>
      fetch(`http://127.0.0.1:${port}${path}`, {
        method,
        headers: { 'X-Demo-User': id, ...(body && { 'Content-Type': 'application/json' }) },
        body: body ? JSON.stringify(body) : null,
      })
    const token = await (
      await as('cleo', 'POST', '/token', {
        channels: ['*', 'chat:design', 'chat:launch', 'here:launch'],
      })
    ).text()
    const claims: unknown = JSON.parse(
      Buffer.from(token.split('.')[1] ?? '', 'base64url').toString(),
    )
    expect(claims).toMatchObject({ respcast: { presence: ['here:launch'] } })
    expect((await as('cleo', 'PUT', '/rooms/design/members/cleo')).status).toBe(403)

    // A client that ignores its inbox and keeps its token loses the room too.
    const client = connectBrowser(`ws://127.0.0.1:${port}/respcast/ws`, { token })
    onTestFinished(() => client.close())
    const launch = [client.subscribe('chat:launch'), client.subscribe('here:launch')]
    await Promise.all(launch.map(({ ready }) => ready))
    await expect(client.publish('chat:launch', '{"text":')).rejects.toThrow(/^REJECTED A message/)
    expect((await as('bob', 'DELETE', '/rooms/launch/members/cleo')).status).toBe(204)
    await expect
      .poll(() => launch.map(({ status }) => status), PATIENCE)
      .toEqual(['denied', 'denied'])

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

  test('shows rejected and pending messages, and stores one whose reply is lost once', async () => {
    const { port, proxy } = await startChat()
    const ann = await openChat(browser(), proxy.port, 'ann')
    const bob = await openChat(browser(), port, 'bob')
    const unsent = ann.page.getByRole('list', { name: 'Unsent messages' }).getByRole('listitem')
    await bob.say('Where are the notes?')
    await ann.expectMessages(`${BOB}: Where are the notes?`)
    await ann.say('See https://example.com/notes')
    await unsent.getByText('Links are not allowed in this chat.').waitFor()

    proxy.hold('down')
    await ann.say('  In the wiki.')
    const log = [`${BOB}: Where are the notes?`, `${ANN}: In the wiki.`]
    await bob.expectMessages(...log)
    await proxy.stop()
    proxy.release()
    await ann.page.getByText('Reconnecting').waitFor()
    await ann.input.fill('Under Releases.')
    for (let presses = 0; presses < 3; presses++) await ann.input.press('Enter')
    await ann.input.fill('A draft')
    await unsent.filter({ hasText: 'Under Releases.' }).getByText('Sending…').waitFor()
    await screenshot(ann.page, 'chat-unsent')
    await proxy.accept()
    for (const user of [ann, bob]) await user.expectMessages(...log, `${ANN}: Under Releases.`)
    await ann.click('Dismiss')
    await expect.poll(() => unsent.count(), PATIENCE).toBe(0)
    expect(await ann.input.inputValue()).toBe('A draft')

    const stored = await fetch(`http://127.0.0.1:${port}/rooms/general/messages`, {
      headers: { 'X-Demo-User': 'bob' },
    })
    expect(await stored.json()).toMatchObject([
      { author: 'bob', text: 'Where are the notes?' },
      { author: 'ann', text: 'In the wiki.' },
      { author: 'ann', text: 'Under Releases.' },
    ])
  })

  test('tells a room that is loading from an empty one', async () => {
    const { proxy } = await startChat()
    const ann = await openChat(browser(), proxy.port, 'ann')
    const log = ann.page.getByRole('log')
    await log.getByText('No messages yet.').waitFor()

    proxy.hold('down')
    await ann.click('# design')
    await ann.page.getByRole('heading', { name: '# design' }).waitFor()
    expect(await log.textContent()).toBe('Loading messages…')
    await screenshot(ann.page, 'chat-loading')
    proxy.release()
    await log.getByText('No messages yet.').waitFor()
    expect(ann.complaints).toEqual([])
  })

  test('shows the time at which the server recorded each message', async () => {
    const { port, run, publish } = await startChat()
    await publish('general', messageOf('Replayed'))
    const ann = await openChat(browser(), port, 'ann')
    await ann.say('Live')
    await ann.expectMessages('System: Replayed', `${ANN}: Live`)

    const history = await run(['XRANGE', 'chat:general', '-', '+', 'WITHTIME'])
    const recorded = [...history.matchAll(/time\r\n(?:\$\d+\r\n|:)(\d+)/g)]
    const times = await ann.page.locator('time').all()
    expect(times).toHaveLength(2)
    expect(await Promise.all(times.map((time) => time.getAttribute('datetime')))).toEqual(
      recorded.map(([, ms]) => new Date(Number(ms)).toISOString()),
    )
    expect(await times[0]?.textContent()).toMatch(/\d:\d\d/)
  })

  variant('clears the typing indicator of a closed tab, while its user stays online', async () => {
    const { port } = await startChat()
    const ann = await openChat(browser(), port, 'ann')
    await openChat(browser(), port, 'bob')
    const bob = await openChat(browser(), port, 'bob')
    const indicator = ann.page.getByText(`${BOB} is typing`)

    // The input appears before the effect that opens the room, and a state with a TTL is dropped until then.
    for (const user of [ann, bob]) await user.expectOnline(ANN, BOB)
    await bob.input.fill('Never sent')
    await indicator.waitFor()
    await bob.page.close()
    await indicator.waitFor({ state: 'detached' })
    await ann.expectOnline(ANN, BOB)
  })

  test('counts unread messages across an outage and a reload, without joining their rooms', async () => {
    const { port, proxy, run, publish } = await startChat()
    const ann = await openChat(browser(), port, 'ann')
    const bob = await openChat(browser(), proxy.port, 'bob')
    await ann.click('# design')
    await ann.say('The new logo is ready.')
    await bob.expectRooms('# general', '# design 1', '# launch')
    await ann.expectOnline(ANN)
    expect(await run(['PRESENCE', 'COUNT', 'here:launch'])).toBe('*1\r\n:0\r\n')

    await proxy.stop()
    await ann.say('Do you like it?')
    await ann.expectMessages(`${ANN}: The new logo is ready.`, `${ANN}: Do you like it?`)
    await publish('launch', messageOf('The build has passed.'))
    await proxy.accept()
    await bob.expectRooms('# general', '# design 2', '# launch 1')

    await bob.click('# design')
    await ann.expectOnline(ANN, BOB)
    await bob.say('Very much. Can we use it for the launch?')
    await bob.page.getByRole('log').getByText('Very much').waitFor()
    await ann.input.fill('Yes, I will')
    await bob.page.getByText(`${ANN} is typing`).waitFor()
    await screenshot(bob.page, 'chat')
    await bob.click('# general')
    await ann.expectOnline(ANN)
    await ann.say('Yes, I will send you the files.')
    await bob.expectRooms('# general', '# design 1', '# launch 1')
    await bob.page.reload()
    await bob.expectRooms('# general', '# design 1', '# launch 1')

    // The history does not reach back to the stored position.
    await run(['XTRIM', 'chat:design', 'MAXLEN', '0'])
    await bob.page.reload()
    await bob.expectRooms('# general', '# design ?', '# launch 1')
  })

  variant(
    'skips malformed messages in the open room, in its history and in the badges',
    async () => {
      const { port, publish } = await startChat()
      const malformed = [
        'plain text',
        'null',
        '{}',
        '{"text":{"a":1}}',
        messageOf('x'.repeat(1001)),
      ]
      const open = await openChat(browser(), port, 'cleo')
      await open.page.getByText('No messages yet.').waitFor()
      for (const room of ['general', 'launch'])
        await publish(room, ...malformed, messageOf('Valid'))
      const later = await openChat(browser(), port, 'cleo')

      for (const cleo of [open, later]) {
        await cleo.expectMessages('System: Valid')
        await cleo.expectRooms('# general', '# launch 1')
        await expect
          .poll(() => cleo.complaints, PATIENCE)
          .toEqual([...malformed, ...malformed].map(() => expect.stringContaining('DecodeError')))
      }
    },
  )

  test('is not live while the rooms fail to load, and loads them again by itself or on request', async () => {
    const { port } = await startChat()
    const { page, click, expectRooms } = await openChat(browser(), port, 'ann')
    async function failToLoad() {
      await page.route('**/rooms', (route) => route.abort())
      await page.reload()
      await page.getByText('Cannot load the rooms.').waitFor()
      expect(await page.locator('#status').innerText()).toBe('Reconnecting')
    }
    async function expectLoaded() {
      await expectRooms('# general', '# design')
      await page.getByText('Live', { exact: true }).waitFor()
      expect(await page.getByRole('alert').count()).toBe(0)
    }

    await page.clock.install()
    await failToLoad()
    await page.unrouteAll()
    await expectLoaded()

    await failToLoad()
    // Without timers, only the button starts another load. One that is in flight must still fail.
    await page.clock.pauseAt((await page.evaluate<number>('Date.now()')) + 5000)
    await page.evaluate(`addEventListener('click', () => (window.isPressed = true), true)`)
    await page.route('**/rooms', async (route) =>
      (await page.evaluate('window.isPressed')) ? route.continue() : route.abort(),
    )
    await click('Try again')
    await expectLoaded()
  })
})
