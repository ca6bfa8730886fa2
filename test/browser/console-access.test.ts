import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'
import { tokenMinter, type TokenMinter } from '../support/token/minter.ts'
import { ask } from '../support/wire/ask.ts'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/network/free-port.ts'
import { respcast } from '../support/process.ts'
import { connectRaw, type RawClient } from '../support/wire/resp-client.ts'
import { argvOf } from '../support/core/settings.ts'
import { describeInChromium } from './chromium.ts'
import { inPage, openWindow } from './client-page.ts'
import { openConsole, type ConsolePage } from './console-page.ts'

describeInChromium('removing access in the console, on the files of respcast init', (browser) => {
  const ends: (() => void | Promise<void>)[] = []
  const onEnd = (end: (typeof ends)[number]): void => void ends.unshift(end)
  let port: number
  let httpPort: number
  let minter: TokenMinter
  let admin: RawClient
  let console: ConsolePage
  let page: Page

  beforeAll(async () => {
    const cwd = folderWith({}, onEnd)
    const { output } = await respcast({ onEnd }, ['init'], { cwd }).ended
    const password = /with the password (\S+)/.exec(output)?.[1] ?? ''
    const adminPort = await freePort()
    port = await freePort()
    httpPort = await freePort()
    const flags = argvOf({
      port: String(port),
      'http-port': String(httpPort),
      'admin-port': String(adminPort),
      history: 'room:*',
      presence: 'room:*',
    })
    await respcast({ onEnd }, ['respcast.conf', ...flags], { cwd }).says(
      'ready to accept connections',
    )
    const secret = readFileSync(join(cwd, 'jwt-secret'))
    minter = tokenMinter({ secret, issuer: 'respcast', audience: 'respcast' })
    admin = await logIn('admin', password, onEnd)
    console = await openConsole(browser(), { adminPort })
    page = console.page
    onEnd(() => page.close())
    // A cutoff from this clock would miss every token.
    await page.clock.setSystemTime(Date.now() - 86_400_000)
    await console.logIn('admin', password)
  })

  afterEach(() => expect(console.complaints).toEqual([]))

  afterAll(async () => {
    for (const end of ends) await end()
  })

  async function logIn(
    user: string,
    secret: string,
    closeAt: typeof onEnd = onTestFinished,
  ): Promise<RawClient> {
    const client = await connectRaw(port)
    closeAt(() => client.destroy())
    await ask(client, 'HELLO', '3', 'AUTH', user, secret)
    return client
  }

  const tokenOf = (sub: string, ...channels: string[]) =>
    minter.mint({ sub, roles: ['member'], channels })
  const confirm = () => page.getByTestId('confirm').click()

  async function undo(): Promise<void> {
    const button = page.getByRole('button', { name: /^Undo revocation/ })
    await button.click()
    await confirm()
    await button.waitFor({ state: 'detached' })
  }

  test('a user is banned for an hour in two clicks, and their page returns once it is lifted', async () => {
    const app = await (await openWindow(browser())).newPage()
    await app.clock.install()
    await app.exposeFunction('fetchToken', () => tokenOf('42'))
    await app.goto(`http://127.0.0.1:${httpPort}/client/client.js`)
    await app.evaluate(`import('/client/client.js').then(({ connect }) => {
      document.body.textContent = ''
      globalThis.client = connect('/ws', { codec: 'text', token: () => fetchToken() })
      client.subscribe('news', ({ data }) => document.body.append(data))
    })`)
    const poll = { timeout: 20_000 }
    const subscribers = () => ask(admin, 'PUBSUB', 'NUMSUB', 'news')
    /** Skips the client's pauses, but not the timeout of a login in flight. */
    const nextStatus = async (): Promise<string> => {
      const status = await app.evaluate<string>('client.state.status')
      if (!['connecting', 'authenticating', 'online'].includes(status))
        await app.clock.runFor(2_000)
      return status
    }
    await expect.poll(subscribers, poll).toEqual(['news', 1])

    await console.goTo('subject?user=jwt:42')
    await console.button('Ban').click()
    await console.waitFor('task-effect', 'closes 1 session, and jwt:42 cannot connect for 1 hour')
    expect(await console.axeFindings()).toEqual([])
    await confirm()
    await expect.poll(nextStatus, poll).toBe('denied')
    await console.waitForPanel('Revocations', /Banned jwt:42 cannot connect until \d/)
    expect(await ask(await logIn('jwt', await tokenOf('42')), 'PING')).toContain('NOAUTH')
    expect(await console.axeFindings()).toEqual([])

    await console.goTo('revocations')
    await undo()
    await expect.poll(nextStatus, poll).toBe('online')
    await expect.poll(subscribers, poll).toEqual(['news', 1])
    await ask(admin, 'PUBLISH', 'news', 'welcome back')
    await inPage(app, 'document.body.textContent').toBe('welcome back')
  })

  test.each([
    // Outcomes: the user reads, the user publishes, another user publishes.
    ['Mute', 'ann', 'applies to 1 session', [true, false, true]],
    ['Remove from a room', 'bob', 'removes 1 session', [false, false, true]],
    ['Close channel', 'cleo', 'removes 1 session', [false, false, false]],
    ['Sign out', 'dan', 'closes 1 session', [false, false, true]],
  ])('%s does what it says, and is undone from the page', async (task, sub, sentence, expected) => {
    const room = `room:${sub}`
    const [own, other] = [await tokenOf(sub, room), await tokenOf('other', room)]
    const may = async (token: string, ...command: string[]) =>
      !JSON.stringify(await ask(await logIn('jwt', token), ...command)).startsWith('"-NO')
    const outcomes = () =>
      Promise.all([
        may(own, 'SUBSCRIBE', room),
        may(own, 'PUBLISH', room, 'hi'),
        may(other, 'PUBLISH', room, 'hi'),
      ])
    await may(own, 'XSUBSCRIBE', 'STREAMS', room, '$')

    await console.goTo(
      task === 'Close channel' ? `channel?name=${room}` : `subject?user=jwt:${sub}`,
    )
    await console.button(task).click()
    if (/Mute|Remove/.test(task)) await console.button(room).click()
    await console.waitFor('task-effect', sentence)
    await page.getByLabel('Reason').fill('<b>spam</b>')
    await confirm()
    await console.waitForPanel('Revocations', 'by admin: <b>spam</b>')
    expect(await outcomes()).toEqual(expected)
    await undo()
    expect(await outcomes()).toEqual([true, true, true])
  })

  test("a search finds a rejected user, whose page names their role's revocation", async () => {
    await ask(admin, 'TOKEN', 'REVOKE', 'ROLE', 'member', 'HARD', 'PERSIST')
    await logIn('jwt', await tokenOf('emily'))
    await console.goTo('connections')
    await page.getByRole('searchbox').fill('emi')
    await page.getByRole('link', { name: 'jwt:emily' }).click()
    await console.waitFor('last-login', /A login was rejected.*Token revoked/)
    await console.waitForPanel('Revocations', 'Users with the role member cannot connect')
    await undo()
  })

  test("a user's page applies the ceiling, and suggests the narrowest fix first", async () => {
    await logIn('jwt', await tokenOf('finn', 'room:1', 'billing'))
    await console.goTo('subject?user=jwt:finn')
    await console.waitFor('explanation', 'The ceiling browsers removes billing')
    await console.waitFor('allowed', 'room:1')
    expect(await page.getByTestId('allowed').textContent()).not.toContain('billing')
    await page.getByLabel('Channel or pattern').fill('room:2')
    await console.button('Check').click()
    await console.waitFor(
      'verdicts',
      /Suggested fix: issue a token.*Wider fix: ACL SETUSER role:member.*admits every token with the role member/,
    )
  })

  test("a user's page tells a permission from a subscription", async () => {
    await ask(await logIn('jwt', await tokenOf('hal', 'room:*')), 'SUBSCRIBE', 'room:07')
    await console.goTo('subject?user=jwt:hal')
    await console.waitFor('subscriptions', 'room:07')
    for (const [channel, state] of [
      ['room:07', 'and is'],
      ['room:7', 'but is not'],
    ] as const) {
      await page.getByLabel('Channel or pattern').fill(channel)
      await console.button('Check').click()
      await console.waitFor('subscribed', `${channel}, ${state} subscribed`)
    }
    expect(await console.axeFindings()).toEqual([])
  })

  test.each(['jwt:gus', 'gus', 'member'])(
    'the permission check accepts the name %s',
    async (name) => {
      await logIn('jwt', await tokenOf('gus'))
      await console.goTo('users')
      await console.row('admin').waitFor()
      await page.getByRole('combobox').fill(name)
      await page.getByLabel('Command', { exact: true }).fill('subscribe news')
      await console.button('Dry run').click()
      await console.waitFor('dry-run', /^OK$/)
    },
  )

  test('the editor opens every user, and saves it unchanged', async () => {
    const before = (await ask(admin, 'ACL', 'LIST')) as string[]
    for (const name of before.map((line) => line.split(' ')[1] ?? '')) {
      await console.goTo(`users?name=${name}`)
      const field = page.getByLabel(name.startsWith('role:') ? 'Channels' : 'Rules (').first()
      // Save needs a change to the text, and these have no effect.
      await field.fill(`${await field.inputValue()} ${name.startsWith('role:') ? 'news' : ''}`)
      await console.waitFor('rule-check', /^The rules are valid.$/)
      await page.getByTestId('save-user').click()
      await page.getByText('No permission changes.').waitFor()
      await confirm()
      await console.waitFor('notice', `${name} saved`)
      expect(await page.getByTestId('edit-warnings').allTextContents()).toEqual([])
    }
    expect(await ask(admin, 'ACL', 'LIST')).toEqual(before)
  })

  test.each([
    ['browsers', /^Of 2 live connections, /],
    ['jwt:ida', /^Of 1 live connection, /],
    ['role:guest', /^Of 2 live connections, /],
  ])('disabling or deleting %s counts the sessions under it', async (name, count) => {
    await ask(admin, 'ACL', 'SETUSER', 'role:guest', '+subscribe', '&news')
    await ask(admin, 'ACL', 'SETUSER', 'jwt:ida', 'on', '+@all', '&*')
    expect(await ask(admin, 'CONFIG', 'SET', 'jwt-default-roles', 'guest')).toBe('OK')
    onTestFinished(async () => {
      await ask(admin, 'CONFIG', 'SET', 'jwt-default-roles', '')
      await ask(admin, 'ACL', 'DELUSER', 'role:guest', 'jwt:ida')
    })
    for (const sub of ['ida', 'joe']) await logIn('jwt', await minter.mint({ sub }))
    await console.goTo('revocations')
    await console.goTo(`users?name=${name}`)
    const rules = name.startsWith('role:') ? await console.rulesAsText() : page.getByTestId('rules')
    const before = await rules.inputValue()
    await rules.fill(`${before} off`)
    for (const button of [page.getByTestId('save-user'), console.button('Delete')]) {
      await button.click()
      await console.waitFor('affected', count)
      await page.keyboard.press('Escape')
    }
    await rules.fill(before)
  })

  test('an edit that falls short says so, and is audited', async () => {
    await console.goTo('revocations')
    await page.getByLabel('Subject', { exact: true }).fill('jwt:42')
    await page.getByLabel('Duration').selectOption('until undone')
    await console.waitFor('form-effect', 'This is a sign-out')

    await console.goTo('users?name=role:member')
    const rules = await console.rulesAsText()
    await rules.fill(`${await rules.inputValue()} resetchannels &news:*`)
    await console.waitFor('rule-warning', '&user:{sub}')

    await console.goTo('configuration?name=maxclients')
    await page.getByTestId('directive-value').fill('77')
    await console.button('Set').click()
    await console.waitFor('edit-warnings', 'will not survive a restart')
    await console.goTo('audit?feed=commands')
    const entry = page.getByRole('row').filter({ hasText: 'CONFIG SET maxclients 77' })
    expect(await entry.textContent()).toMatch(/admin127\.0\.0\.1.*will not survive a restart/)
  })
})
