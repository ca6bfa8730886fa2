import axe from 'axe-core'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../support/network/free-port.ts'
import { commandHere, respcast } from '../support/process.ts'
import { askNode } from '../support/topologies/ask-node.ts'
import { Bed } from './bed.ts'
import { describeInChromium } from './chromium.ts'
import { enter, messages, openTab, see } from './playground-page.ts'

const MARKUP = '<img src=x>'

describeInChromium('history and presence in the playground', (browser) => {
  async function startBed(...directives: Parameters<typeof Bed.start>): Promise<Bed> {
    const bed = await Bed.start(...directives)
    onTestFinished(() => bed.stop())
    return bed
  }

  test('the links of the development profile show kept messages and two members', async () => {
    const [port, http, admin] = await Promise.all([freePort(), freePort(), freePort()])
    const ports = ['--port', `${port}`, '--http-port', `${http}`, '--admin-port', `${admin}`]
    const run = respcast({ onEnd: onTestFinished }, ports)
    await run.says('Press Ctrl-C to stop.')
    const [demoLink = '', guestLink = ''] = run.output().match(/http:\S+#token=\S+/g) ?? []

    await askNode({ port }, 'PUBLISH', 'news', 'first')
    const demo = await openTab(browser(), demoLink)
    await see(demo, 'member-count', '1 online')
    await see(demo, 'history-note', 'History is on')
    await enter(demo, 'Message', 'second')
    await see(demo, 'message', 'second')
    expect(await messages(demo)).toEqual(['kept first', 'live second'])

    const guest = await openTab(browser(), guestLink)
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
    await commandHere(['close-channel', 'news', '--for=10m', `--port=${port}`])
    await askNode({ port }, 'PUBLISH', 'news', 'not delivered')
    await demo.locator('[data-name=news][data-state=denied]').waitFor()
    expect(await demo.getByTestId('room').count()).toBe(0)
    await commandHere(['open-channel', 'news', `--port=${port}`])
    await see(demo, 'member-count', '1 online')
    await see(demo, 'history-note', 'History is on')
    await askNode({ port }, 'PUBLISH', 'news', 'again')
    await see(demo, 'message', 'again')
    expect(await messages(demo)).toEqual(['kept first', 'live second', 'live again'])
  })

  test('a missing permission or rule is explained, and messages still arrive', async () => {
    const bed = await startBed({ user: ['role:demo off allchannels +subscribe'.split(' ')] })
    const token = await bed.server.mint('ann', { roles: ['demo'] })
    const page = await openTab(browser(), `${bed.server.url}/#token=${token}`)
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
    const page = await openTab(
      browser(),
      `${bed.server.url}/#token=${await bed.server.mint('ann', grants)}`,
    )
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
})
