import { expect, test } from 'vitest'
import { variants } from '../../support/variants.ts'
import { operate } from './operator.ts'

const QUERIES = { channel: '?name=room:9', subject: '?user=jwt:zoe' }
const addressOf = (name) => name + (QUERIES[name] ?? '')

/** The views of the navigation, and the pages of one item. */
async function viewsOf(page): Promise<string[]> {
  const listed = await page
    .locator('nav a[href^="#/"]')
    .evaluateAll((links) => links.map(({ hash }) => hash.slice(2)))
  expect(listed).toContain('configuration')
  return [...new Set(listed), ...Object.keys(QUERIES)]
}

/** The code of a reply or of a library, a browser's own words, or a value that was never formatted. */
const INTERNAL =
  /\b(ERR|NOPERM|NOREPLICAS|TRYAGAIN|WRONGPASS|undefined|NaN)\b|ERR_|Failed to fetch|The client is|\[object|has a bug/

/** Four promises, each checked in every view. */
export function testViews(browser, serverOf) {
  const open = (options) => operate(browser(), serverOf(), { isTapped: true, ...options })
  const ask = (line) => serverOf().ask(...line.split(' '))

  test('every view is marked during an outage, and then shows what changed meanwhile', async () => {
    const { console, page, link, field, look } = await open()
    const server = serverOf()
    const changes = {
      overview: [() => ask('TOKEN REVOKE SUB in-overview'), 'in-overview'],
      channels: [() => server.join('a', 'room:listed'), 'room:listed'],
      connections: [() => server.join('joined'), 'jwt:joined'],
      users: [() => ask('ACL SETUSER created'), 'created'],
      tokens: [() => ask('TOKEN REVOKE SUB zoe REASON in-inspector'), 'Token rejected'],
      revocations: [() => ask('TOKEN REVOKE SUB in-list'), 'in-list'],
      audit: [() => ask('TOKEN REVOKE SUB in-audit'), 'in-audit'],
      channel: [() => ask('PUBLISH room:9 in-history'), 'in-history'],
      subject: [() => ask('TOKEN REVOKE SUB zoe HARD TTL 60 REASON on-page'), 'on-page'],
      gateways: [() => {}, 'serving'],
      health: [() => {}, 'resident memory'],
      tail: [() => {}, 'Listening to'],
    }
    const setups = {
      async tokens() {
        await page.getByTestId('token').fill(await server.mint('zoe'))
        await console.button('Explain token').click()
        await console.waitFor('explanation', 'jwt:zoe')
      },
      async tail() {
        await field('Name').fill('news')
        await console.button('Listen').click()
      },
      channel: () => console.waitForPanel('Kept messages', 'No messages are kept'),
    }
    for (const name of await viewsOf(page)) {
      const view = page.getByTestId(`view-${name}`)
      const [change, text] = changes[name] ?? []
      await console.goTo(addressOf(name))
      await setups[name]?.()
      await link.cut()
      await view.getByTestId('outage').waitFor()
      expect(await view.innerText(), name).not.toMatch(/No issues|\bserving\b|Listening (to|for)/)
      expect(await view.locator('[data-action][aria-disabled=false]').count(), name).toBe(0)
      await change?.()
      link.isDown = false
      await view.getByTestId('outage').waitFor({ state: 'detached' })
      if (text) await console.waitFor(`view-${name}`, text)
    }
    await console.goTo('overview')
    await console.waitFor('view-overview', 'Latest revocations')
    await link.cut()
    await console.waitFor('outage', 'Out of date')
    await look('outage')
  }, 180_000)

  test('every result states what applies, and not what was asked', async () => {
    const { console, page, confirm, field, set } = await open()
    await set('ws-max-payload', '128kb')
    await console.waitFor('notice', 'ws-max-payload set to 131072')

    // A longer one is made elsewhere, just after the dialog has looked.
    for (const [address, button, longer] of [
      ['subject?user=jwt:max', 'Ban', 'SUB max HARD'],
      ['subject?user=jwt:max', 'Mute', 'CHANNEL room:5 FOR SUB max ONLY PUBLISH'],
      ['channel?name=room:5', 'Close channel', 'CHANNEL room:5'],
    ]) {
      await console.goTo(address)
      await console.button(button).click()
      if (button === 'Mute') await page.getByLabel('Room').fill('room:5')
      await console.waitFor('task-effect', /\d+ sessions?.* for 1 hour|for 1 hour.*\d+ sessions?/)
      await ask(`TOKEN REVOKE ${longer} PERSIST`)
      await confirm.dispatchEvent('click')
      await page
        .locator('[data-testid=notice], [data-testid=task-effect]')
        .filter({ hasText: new RegExp(`${button.slice(0, 3)}\\w+:? .*until this is undone`) })
        .first()
        .waitFor()
    }

    await console.goTo('revocations')
    await field('Subject').fill('max')
    await page.getByLabel('Ban: also reject').check()
    await page.getByTestId('revoke').click()
    await confirm.click()
    await console.waitFor('notice', /Banned: jwt:max .*until this is undone/)

    const gone = await serverOf().join('gone')
    await console.goTo('subject?user=jwt:gone')
    await console.button('Kill sessions').click()
    await confirm.waitFor()
    gone.raw.destroy()
    await page.getByText('Not connected.').waitFor()
    await confirm.click()
    await console.waitFor('notice', '0 connections killed')
  })

  test('every action runs once at a double click', async () => {
    const { console, page, link, confirm, field } = await open()
    const dialogs = page.getByRole('dialog')
    const named = (name) => () => page.getByRole('button', { name }).first()
    const fill = (label, text) => () => dialogs.getByLabel(label).fill(text)
    await serverOf().join('dee', 'room:3')
    await serverOf().join('kit')
    await ask('ACL SETUSER spare')
    for (const text of ['one', 'two', 'three']) await ask(`PUBLISH room:4 ${text}`)
    const actions = [
      ['publish', /^PUBLISH/, 'Publish', () => field('Name').fill('news')],
      ['channel?name=room:4', /^XDEL/, named(/^Delete message/)],
      ['channel?name=room:4', /^XTRIM/, 'Trim'],
      ['channel?name=room:4', /^PUBLISH/, 'Publish', () => console.button('Trim').waitFor()],
      ['channel?name=room:4', /^TOKEN REVOKE(?!.*DRYRUN)/, 'Close channel'],
      ['channel?name=room:4', /^TOKEN UNREVOKE/, named(/^Undo/)],
      ['subject?user=jwt:kit', /^CLIENT KILL/, 'Kill sessions'],
      ...['Mute', 'Remove from a room', 'Sign out', 'Ban'].map((button) => [
        'subject?user=jwt:dee',
        /^TOKEN REVOKE(?!.*DRYRUN)/,
        button,
      ]),
      ['revocations', /^TOKEN REVOKE(?!.*DRYRUN)/, 'Revoke ...', () => field('Subject').fill('x')],
      ['users?name=spare', /^ACL SETUSER/, 'Save', fill('Rules', 'on nopass')],
      ['users?name=spare', /^ACL DELUSER/, 'Delete'],
      ['configuration?name=timeout', /^CONFIG SET/, 'Set', fill('Value', '900')],
      ['configuration', /^CONFIG RESETSTAT/, 'Reset counters'],
    ]
    for (const [address, command, button, prepare] of actions) {
      await console.goTo(address)
      await prepare?.()
      // A panel that loads moves the buttons below it, maybe in the middle of a click.
      await expect.poll(() => page.getByText('Loading ...').count()).toBe(0)
      const what = [address, command].join(' ')
      link.sent.length = 0
      // As slow as a person, so that the server has answered before the second click.
      const twice = { delay: 60 }
      await (typeof button === 'string' ? console.button(button) : button()).dblclick(twice)
      if (!['Publish', 'Set'].includes(button)) {
        await confirm.waitFor()
        expect(link.count(command), what).toBe(0)
        if (await page.getByLabel('Room (exact').isVisible()) await fill('Room (exact', 'room:3')()
        // The preview moves the button.
        if (await page.getByTestId('task-effect').isVisible()) {
          await console.waitFor('task-effect', /\d session/)
          await console.waitFor('commands', 'TOKEN REVOKE')
        }
        await confirm.dblclick(twice)
      }
      if (button === 'Publish') await console.waitFor('published', 'receiver')
      else await expect.poll(() => dialogs.allInnerTexts(), { timeout: 30_000 }).toEqual([])
      await expect.poll(() => link.count(command), { timeout: 30_000 }).toBeGreaterThan(0)
      await console.goTo('tail')
      expect(link.count(command), what).toBe(1)
    }
  }, 180_000)

  test.each(
    variants(
      [
        ['a user without permissions', 'viewer', () => {}],
        ['a server that rejects everything', 'admin', (link) => (link.isFailing = true)],
        ['a lost connection', 'admin', (link) => link.cut()],
      ],
      (_, at) => at === 0,
    ),
  )('no view shows an internal text to %s', async (_who, user, fail) => {
    const { console, page, link, field } = await open({ user })
    const messages = () => page.locator('.problem, [role=alert], [role=status]').allInnerTexts()
    const names = await viewsOf(page)
    // The views' code is loaded while the server is up.
    for (const name of names) await console.goTo(addressOf(name))
    await page.route(/console\.json|readyz/, (route) => route.abort())
    await fail(link)
    const buttons = { publish: 'Publish', tail: 'Listen' }
    for (const name of names) {
      await console.goTo(addressOf(name))
      if (name in buttons) {
        await field('Name').fill('secret')
        await console.button(buttons[name]).click({ force: true })
      }
      if (name !== 'tokens') await page.locator('.problem, .denied, .bad').first().waitFor()
      expect((await messages()).join('\n'), name).not.toMatch(INTERNAL)
    }
  })
}
