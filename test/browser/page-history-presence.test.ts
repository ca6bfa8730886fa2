import axe from 'axe-core'
import type { Page } from 'playwright-core'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../support/free-port.ts'
import { opener } from '../support/opened.ts'
import { respcast } from '../support/process.ts'
import { eventually, RealFleet, tokenOf } from '../support/real-fleet.ts'
import { askNode } from '../support/topologies/ask-node.ts'
import { Bed } from './bed.ts'
import { complaintsOf, describeInChromium } from './chromium.ts'

const MARKUP = '<img src=x>'

async function see(page: Page, testId: string, text: string): Promise<void> {
  await page.getByTestId(testId).filter({ hasText: text }).first().waitFor()
}

/** The feed's messages, oldest first, each as `<arrival> <payload>`. */
async function messages(page: Page): Promise<string[]> {
  return page.evaluate<string[]>(
    `[...document.querySelectorAll('[data-testid=message]')].reverse()
      .map((item) => item.dataset.arrival + ' ' + item.querySelector('.payload').textContent)`,
  )
}

async function enter(page: Page, label: string, text: string): Promise<void> {
  await page.getByLabel(label, { exact: true }).fill(text)
  await page.keyboard.press('Enter')
}

describeInChromium('history and presence in the playground', (browser) => {
  const open = opener()

  /** Opens a tab. The test fails if the tab reports an error. */
  async function openTab(url: string): Promise<Page> {
    const page = await browser().newPage()
    page.setDefaultTimeout(20_000)
    const complaints = complaintsOf(page)
    open.onEnd(() => page.close())
    onTestFinished(() => expect(complaints).toEqual([]))
    await page.goto(url)
    return page
  }

  async function startBed(...directives: Parameters<typeof Bed.start>): Promise<Bed> {
    const bed = await Bed.start(...directives)
    open.onEnd(() => bed.stop())
    return bed
  }

  test('the links of the development profile show kept messages and two members', async () => {
    const [port, http, admin] = await Promise.all([freePort(), freePort(), freePort()])
    const ports = ['--port', `${port}`, '--http-port', `${http}`, '--admin-port', `${admin}`]
    const run = respcast(open, ports)
    await run.says('Press Ctrl-C to stop.')
    const [demoLink = '', guestLink = ''] = run.output().match(/http:\S+#token=\S+/g) ?? []

    await askNode({ port }, 'PUBLISH', 'news', 'first')
    const demo = await openTab(demoLink)
    await see(demo, 'member-count', '1 online')
    await see(demo, 'history-note', 'History is on')
    await enter(demo, 'Message', 'second')
    await see(demo, 'message', 'second')
    expect(await messages(demo)).toEqual(['kept first', 'live second'])

    const guest = await openTab(guestLink)
    await see(guest, 'message', 'second')
    expect(await messages(guest)).toEqual(['kept first', 'kept second'])
    expect(await guest.getByTestId('message').first().textContent()).toMatch(
      /^kept.*from jwt:demo\d+-2second$/,
    )
    for (const page of [demo, guest]) await see(page, 'member-count', '2 online')
    expect(await guest.getByTestId('member').allTextContents()).toEqual([
      'jwt:demo',
      'jwt:guestyou',
    ])
    expect(await guest.getByTestId('presence-event').count()).toBe(0)
    await see(demo, 'presence-event', 'jwt:guest joined')

    await guest.getByTestId('unsubscribe').press('Enter')
    await see(demo, 'presence-event', 'jwt:guest left')
    await see(demo, 'member-count', '1 online')
    expect(await guest.getByTestId('room').count()).toBe(0)

    // As in the README. Losing the channel must not make the page read what it was denied.
    await askNode({ port }, 'ACL', 'SETUSER', 'role:demo', 'resetchannels')
    await askNode({ port }, 'PUBLISH', 'news', 'not delivered')
    await demo.locator('[data-name=news][data-state=denied]').waitFor()
    expect(await demo.getByTestId('room').count()).toBe(0)
    await askNode({ port }, 'ACL', 'SETUSER', 'role:demo', 'allchannels')
    await see(demo, 'member-count', '1 online')
    await see(demo, 'history-note', 'History is on')
    await askNode({ port }, 'PUBLISH', 'news', 'again')
    await see(demo, 'message', 'again')
    expect(await messages(demo)).toEqual(['kept first', 'live second', 'live again'])
  })

  test('a missing permission or rule is explained, and messages still arrive', async () => {
    const bed = await startBed({ user: ['role:demo off allchannels +subscribe'.split(' ')] })
    const token = await bed.server.mint('ann', { roles: ['demo'] })
    const page = await openTab(`${bed.server.url}/#token=${token}`)
    await see(page, 'history-note', 'History is denied. Your role needs +@stream')
    await see(page, 'presence-note', 'Presence is denied. Your role needs +presence')

    await bed.command('ACL', 'SETUSER', 'role:demo', '+@stream', '+presence')
    await see(page, 'presence-note', 'Presence is off. Add the directive presence news')
    await enter(page, 'Name', 'room:7')
    await see(page, 'history-note', 'History is off. Add the directive history room:7 sender yes')
    expect(await bed.publish('news', 'hello')).toBe(1)
    await see(page, 'message', 'hello')
    expect(await page.getByTestId('notice').count()).toBe(0)
  })

  test("users' text stays text, and the page is accessible at phone width", async () => {
    const bed = await startBed({ history: [['news']], presence: [['news']] })
    const long = MARKUP + 'x'.repeat(200)
    await bed.publish('news', long)
    const grants = { channels: ['news'], presence: ['news'], info: { name: long } }
    const page = await openTab(`${bed.server.url}/#token=${await bed.server.mint('ann', grants)}`)
    await page.setViewportSize({ width: 390, height: 844 })
    await see(page, 'message', long)
    await see(page, 'member', long)
    await enter(page, 'Your state in news', 'x'.repeat(513))
    await see(page, 'state-result', 'state is larger than 512 bytes')
    await enter(page, 'Your state in news', `away ${long}`)
    await see(page, 'member', `away ${long}`)

    expect(await page.locator('img').count()).toBe(0)
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390)
    await page.evaluate(axe.source)
    const { violations } = await page.evaluate<axe.AxeResults>(
      `axe.run({ resultTypes: ['violations'] })`,
    )
    expect(violations.map(({ id, nodes }) => [id, nodes.map(({ html }) => html)])).toEqual([])
  })

  test('with two gateways, a message published to Valkey is recovered and a remote member is listed', async () => {
    const fleet = await RealFleet.start()
    const directives = { history: [['news']], presence: [['news']] }
    const left = await fleet.add('left', { directives })
    const right = await fleet.add('right', { directives })
    // Recording is asynchronous, and begins with the first recorder.
    await eventually(() => left.ask('INFO history')).toContain('state=writing')
    const join = async ({ httpPort }: typeof left, sub: string): Promise<Page> => {
      const token = await tokenOf(sub, 0, { presence: ['news'] })
      const page = await openTab(`http://127.0.0.1:${httpPort}/#token=${token}`)
      await see(page, 'history-note', 'History is on')
      return page
    }
    const [ann, ben] = await Promise.all([join(left, 'ann'), join(right, 'ben')])
    await see(ben, 'member', 'jwt:ben')
    await enter(ben, 'Your state in news', 'typing')
    await see(ann, 'member', 'jwt:bentyping')
    await see(ann, 'member-count', '2 online')

    await fleet.upstream.ask('PUBLISH', 'news', 'before')
    await see(ann, 'message', 'before')
    await ann.getByTestId('drop').press('Enter')
    await see(ann, 'member-count', 'last seen online')
    await fleet.upstream.ask('PUBLISH', 'news', 'missed')
    await eventually(async () => String(await left.ask('XRANGE news - +'))).toContain('missed')
    // The focus has moved to "Restore connection".
    await ann.keyboard.press('Enter')
    await see(ann, 'notice', 'Recovered 1 missed message on news')
    await fleet.upstream.ask('PUBLISH', 'news', 'after')
    await see(ann, 'message', 'after')
    expect(await messages(ann)).toEqual(['live before', 'recovered missed', 'live after'])
    await see(ann, 'member-count', '2 online')
  })
})
