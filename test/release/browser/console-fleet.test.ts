import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { hashPassword } from '../../../server/access/acl/password.ts'
import { showId, parseId } from '../../../shared/base/id.ts'
import { plain } from '../../support/wire/ask.ts'
import { connectWebSocket } from '../../support/wire/resp-client.ts'
import { askNode, textOf } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStandalone, type Standalone } from '../../support/topologies/standalone.ts'
import { describeInChromium, DESKTOP, PHONE } from '../../browser/chromium.ts'
import {
  ADMIN,
  clippedIn,
  DOCUMENTED_PASSWORD,
  documentedUser,
  openConsole,
  type ConsolePage,
} from '../../browser/console-page.ts'

const LOCAL = 'local on >secret +@all -respcast|fleet'.split(' ')

describeInChromium('the console of one gateway, with users on another', (browser) => {
  let upstream: Standalone
  let left: GatewayProcess
  let right: GatewayProcess
  let console: ConsolePage

  beforeAll(async () => {
    upstream = await startStandalone()
    const start = (name: string) =>
      GatewayProcess.start({
        upstream: upstream.url,
        directives: [
          '--node-name',
          name,
          '--upstream-local-users',
          'default',
          'local',
          '--user',
          ...ADMIN,
          '--user',
          ...LOCAL,
        ],
      })
    ;[left, right] = await Promise.all([start('left'), start('right')])
    console = await openConsole(browser(), left)
    await console.logIn()
    await console.waitFor('status', 'Online as admin')
    await console.goTo('gateways')
    await console.waitFor('gateway-totals', '2 gateways')
  })

  afterAll(async () => {
    await console.page.close()
    await Promise.all([left.stop(), right.stop()])
    await upstream.stop()
    expect(console.complaints).toEqual([])
  })

  async function join(gateway: GatewayProcess, sub: string) {
    const token = await gateway.mint(sub, { channels: ['news'] })
    const socket = await connectWebSocket(gateway.wsUrl, { token })
    await socket.takeAccepted(`jwt:${sub}`)
    await socket.subscribe('news', 1, 3)
    const lines = textOf(await askNode(gateway, 'CLIENT', 'LIST')).split('\n')
    const id = /^id=(\d+)/.exec(lines.find((line) => line.includes(`user=jwt:${sub} `)) ?? '')?.[1]
    return { socket, id: id ?? '' }
  }

  const rowWith = (text: string) => console.page.getByRole('row').filter({ hasText: text })

  async function choose(name: RegExp) {
    const filter = console.page.getByLabel('Filter by gateway')
    const value = await filter.getByRole('option', { name }).getAttribute('value')
    await filter.selectOption(value)
  }

  test('finds a user, explains the token and kills the connection', async () => {
    const { socket, id } = await join(right, 'ann')
    await console.goTo('connections')
    await console.page.getByRole('searchbox').fill('ann')
    await console.row(id).filter({ hasText: 'right' }).waitFor()
    await console.goTo(`connections?id=${id}`)
    const details = console.page.getByRole('dialog')
    await details.filter({ hasText: 'on right' }).getByRole('link', { name: 'news' }).waitFor()

    await console.goTo('tokens')
    await console.page.getByLabel('Or the ID of').fill(showId(Number(id)))
    await console.page.keyboard.press('Enter')
    await console.waitFor('explanation', 'ann')

    await console.goTo('subject?user=jwt:ann')
    await console.row(id).waitFor()
    await console.waitFor('explanation', 'news')
    expect(await console.axeFindings()).toEqual([])
    await console.button('Kill sessions').click()
    await console.page.getByTestId('confirm').click()
    await console.waitFor('notice', '1 connection killed')
    await socket.closed
    await console.waitFor('view-subject', 'Not connected.')
  })

  test('the inspector and the filter accept a connection ID as it is displayed', async () => {
    const { page } = console
    const { socket } = await join(left, 'ada')
    onTestFinished(() => socket.destroy())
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

  test('a reload asks for the password once it was changed at another gateway', async () => {
    /** Sends ACL SETUSER to the other gateway, and waits until this one has the password. */
    async function setUser(password: string, command: readonly string[]): Promise<void> {
      await askNode(right, ...command)
      await expect
        .poll(async () => JSON.stringify(plain(await askNode(left, 'ACL', 'GETUSER', 'oncall'))))
        .toContain(hashPassword(password))
    }
    const tab = await openConsole(browser(), left)
    onTestFinished(() => tab.page.close())
    await setUser(DOCUMENTED_PASSWORD, documentedUser('oncall'))
    await tab.logIn('oncall', DOCUMENTED_PASSWORD)
    await tab.waitFor('status', 'Online as oncall')
    await tab.page.reload()
    await tab.waitFor('status', 'Online as oncall')

    await setUser('rotated', ['ACL', 'SETUSER', 'oncall', 'resetpass', '>rotated'])
    await askNode(left, 'CLIENT', 'KILL', 'USER', 'oncall')
    await tab.waitFor('login-problem', 'Your session has expired.')
    expect(await tab.page.evaluate('Object.values(sessionStorage).join()')).toBe('')
    expect(tab.complaints).toEqual([])
  })

  test('previews and counts a revocation on all gateways', async () => {
    const sessions = [await join(left, 'bob'), await join(right, 'bob')]
    await console.goTo('subject?user=jwt:bob')
    await console.button('Mute').click()
    await console.button('news').click()
    await console.waitFor('task-effect', 'This applies to 2 sessions and')
    await console.button('Cancel').click()
    await console.button('Sign out').click()
    await console.page.getByText('This closes 2 sessions and').waitFor()
    await console.page.getByTestId('confirm').click()
    await Promise.all(sessions.map(({ socket }) => socket.closed))
    for (const view of ['revocations', 'audit']) {
      await console.goTo(view)
      await rowWith('bob').getByRole('gridcell', { name: '2', exact: true }).waitFor()
      expect(await rowWith('bob').count()).toBe(1)
    }
  })

  test('an ID has one form in lists, dialogs and commands', async () => {
    const { page } = console
    await askNode(right, 'TOKEN', 'REVOKE', 'SUB', 'hal')
    await console.goTo('revocations')
    const id = await rowWith('jwt:hal')
      .getByText(/^\d+:\d+$/)
      .innerText()
    await page.getByRole('searchbox').fill(id)
    await console.button(`Undo revocation ${id}`).click()
    await console.waitFor('commands', `TOKEN UNREVOKE ${id}`)
    expect(await page.locator('body').innerText()).not.toContain(String(parseId(id)))
    await page.getByTestId('confirm').click()
    await console.waitFor('notice', `Revocation ${id} undone`)

    const ida = await join(right, 'ida')
    onTestFinished(() => ida.socket.destroy())
    await console.goTo(`connections?id=${showId(Number(ida.id))}`)
    await console.waitFor('client-fields', 'jwt:ida')
    expect(await page.locator('body').innerText()).not.toContain(ida.id)
  })

  test('says that a change is local to one gateway, and audits those of all gateways', async () => {
    const { page } = console
    await console.goTo('users?name=local')
    const rules = page.getByTestId('rules')
    await rules.fill(`${await rules.inputValue()} -xtrim`)
    await page.getByTestId('save-user').click()
    await page.getByTestId('confirm').click()
    await console.waitFor('edit-warnings', /local to this gateway.*will not survive a restart/)

    await console.goTo('configuration?name=maxclients')
    await page.getByText('It applies only to the gateway that you logged in to.').waitFor()
    await page.getByTestId('directive-value').fill('500')
    await console.button('Set').click()
    await console.waitFor('edit-warnings', 'local to this gateway')

    await askNode(right, 'CONFIG', 'SET', 'maxclients', '600')
    await console.goTo('audit?feed=commands')
    expect(await rowWith('maxclients 500').textContent()).toContain('on left')
    expect(await rowWith('maxclients 600').textContent()).toContain('on right')
  })

  test('shows denials from another gateway', async () => {
    await expect(askNode(right, 'AUTH', 'mallory', 'guess')).rejects.toThrow('WRONGPASS')
    await console.goTo('audit?feed=refusals')
    const denial = rowWith('mallory').filter({ hasText: 'on right' })
    for (const size of [PHONE, DESKTOP]) {
      await console.page.setViewportSize(size)
      await denial.filter({ hasText: 'Unknown user' }).waitFor()
      await expect.poll(() => clippedIn(denial)).toEqual([])
      expect(await console.neededWidth()).toBe(size.width)
    }
  })

  test('counts messages that a backend publishes straight to the upstream', async () => {
    const { socket } = await join(right, 'cleo')
    await console.goTo('overview')
    const publisher = setInterval(() => void upstream.node.ask('PUBLISH', 'news', 'x'), 50)
    try {
      await console.waitFor('tiles', /From upstream(?!0\/s)[\d.]+\/s0\/s published via gateways/)
      await console.page
        .getByLabel('Busiest channels')
        .getByRole('link', { name: 'news' })
        .waitFor()
    } finally {
      clearInterval(publisher)
      socket.destroy()
    }
  })

  test('can be limited to one gateway', async () => {
    const [here, there] = [await join(left, 'dora'), await join(right, 'emil')]
    await console.goTo('connections')
    await console.row(here.id).waitFor()
    await choose(/right/)
    await console.row(here.id).waitFor({ state: 'detached' })
    await console.row(there.id).waitFor()
    await console.goTo('subject?user=jwt:dora')
    await console.waitFor('view-subject', 'Not connected to the gateways shown.')
    await choose(/Whole fleet/)
    await console.row(here.id).waitFor()
  })

  test('says so to an operator who may see only this gateway', async () => {
    const other = await openConsole(browser(), left)
    await other.logIn('local')
    await other.waitFor('local-note', 'This gateway only')
    await other.page.close()
  })

  test('names a gateway that does not respond, and shows the rest', async () => {
    const [here, there] = [await join(left, 'finn'), await join(right, 'gus')]
    right.pause()
    try {
      await console.goTo('connections')
      await console.waitFor('missing-gateways', /right: (no response|its lease has expired)/)
      await console.row(here.id).waitFor()
      expect(await console.row(there.id).count()).toBe(0)
    } finally {
      right.resume()
    }
    await console.page.getByTestId('missing-gateways').waitFor({ state: 'detached' })
  })
})
