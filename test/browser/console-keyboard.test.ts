import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Locator, Page } from 'playwright-core'
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { variant } from '../support/variants.ts'
import { Bed } from './bed.ts'
import { describeInChromium, resetPage } from './chromium.ts'
import { ADMIN, ConsolePage, MEMBER } from './console-page.ts'

/** A control that takes more presses of Tab counts as out of reach. */
const MOST_TABS = 40

// These tests press keys and do nothing else to the page: no click, `fill`, `focus` or change of the address.
describeInChromium('the console by keyboard alone', (browser) => {
  let bed: Bed
  let console: ConsolePage
  let page: Page
  let aclfile: string

  const link = (name: string): Locator => page.getByRole('link', { name, exact: true }).first()
  const field = (name: string): Locator => page.getByLabel(name, { exact: true })
  const grid = (): Locator => page.getByRole('grid')
  const focused = (target: Locator): Locator => target.and(page.locator(':focus'))
  const activeRow = (): Locator => page.locator('[data-active=true]')

  /** Tabs towards an element until it has the focus, then types there. */
  async function reach(target: Locator, keys = '\n'): Promise<void> {
    await target.waitFor()
    const isBehind = (await focused(target.or(page.locator(':focus')).first()).count()) === 0
    for (let presses = 0; (await focused(target).count()) === 0; presses++) {
      expect(presses, `tabs to ${target.toString()}`).toBeLessThan(MOST_TABS)
      await page.keyboard.press(isBehind ? 'Shift+Tab' : 'Tab')
    }
    await page.keyboard.type(keys)
  }

  const press = (button: string): Promise<void> => reach(console.button(button))
  const confirm = (): Promise<void> => reach(page.getByTestId('confirm'))

  async function retype(target: Locator, keys: string): Promise<void> {
    await reach(target, '')
    await page.keyboard.press('ControlOrMeta+a')
    await page.keyboard.type(keys)
  }

  const jump = (letter: string, view: string): Promise<void> => console.jump(letter, view)

  async function openOnly(words: string): Promise<void> {
    await page.keyboard.type(`/${words}`)
    await page.getByText(/^1 of \d+$/).waitFor()
    await reach(grid())
  }

  async function closeDialog(opener: Locator): Promise<void> {
    await page.keyboard.press('Escape')
    await focused(opener).waitFor()
  }

  beforeAll(async () => {
    page = await browser().newPage()
  })

  beforeEach(async () => {
    const users = [ADMIN, MEMBER].map((rules) => `user ${rules.join(' ')}\n`).join('')
    aclfile = join(folderWith({ 'users.acl': users }), 'users.acl')
    bed = await Bed.start({ aclfile, 'acl-autosave': 'no' })
    console = new ConsolePage(page, bed.server)
    await console.open()
    await focused(field('User')).waitFor()
    await page.keyboard.type('admin')
    await reach(field('Password'), 'secret\n')
    await page.getByTestId('view-overview').waitFor()
  })

  afterEach(async () => {
    await resetPage(page)
    await bed.stop()
  })

  test('an operator logs out, mistypes the password, and logs in again', async () => {
    await press('Log out')
    await focused(field('User')).waitFor()
    await page.keyboard.type('admin')
    await reach(field('Password'), 'guess')
    await press('Log in')
    await console.waitFor('login-problem', 'Invalid username or password')
    await focused(field('Password')).waitFor()
    await page.keyboard.type('secret\n')
    await reach(link('View denials'))
    await grid().getByText('AUTH', { exact: true }).waitFor()
  })

  variant('a chart, the help, the command log, a gateway and INFO are read', async () => {
    await reach(page.getByRole('slider').first(), '')
    expect(await page.locator(':focus').getAttribute('aria-valuetext')).toContain('delivered 0')
    await press('Commands')
    await page.getByText('This view runs').waitFor()
    await page.keyboard.type('?')
    await console.waitFor('shortcuts', 'Overview')
    await closeDialog(console.button('Commands'))

    await page.keyboard.type('l')
    await focused(field('Commands, newest first')).waitFor()
    await reach(page.locator('summary', { hasText: 'AUTH' }))
    await page.getByTestId('log').getByText('OK', { exact: true }).waitFor()
    await press('Clear')
    await reach(field('Include automatic'), ' ')
    await console.waitFor('log', 'PING')
    await press('Close command log')
    await focused(console.button('Commands')).waitFor()

    await reach(link('Gateways'))
    await console.row('alone').waitFor()
    await reach(grid())
    await page.getByTestId('facts').waitFor()
    await closeDialog(grid())
    await jump('h', 'health')
    await reach(page.locator('summary', { hasText: 'Server' }))
    await page.getByText('respcast_version').waitFor()
  })

  test('connections are filtered, sorted, selected, killed and revoked', async () => {
    const ada = await bed.subscribe('ada', 'news:sport')
    const bob = await bed.subscribe('bob', 'news:sport')
    const eve = await bed.subscribe('eve', 'news:sport')
    await jump('n', 'connections')
    await link('jwt:eve').waitFor()
    await reach(field('Filter by role'), 'm')
    await page.getByText('3 of 5').waitFor()
    await press('ID')
    await reach(grid(), ' ')
    await press('Kill 1')
    await confirm()
    await eve.closed
    await page.getByText('2 of 4').waitFor()
    await openOnly('jwt:bob')
    await press('Kill')
    await confirm()
    await bob.closed
    await focused(grid()).waitFor()
    await retype(page.getByRole('searchbox'), 'ada')
    await reach(field('Select all shown rows'), ' ')
    await press('Sign out selected')
    await confirm()
    expect(await ada.closed).toMatchObject({ code: 4403 })
  })

  variant('the current row stays the same connection while the list changes', async () => {
    const ada = await bed.subscribe('ada', 'news:sport')
    await bed.subscribe('bob', 'news:sport')
    await bed.subscribe('eve', 'news:sport')
    await jump('n', 'connections')
    await link('jwt:eve').waitFor()
    await reach(grid(), '')
    await page.keyboard.press('End')
    await page.keyboard.press('ArrowUp')
    ada.destroy()
    await page.keyboard.type('r')
    await link('jwt:ada').waitFor({ state: 'detached' })
    expect(await activeRow().textContent()).toContain('jwt:bob')
  })

  variant('links lead from a channel to a subject, who is asked about and cut off', async () => {
    const ada = await bed.subscribe('ada', 'news:sport')
    await jump('c', 'channels')
    await console.row('news:sport').waitFor()
    await reach(grid())
    await reach(field('Message'), 'typed')
    await press('Publish')
    await ada.takeUntil('typed\r\n')
    await reach(link('jwt:ada'))
    await reach(field('Channel or pattern'), 'news:sport\n')
    await console.waitFor('verdicts', 'of role member')
    await press('Kill sessions')
    await confirm()
    await ada.closed
    await press('Sign out')
    await confirm()
    await console.waitFor('notice', 'jwt:ada is signed out')
  })

  variant('a revocation is previewed, made, undone, and found in the audit', async () => {
    const ada = await bed.subscribe('ada', 'news:sport')
    await jump('r', 'revocations')
    await reach(field('Subject'), 'ada')
    await reach(field('Duration'), 'u')
    await reach(field('Reason (for the audit log)'), 'lost device\n')
    await console.waitFor('preview', '1 live connection')
    await console.waitFor('commands', 'PERSIST')
    await reach(page.getByTestId('revoke'))
    await confirm()
    expect(await ada.closed).toMatchObject({ code: 4403 })
    await press('Undo revocation 1')
    await confirm()
    await console.waitFor('notice', 'Revocation 1 undone')
    await focused(grid()).waitFor()
    await jump('a', 'audit')
    await openOnly('unrevoke')
    await console.waitFor('facts', 'ada')
  })

  test('a role is edited as rows, and the focus returns after each dialog', async () => {
    await jump('u', 'users')
    await openOnly('member')
    await press('Remove row 1')
    await press('Discard changes')
    await focused(page.getByTestId('save-user')).waitFor()
    await reach(field('Row 2').getByLabel('subscribe', { exact: true }), ' ')
    await reach(field('Row 2').getByLabel('spublish'), ' ')
    await press('Add row')
    await focused(field('Row 3').getByLabel('Channels')).waitFor()
    await page.keyboard.type('alerts')
    await press('Save')
    await field('Changes').waitFor()
    expect(await field('Changes').locator('li').allTextContents()).toEqual([
      'Removed: spublish on typing:{sub}',
      'Added: subscribe on typing:{sub}',
      'Added: subscribe on alerts',
    ])
    await closeDialog(page.getByTestId('save-user'))
    await page.keyboard.press('Enter')
    await confirm()
    await focused(grid()).waitFor()
    await bed.subscribe('ada', 'typing:ada')
  })

  variant('a role is cloned and deleted, a user made and tried, and the file saved', async () => {
    await jump('u', 'users')
    await openOnly('member')
    await press('Clone')
    await retype(field('Name'), 'role:guest\n')
    await confirm()
    await focused(grid()).waitFor()
    await page.keyboard.press('Enter')
    await press('Delete')
    await confirm()
    await focused(grid()).waitFor()
    await press('New')
    await retype(field('Name'), 'backend')
    await retype(page.getByTestId('rules'), 'on &jobs +publish')
    await press('Save')
    await confirm()
    await focused(console.button('New')).waitFor()
    await press('Save to file')
    await console.waitFor('notice', 'ACL file written')
    expect(readFileSync(aclfile, 'utf8').match(/(?<=^user )\S+/gm)).toEqual([
      'admin',
      'backend',
      'default',
      'role:guest',
    ])
    await reach(field('User'), 'backend')
    await reach(field('Command'), 'publish jobs x\n')
    await console.waitFor('dry-run', 'OK')
  })

  variant(
    'a channel is tailed and published to; the tail is expanded, filtered, exported and stopped',
    async () => {
      await bed.subscribe('ada', 'news:sport')
      await jump('c', 'channels')
      await press('Tail news:sport')
      await console.waitFor('tail-status', 'Listening')
      await jump('p', 'publish')
      await reach(field('Name'), 'news:sport')
      await reach(field('Message'), '{"goals":2}')
      await press('Publish')
      await jump('t', 'tail')
      await press('JSON')
      await console.waitFor('message', '"goals": 2')
      await bed.publish('news:sport', `${'word '.repeat(200)}the end`)
      await press('Show more')
      await console.waitFor('message', 'the end')
      await press('Resume (0 new)')
      await page.keyboard.type('/goals')
      const [download] = await Promise.all([page.waitForEvent('download'), press('Export')])
      expect(JSON.parse(await text(await download.createReadStream()))).toMatchObject({
        payload: '{"goals":2}',
      })
      await press('Clear')
      await page.getByText('No messages.').waitFor()
      await press('Stop')
      await console.button('Listen').waitFor()
      await reach(field('Type'), 'S')
      await retype(field('Name'), 'jobs\n')
      await console.waitFor('tail-status', 'Listening to shard jobs')
    },
  )

  variant('a token and a connection are explained, and Escape leaves a field', async () => {
    await bed.subscribe('ada', 'news:sport')
    await jump('i', 'tokens')
    await reach(field('Token'), '')
    // As pasted.
    await page.keyboard.insertText(await bed.server.mint('bob', { roles: ['member'] }))
    await press('Explain token')
    await console.waitFor('explanation', 'jwt:bob')
    await reach(page.getByLabel('Or the ID'), '3\n')
    await console.waitFor('explanation', 'jwt:ada')
    await page.keyboard.press('Escape')
    await jump('o', 'overview')
  })

  variant('a directive is set, the counters are reset, and a failure is dismissed', async () => {
    await jump('f', 'configuration')
    await openOnly('acllog-max-len')
    await focused(field('Value')).waitFor()
    await retype(field('Value'), '7\n')
    await focused(grid()).waitFor()
    expect(bed.server.core.config.integer('acllog-max-len')).toBe(7)
    await press('Reset counters')
    await confirm()
    await console.waitFor('notice', 'The counters of this server are reset')
    await press('Write to file')
    await console.waitFor('notice', 'without a config file')
    await press('Dismiss')
    await console.button('Dismiss').waitFor({ state: 'detached' })
  })
})
