import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Locator } from 'playwright-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { connectRaw } from '../support/wire/resp-client.ts'
import { askNode, textOf } from '../support/topologies/ask-node.ts'
import { Bed } from './bed.ts'
import { describeInChromium, DESKTOP, PHONE } from './chromium.ts'
import {
  ADMIN,
  clippedIn,
  DOCUMENTED_PASSWORD,
  documentedUser,
  MEMBER,
  openConsole,
  type ConsolePage,
} from './console-page.ts'

const REASON =
  'The laptop was reported stolen at the airport, so security asked us to end every session of this account'

describeInChromium('the console for an operator', (browser) => {
  const logFile = join(folderWith({}, afterAll), 'log')
  let bed: Bed
  let console: ConsolePage

  const rowWith = (text: string): Locator =>
    console.page.locator('[role=row][data-key]').filter({ hasText: text })

  beforeAll(async () => {
    bed = await Bed.start({ user: [[...ADMIN], [...MEMBER]], appendfsync: 'always' }, { logFile })
    const ada = await bed.subscribe('ada', 'news:sport')
    ada.command('SUBSCRIBE', 'billing:invoices')
    await ada.takeUntil('access a channel\r\n')
    await askNode(
      bed.server,
      'TOKEN',
      'REVOKE',
      'SUB',
      'mallory',
      'TTL',
      '172800',
      'REASON',
      REASON,
    )
    const guest = await connectRaw(bed.server.port)
    guest.command('AUTH', 'admin', 'guess')
    guest.command('AUTH', 'jwt', await bed.server.mint('bob', {}, { lifetimeSeconds: -86_400 }))
    await guest.takeUntil('token expired\r\n')
    guest.destroy()
    console = await openConsole(browser(), bed.server)
    await console.logIn()
    await console.waitFor('status', 'Online as admin')
  })

  beforeEach(() => console.page.setViewportSize(DESKTOP))
  afterEach(() => expect(console.complaints).toEqual([]))

  afterAll(async () => {
    await console?.page.close()
    await bed?.stop()
  })

  test.each([DESKTOP, PHONE])('the audit shows whole entries at $width px', async (size) => {
    await console.page.setViewportSize(size)
    await console.goTo('audit')
    const revocation = rowWith('mallory')
    await revocation.getByText(REASON).waitFor()
    await revocation.getByText(/BEFORE \d{4}-\d\d-\d\d [\d:]{8} TTL 2 d/).waitFor()
    await revocation.locator('time').waitFor()
    await revocation.getByRole('link', { name: 'default' }).waitFor()
    expect(await clippedIn(revocation)).toEqual([])

    await console.button('Denials').click()
    const denial = rowWith('billing:invoices')
    await denial.getByText('No permission to run subscribe on this channel').waitFor()
    await rowWith('admin').getByText('Wrong password').waitFor()
    await rowWith('Token expired').waitFor()
    expect(await clippedIn(denial)).toEqual([])
    expect(await console.neededWidth()).toBe(size.width)
  })

  test('a long table keeps every column on a phone, and End reaches its last row', async () => {
    const { page } = console
    await page.setViewportSize(PHONE)
    await console.goTo('configuration')
    await console.row('admin-port').getByText('Description').waitFor()
    const grid = page.getByRole('grid')
    const count = await grid.getAttribute('aria-rowcount')
    await grid.press('End')
    const last = page.locator(`[role=row][aria-rowindex="${count}"]`)
    const overhang = async (): Promise<number> => {
      const [row, table] = [await last.boundingBox(), await grid.boundingBox()]
      return row && table ? row.y + row.height - (table.y + table.height) : Infinity
    }
    await expect.poll(overhang, { timeout: 15_000 }).toBeLessThanOrEqual(1)
    expect(await page.locator('[role=row][data-key]').count()).toBeLessThan(60)
  })

  test('the configuration opens with changed directives, and ignored ones are apart', async () => {
    const { page } = console
    await console.goTo('configuration')
    await page.locator('[role=row][aria-rowindex="2"]').getByText('default:').waitFor()
    await console.waitFor('directives-note', 'You have also set 1 ignored directive.')
    await page.getByRole('searchbox').fill('appendfsync')
    await page.getByText('No matches.').waitFor()
    await console.button('Ignored').click()
    await console.row('appendfsync').click()
    await page.getByText('Stored, but has no effect.').waitFor()
  })

  describe('a reload', () => {
    let tab: ConsolePage

    const stored = (): Promise<string> =>
      tab.page.evaluate<string>('Object.values(sessionStorage).join()')

    async function logInAs(command: readonly string[]): Promise<void> {
      await askNode(bed.server, ...command)
      const [, , name = ''] = command
      await tab.logIn(name, DOCUMENTED_PASSWORD)
      await tab.waitFor('status', `Online as ${name}`)
    }

    beforeEach(async () => {
      tab = await openConsole(browser(), bed.server)
    })

    afterEach(async () => {
      await tab.page.close()
      expect(tab.complaints).toEqual([])
    })

    test('keeps the session and the view without the password, until logout', async () => {
      await logInAs(documentedUser('viewer'))
      const saved = await stored()
      const [ticket = ''] = saved.split(' ')
      expect(saved).toMatch(/^[0-9a-f]{64} viewer$/)
      await tab.goTo('health')
      await tab.button('Log').click()
      await tab.page.getByTestId('log').getByRole('checkbox').check()
      await tab.waitFor('log', /RESPCAST TICKET ISSUE.*\(ticket\)/s)
      expect(await tab.page.content()).not.toContain(ticket)

      await tab.page.reload()
      await tab.waitFor('status', 'Online as viewer')
      await tab.page.getByTestId('view-health').waitFor()

      await tab.button('Log out').click()
      await tab.page.getByLabel('Password').waitFor()
      expect(await stored()).toBe('')
      await expect
        .poll(async () => textOf(await askNode(bed.server, 'CLIENT', 'LIST')))
        .not.toContain('user=viewer')
      expect(await askNode(bed.server, 'RESPCAST', 'TICKET', 'REVOKE', ticket)).toBe(0)
      expect(readFileSync(logFile, 'utf8')).not.toContain(ticket)
    })

    test('logs out a user who may not request a ticket', async () => {
      await logInAs([
        'ACL',
        'SETUSER',
        'bare',
        'on',
        `>${DOCUMENTED_PASSWORD}`,
        '+@all',
        '-respcast|ticket',
      ])
      await tab.page.reload()
      await tab.page.getByLabel('Password').waitFor()
      expect(await tab.page.getByTestId('login-problem').textContent()).toBe('')
    })
  })
})
