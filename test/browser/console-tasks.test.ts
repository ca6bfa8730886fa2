import { text } from 'node:stream/consumers'
import type { Locator, Page } from 'playwright-core'
import { afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { hasInvisible } from '../../shared/base/words.ts'
import { variant } from '../support/variants.ts'
import { Bed } from './bed.ts'
import { describeInChromium, resetPage } from './chromium.ts'
import { ADMIN, ConsolePage, MEMBER, openConsole } from './console-page.ts'

describeInChromium("an operator's tasks in the console", (browser) => {
  let bed: Bed
  let console: ConsolePage
  let page: Page

  beforeAll(async () => {
    page = await browser().newPage()
  })

  beforeEach(async () => {
    bed = await Bed.start({
      user: [[...ADMIN], [...MEMBER]],
      'client-output-buffer-limit': 'websocket 0 0 0',
    })
    console = new ConsolePage(page, bed.server)
  })

  afterEach(async () => {
    await resetPage(page)
    await bed.stop()
  })

  const link = (name: string): Locator => page.getByRole('link', { name, exact: true }).first()
  const card = (name: string): Locator => page.getByRole('region', { name, exact: true })
  const field = (name: string): Locator => page.getByLabel(name, { exact: true })

  async function open(view: string): Promise<void> {
    await console.logIn()
    await console.goTo(view)
  }

  test('the first view shows the trouble from before the login', async () => {
    await bed.command('AUTH', 'admin', 'guess')
    await bed.command('TOKEN', 'REVOKE', 'SUB', 'gone')
    const ada = await bed.subscribe('ada', 'news:sport')
    ada.command('SUBSCRIBE', 'billing')
    await ada.takeLine()
    ada.pause()
    const [slow] = bed.server.core.clients.ofUser('jwt:ada')
    while ((slow?.output.heldBytes ?? 0) < 8_000_000)
      await bed.publish('news:sport', 'x'.repeat(1_000_000))
    await console.logIn()
    await console.waitFor(
      'findings',
      /1 login rejected wrong-password.*1 command denied.*1 slow consumer/,
    )
    await console.waitFor('chart', 'Memory')
    await console.waitFor('process', /^v\d.*up \d.*CPU \d+ %/)
    await card('Latest revocations').getByRole('link', { name: 'gone' }).waitFor()
    await card('Slow consumers').getByRole('link', { name: 'jwt:ada' }).click()
    await card('Recent denials').getByRole('link', { name: 'billing' }).waitFor()
  })

  variant('a ban is found behind many sign-outs', async () => {
    await bed.command('TOKEN', 'REVOKE', 'SUB', 'ada', 'HARD', 'PERSIST', 'REASON', 'spam')
    for (let at = 0; at < 1_000; at++) await bed.command('TOKEN', 'REVOKE', 'SUB', `u${at}`)
    await open('revocations')
    await console.button('Older').click()
    await link('jwt:u799').waitFor()
    await page.getByRole('searchbox').fill('banned')
    await link('jwt:ada').click()
    await card('Revocations').getByText('spam').waitFor()
    await console.goTo('audit')
    await page.getByRole('searchbox').fill('jwt:ada')
    await console.button('Search older entries of this user').click()
    await page.getByText('spam').waitFor()
  })

  variant(
    'links lead from a busy channel to its subscriber, whose tokens are revoked',
    async () => {
      const ada = await bed.subscribe('ada', 'news:sport')
      const ticking = setInterval(() => bed.terminal.command('PUBLISH', 'news:sport', 'tick'), 200)
      try {
        await console.logIn()
        await link('news:sport').click()
        await console.waitFor('tiles', /Messages[1-9]/)
        await console.waitFor('tail-rate', /^[1-9]/)
      } finally {
        clearInterval(ticking)
      }
      await field('Message').fill('from the page')
      await console.button('Publish').click()
      await console.waitFor('message', 'from the page')
      await link('jwt:ada').click()
      await console.waitFor('explanation', '&user:ada:*')
      expect(bed.server.core.registry.countOf('channel', 'news:sport')).toBe(1)
      await console.button('Sign out').click()
      await page.getByTestId('confirm').click()
      expect(await ada.closed).toMatchObject({ code: 4403 })
      await card('Revocations').getByRole('link', { name: 'ada' }).waitFor()
      expect(console.complaints).toEqual([])
    },
  )

  variant(
    'connections are filtered by role, transport and issuer, uncut, and revoked',
    async () => {
      const session = await bed.subscribe('7c9e6679-7425-40de-944b-e07fc1f90ae7', 'news:sport')
      await open('users')
      expect(await console.row('role:member').textContent()).not.toContain('off')
      await console.row('role:member').getByRole('link', { name: '1' }).click()
      await page.getByText('1 of 3').waitFor()
      const cut = `[...document.querySelectorAll('[role=gridcell], small')].filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.textContent)`
      expect(await page.evaluate(cut)).toEqual([])
      await field('Filter by role').selectOption('')
      await field('Filter by transport').selectOption('tcp')
      await console.row('1').waitFor()
      await console.button('Expires').waitFor({ state: 'detached' })
      await field('Filter by transport').selectOption('websocket')
      await page.getByText('2 of 3').waitFor()
      await field('Filter by issuer').selectOption('default')
      await page.getByText('1 of 3').waitFor()
      await field('Select all shown rows').check()
      await console.button('Sign out selected').click()
      await page.getByTestId('confirm').click()
      expect(await session.closed).toMatchObject({ code: 4403 })
    },
  )

  test('a clone has the grants of its original, and cannot take a name that exists', async () => {
    await open('users?name=role:member')
    await console.button('Clone').click()
    await field('Name').fill('role:member')
    await page.getByText('role:member already exists.').waitFor()
    expect(await console.button('Save').isDisabled()).toBe(true)
    await field('Name').fill('role:guest')
    await console.button('Remove row 2').click()
    await console.button('Save').click()
    await page.getByTestId('confirm').click()
    expect(await console.row('role:guest').locator('code').textContent()).toBe(
      'subscribe psubscribe ssubscribe on news:* user:{sub}:*',
    )
  })

  test('invisible characters of names are escaped in every view', async () => {
    const name = 'ad\u202e\u200dmin'
    const bytes = Buffer.from(name).toString('latin1')
    await bed.command('ACL', 'SETUSER', bytes, 'on', '>word', '+@all', `&${bytes}`)
    await bed.command('AUTH', bytes, 'word')
    await bed.command('TOKEN', 'REVOKE', 'SUB', 'gone')
    await bed.command('PUBLISH', `${bytes}2`, 'denied')
    bed.terminal.command('SUBSCRIBE', bytes)
    await console.logIn()
    const encoded = encodeURIComponent(name)
    for (const view of [
      'channels',
      'connections',
      'connections?id=1',
      'users',
      `users?name=${encoded}`,
      `subject?user=${encoded}`,
      `channel?name=${encoded}`,
      'revocations',
      'audit',
      'audit?feed=refusals',
    ]) {
      await console.goTo(view)
      await page
        .getByText(/ad\\(u\{202e\}|xe2)/)
        .first()
        .waitFor()
      const shown = await page.evaluate<string>(
        `document.body.textContent + [...document.querySelectorAll('*')].map((each) => each.title + each.ariaLabel)`,
      )
      expect(hasInvisible(shown.replaceAll('\n', '')), view).toBe(false)
    }
  })

  test('a long message is clamped until it is expanded, and the tail is exported', async () => {
    await open('tail')
    await console.button('Listen').click()
    await console.waitFor('tail-status', 'Listening')
    const long = `${'word '.repeat(200)}the end`
    await bed.publish('a', long)
    await bed.publish('\xff', '\xfe')
    await console.waitFor('tail-count', '2')
    expect(await page.getByText('the end').count()).toBe(0)
    await console.button('Show more').click()
    await console.waitFor('message', 'the end')
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      console.button('Export').click(),
    ])
    const lines = (await text(await download.createReadStream())).trimEnd().split('\n')
    expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject([
      { channel: 'a', payload: long, truncated: false },
      { channelHex: 'ff', payloadHex: 'fe' },
    ])
  })

  test('half-typed forms survive navigation, but not the logout', async () => {
    const forms = [
      ['publish', 'Message'],
      ['revocations', 'Subject'],
      ['tokens', 'Token'],
      ['users?name=role:member', 'Channels'],
      ['configuration?name=timeout', 'Value'],
    ] as const
    await console.logIn()
    for (const [view, label] of forms) {
      await console.goTo(view)
      await field(label).first().fill(`half ${label}`)
    }
    for (const [view, label] of forms) {
      await console.goTo(view)
      expect(await field(label).first().inputValue()).toBe(`half ${label}`)
    }
    await console.goTo('tokens')
    await console.button('Log out').click()
    await console.submitLogin()
    expect(await field('Token').inputValue()).toBe('')
  })

  variant('directives that differ from their default come first', async () => {
    await bed.command('CONFIG', 'SET', 'ws-max-message-out', '1mb')
    await open('configuration')
    const place = async (name: string): Promise<number> =>
      Number(await console.row(name).getAttribute('aria-rowindex'))
    expect(await place('ws-max-message-out')).toBeLessThan(await place('acl-autosave'))
    expect(await console.row('ws-max-message-out').textContent()).toMatch(
      /CONFIG SET.*default: 16777216/,
    )
  })

  variant('a view whose code is gone says so', async () => {
    await page.route('**/assets/health-*', (route) => route.abort())
    await console.logIn()
    await page.getByRole('navigation').getByRole('link', { name: 'Health' }).click()
    await page.getByText('This view could not be loaded.').waitFor()
  })

  variant('findings and charts do not wait for the whole history', async () => {
    await bed.command('AUTH', 'admin', 'guess')
    // A WebSocket route cannot be removed from the shared page.
    const own = await openConsole(browser(), bed.server)
    onTestFinished(() => own.page.close())
    await own.page.routeWebSocket('**/ws', (socket) => {
      const server = socket.connectToServer()
      let isStalled = false
      socket.onMessage((frame) => {
        isStalled ||= frame.includes('900000')
        if (!isStalled) server.send(frame)
      })
    })
    await own.logIn()
    await own.waitFor('findings', '1 login rejected')
    await own.waitFor('chart', 'Memory')
    await own.waitFor('tiles', /– in 15 min.*Connections2/)
  })

  variant('the editor shows a change made meanwhile, which a save would undo', async () => {
    await open('users?name=role:member')
    await field('Channels').last().fill('typing:{sub} chat')
    await bed.command('ACL', 'SETUSER', 'role:member', '(+subscribe &alerts)')
    await console.button('Save').click({ force: true })
    await console.waitFor('conflict', /Added: .*&alerts/)
    expect(await page.getByTestId('confirm').count()).toBe(0)
  })

  variant('revocations that may not be listed are not reported as none', async () => {
    await bed.command('ACL', 'SETUSER', 'admin', '-token|revocations')
    await open('revocations')
    await page.getByRole('grid').getByText('Not loaded.').waitFor()
  })

  variant('a message in JSON is sent as typed, and not at all if it is malformed', async () => {
    const ada = await bed.subscribe('ada', 'news:sport')
    await open('publish')
    await field('Name').fill('news:sport')
    await console.button('JSON').click()
    await field('Message').fill('{goals: 2}')
    await console.button('Publish').click()
    await console.waitFor('problem', 'JSON')
    await field('Message').fill('{"id": 9007199254740993}')
    await console.button('Publish').click()
    expect(await ada.takeUntil('{"id": 9007199254740993}\r\n')).not.toContain('goals')
  })

  test('a notice does not outlive its session', async () => {
    await open('connections')
    await console.button('Kill selected').press('Enter')
    await console.waitFor('notice', 'Select a connection other than')
    await console.button('Log out').click()
    await console.submitLogin()
    expect(await page.getByTestId('notice').textContent()).toBe('')
  })
})
