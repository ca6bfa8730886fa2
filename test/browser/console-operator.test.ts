import type { Locator } from 'playwright-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { hashPassword } from '../../server/acl/password.ts'
import { plain } from '../support/ask.ts'
import { connectRaw, connectWebSocket, type RawClient } from '../support/resp-client.ts'
import { askNode, textOf, waitUntil } from '../support/topologies/ask-node.ts'
import { GatewayProcess } from '../support/topologies/gateway.ts'
import { startStandalone, type Standalone } from '../support/topologies/standalone.ts'
import { describeInChromium } from './chromium.ts'
import { ADMIN, documentedUser, MEMBER, openConsole, type ConsolePage } from './console-page.ts'

/** Longest start and end of all processes, on a busy machine. */
const PATIENCE_MS = 60_000

const DESKTOP = { width: 1280, height: 800 }
const PHONE = { width: 390, height: 844 }

/** The password of the users in docs/console.md. */
const PASSWORD = 'long-and-random'

const REASON =
  'The laptop was reported stolen at the airport, so security asked us to end every session of this account'

/** The texts inside an element that are cut off. */
function clippedIn(locator: Locator): Promise<unknown> {
  return locator.evaluate(
    (root: { querySelectorAll(selector: string): Iterable<Record<string, number>> }) =>
      [...root.querySelectorAll('div, small')]
        .filter(
          ({ scrollWidth = 0, clientWidth = 0, scrollHeight = 0, clientHeight = 0 }) =>
            clientWidth > 0 && (scrollWidth > clientWidth + 1 || scrollHeight > clientHeight + 2),
        )
        .map((element) => element['textContent']),
  )
}

describeInChromium('the console of one of two gateways', (browser) => {
  describe('in front of Valkey', () => {
    let upstream: Standalone
    let left: GatewayProcess
    let right: GatewayProcess
    let ada: RawClient
    let console: ConsolePage

    const rowWith = (text: string): Locator =>
      console.page.locator('[role=row][data-key]').filter({ hasText: text })

    beforeAll(async () => {
      upstream = await startStandalone()
      const start = (): Promise<GatewayProcess> =>
        GatewayProcess.start({
          upstream: upstream.url,
          directives: ['--user', ...ADMIN, '--user', ...MEMBER, '--appendfsync', 'always'],
        })
      ;[left, right] = await Promise.all([start(), start()])
      const token = await left.mint('ada', { roles: ['member'] })
      ada = await connectWebSocket(left.wsUrl, { token })
      ada.command('SUBSCRIBE', 'billing:invoices')
      await ada.takeUntil('access a channel\r\n')
      await askNode(left, 'TOKEN', 'REVOKE', 'SUB', 'mallory', 'TTL', '172800', 'REASON', REASON)
      const guest = await connectRaw(left.port)
      guest.command('AUTH', 'admin', 'guess')
      guest.command('AUTH', 'jwt', await left.mint('bob', {}, Date.now() - 86_400_000))
      await guest.takeUntil('token expired\r\n')
      guest.destroy()
      console = await openConsole(browser(), left)
      await console.logIn()
      await console.waitFor('status', 'Online as admin')
    }, PATIENCE_MS)

    beforeEach(() => console.page.setViewportSize(DESKTOP))
    afterEach(() => expect(console.complaints).toEqual([]))

    afterAll(async () => {
      await console?.page.close()
      ada?.destroy()
      await Promise.all([left?.stop(), right?.stop()])
      await upstream?.stop()
    }, PATIENCE_MS)

    test('the inspector and the filter accept a connection ID as it is displayed', async () => {
      const { page } = console
      await console.goTo('connections')
      const id = await rowWith('jwt:ada')
        .getByText(/^\d+:\d+$/)
        .innerText()
      await page.getByRole('searchbox').fill(`#${id}`)
      await page.getByText(/^1 of \d+$/).waitFor()
      await rowWith('jwt:ada').waitFor()

      await console.goTo('tokens')
      const field = page.getByLabel('Or the ID of a token-authenticated connection')
      for (const form of [id, `#${id}`]) {
        await field.fill('ada')
        await field.press('Enter')
        await console.waitFor('problem', 'Enter a connection ID')
        await field.fill(form)
        await field.press('Enter')
        await console.waitFor('explanation', 'jwt:ada')
      }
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

      /** Sends ACL SETUSER to the other gateway, and waits until this one has the password. */
      async function setUser(command: readonly string[]): Promise<void> {
        await askNode(right, ...command)
        const [, , name = ''] = command
        const hash = hashPassword(command.find((rule) => rule.startsWith('>'))?.slice(1) ?? '')
        const isShared = async (): Promise<boolean> =>
          JSON.stringify(plain(await askNode(left, 'ACL', 'GETUSER', name))).includes(hash)
        await waitUntil(`${name} on both gateways`, isShared, PATIENCE_MS)
      }

      async function logInAs(command: readonly string[]): Promise<void> {
        await setUser(command)
        const [, , name = ''] = command
        await tab.logIn(name, PASSWORD)
        await tab.waitFor('status', `Online as ${name}`)
      }

      beforeEach(async () => {
        tab = await openConsole(browser(), left)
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
        await waitUntil(
          'the logout',
          async () => !textOf(await askNode(left, 'CLIENT', 'LIST')).includes('user=viewer'),
          PATIENCE_MS,
        )
        expect(await askNode(left, 'RESPCAST', 'TICKET', 'REVOKE', ticket)).toBe(0)
        expect(left.log).not.toContain(ticket)
      })

      test('asks for the password once it was changed at another gateway', async () => {
        await logInAs(documentedUser('oncall'))
        await tab.page.reload()
        await tab.waitFor('status', 'Online as oncall')
        await setUser(['ACL', 'SETUSER', 'oncall', 'resetpass', '>rotated'])
        await askNode(left, 'CLIENT', 'KILL', 'USER', 'oncall')
        await tab.waitFor('login-problem', 'Your session has expired.')
        expect(await stored()).toBe('')
      })

      test('logs out a user who may not request a ticket', async () => {
        await logInAs(['ACL', 'SETUSER', 'bare', 'on', `>${PASSWORD}`, '+@all', '-respcast|ticket'])
        await tab.page.reload()
        await tab.page.getByLabel('Password').waitFor()
        expect(await tab.page.getByTestId('login-problem').textContent()).toBe('')
      })
    })
  })
})
