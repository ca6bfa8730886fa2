import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { ask, type PlainMap } from '../../support/wire/ask.ts'
import { connectRaw, connectWebSocket, type RawClient } from '../../support/wire/resp-client.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStandalone, type Standalone } from '../../support/topologies/standalone.ts'
import { describeInChromium } from '../../browser/chromium.ts'
import { ADMIN, openConsole, type ConsolePage } from '../../browser/console-page.ts'

const PATIENCE_MS = 60_000
const POLL = { timeout: 15_000, interval: 20 }

/** `expect.poll` does not work in hooks. */
const until = (check: () => Promise<void>) => vi.waitFor(check, POLL)

/** Without spaces, which a subject may not contain. */
const HOSTILE = '<img/src=x/onerror=alert(1)>'

const DIRECTIVES = [
  ...['--upstream-control', 'yes', '--drain-grace-seconds', '600'],
  // A paused socket answers no ping.
  ...['--ws-ping-interval', '0'],
  ...['--history', 'room:*', 'bytes', '16mb', 'sender', 'yes', '--presence', 'room:*'],
  ...['--user', ...ADMIN],
]

describeInChromium('history and presence in the console', (browser) => {
  describe('with two gateways', () => {
    let upstream: Standalone
    let left: GatewayProcess
    let right: GatewayProcess
    let atLeft: RawClient
    let atRight: RawClient
    let console: ConsolePage
    const sockets: RawClient[] = []

    beforeAll(async () => {
      upstream = await startStandalone()
      const start = (name: string) =>
        GatewayProcess.start({
          upstream: upstream.url,
          directives: [...DIRECTIVES, '--node-name', name],
        })
      ;[left, right] = await Promise.all([start('left'), start('right')])
      ;[atLeft, atRight] = await Promise.all([terminal(left), terminal(right)])
      await until(async () => expect(await ask(atLeft, 'RESPCAST', 'NODES')).toHaveLength(2))

      for (let at = 1; at <= 21; at++) await ask(atLeft, 'PUBLISH', 'room:1', `message ${at}`)
      const mallory = await join(right, HOSTILE, 'PSUBSCRIBE', 'room:*1')
      await ask(mallory, 'PUBLISH', 'room:1', `payload ${HOSTILE}`)
      await until(async () => expect(await keptCount('room:1')).toBe(22))
      await join(left, 'ann', 'PSUBSCRIBE', 'room:*1')
      await follow(left, 'ann', 'room:1')
      await follow(right, 'ann', 'room:1')
      const member = await follow(right, HOSTILE, 'room:1')
      const setState = () => ask(member, 'PRESENCE', 'SET', 'room:1', `typing ${HOSTILE}`)
      await until(async () => expect(await setState()).toContain('OK'))
      await until(async () => expect(await ask(atLeft, 'PRESENCE', 'COUNT', 'room:1')).toEqual([2]))

      console = await openConsole(browser(), left)
      // Long enough for the slowest poll to repeat, should a busy gateway miss one.
      console.page.setDefaultTimeout(40_000)
      await console.logIn()
      await console.waitFor('status', 'Online as admin')
    }, PATIENCE_MS)

    afterAll(async () => {
      await console?.page.close()
      for (const socket of sockets) socket.destroy()
      await Promise.all([left?.stop(), right?.stop()])
      await upstream?.stop()
    }, PATIENCE_MS)

    async function terminal(gateway: GatewayProcess): Promise<RawClient> {
      const client = await connectRaw(gateway.port)
      sockets.push(client)
      await ask(client, 'HELLO', '3')
      return client
    }

    async function join(gateway: GatewayProcess, sub: string, ...command: string[]) {
      const info = { name: sub === HOSTILE ? HOSTILE : 'Ann' }
      const token = await gateway.mint(sub, { channels: ['*'], presence: ['*'], info })
      const client = await connectWebSocket(gateway.wsUrl, { token })
      sockets.push(client)
      client.command(...command)
      client.command('PING')
      await client.takeUntil('+PONG\r\n')
      return client
    }

    const follow = (gateway: GatewayProcess, sub: string, channel: string) =>
      join(gateway, sub, 'XSUBSCRIBE', 'STREAMS', channel, '$')

    async function keptCount(channel: string) {
      return ((await ask(atLeft, 'RESPCAST', 'MESSAGES', channel)) as PlainMap)['total']
    }

    const texts = (testId: string) => console.page.getByTestId(testId).allTextContents()

    const members = () =>
      console.page
        .getByTestId('person')
        .filter({ hasText: ' present' })
        .getByRole('link')
        .allTextContents()

    async function choose(name: string): Promise<void> {
      const select = console.page.getByLabel('Filter by gateway')
      const value = await select.locator('option', { hasText: name }).getAttribute('value')
      await select.selectOption(value)
    }

    async function expectGoodLook(): Promise<void> {
      expect(await console.axeFindings()).toEqual([])
      await console.page.setViewportSize({ width: 390, height: 844 })
      await expect.poll(() => console.neededWidth(), POLL).toBe(390)
      await console.page.setViewportSize({ width: 1280, height: 720 })
      expect(console.complaints).toEqual([])
    }

    test('the overview shows shared values once, and sums the others', async () => {
      await console.goTo('overview')
      await console.waitForPanel('History', /of 128\.0 MiB.*Channels1.*Followers3 \(0 behind/)
      await console.waitForPanel('Presence', 'Members3')
      await console.waitForPanel('Recorders', 'writing')
      await console.waitForPanel('Recorders', /left.*right|right.*left/)
      await expectGoodLook()
    })

    test('a channel shows its messages, followers and members from both gateways, as text', async () => {
      await console.goTo('channel?name=room:1')
      await console.waitForPanel('Kept messages', '1 to 20 of 22')
      const [newest, second] = await texts('kept-message')
      expect(newest).toMatch(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d jwt:.*onerror.* \d+-\d+, 36 B/)
      expect(newest).toContain(`payload ${HOSTILE}`)
      expect(second).toContain('message 21')

      await console.waitForPanel('Users', '3 followers (0 behind)')
      for (const gateway of ['left', 'right']) {
        await console.waitFor('person', new RegExp(`jwt:ann .*#.* ${gateway} live`))
      }
      await console.waitForPanel('Users', 'Users 2 members')
      await console.waitFor('person', `state typing ${HOSTILE}info {"name":"${HOSTILE}"}`)
      await console.waitFor('person', 'jwt:ann present2 sessions')
      await console.waitForPanel('Matching patterns', 'room:*12')
      expect(await console.page.locator('main img').count()).toBe(0)
      await expectGoodLook()

      await console.button('Older').click()
      await console.waitForPanel('Kept messages', /21 to 22 of 22.*message 2.*message 1/)
      await console.button('Newer').click()
      await console.waitForPanel('Kept messages', '1 to 20 of 22')

      await choose('right')
      await console.waitForPanel('Users', '2 followers (0 behind)')
      await console.waitFor('person', 'jwt:ann present1 session')
      await console.waitForPanel('Users', '2 members on all gateways')
      await choose('Whole fleet')
    })

    test('a slow follower is listed first, and a trim gives it a gap', async () => {
      await follow(left, 'quick', 'room:slow')
      const slow = await follow(right, 'slow', 'room:slow')
      slow.pause()
      // The kernel decides how much it buffers, so publish until the gateway has a backlog.
      const publishAndReadLag = async () => {
        await ask(atLeft, 'PUBLISH', 'room:slow', 'x'.repeat(250_000))
        const { followers } = (await ask(atRight, 'RESPCAST', 'FOLLOWERS', 'room:slow')) as PlainMap
        return (followers as PlainMap[])[0]?.['lag']
      }
      await expect.poll(publishAndReadLag, POLL).toBeGreaterThan(8)
      // The truncation splits one of these characters.
      await ask(
        atLeft,
        'PUBLISH',
        'room:slow',
        Buffer.from(`a${'é'.repeat(3_000)}`).toString('latin1'),
      )
      await expect
        .poll(
          () => ask(atLeft, 'XREVRANGE', 'room:slow', '+', '-', 'COUNT', '1').then(String),
          POLL,
        )
        .toContain('payload,a')

      await console.goTo('channel?name=room:slow')
      await console.waitFor('kept-message', /truncated to 4,096 bytesaéé/)
      await expect
        .poll(async () => (await texts('person'))[0], POLL)
        .toMatch(/^jwt:slow .* right \d+ messages behind/)
      await console.button('Trim').click()
      await console.page.getByRole('dialog').filter({ hasText: 'gets a gap' }).waitFor()
      await console.button('Cancel').click()
      expect(await keptCount('room:slow')).toBeGreaterThan(8)

      await console.button('Trim').click()
      await console.page.getByTestId('confirm').click()
      await console.waitFor('notice', /\d+ messages erased/)
      await console.waitForPanel('Kept messages', 'No messages are kept.')
      await console.goTo('channel?name=room:slow')
      await console.waitFor('person', /jwt:slow .*will get a gap/)
    })

    test('the members of a large room are paged', async () => {
      // Names above 64 bytes keep Valkey from using a listpack, which HSCAN returns whole.
      const subs = Array.from({ length: 70 }, (_, at) => `${'u'.repeat(64)}${at}`)
      await Promise.all(subs.map((sub) => join(right, sub, 'SUBSCRIBE', 'room:large')))
      await expect.poll(() => ask(atLeft, 'PRESENCE', 'COUNT', 'room:large'), POLL).toEqual([70])
      await console.goTo('channel?name=room:large')
      await console.waitForPanel('Users', 'Users 70 members')
      const first = await members()
      await console.button('Next').click()
      await expect.poll(async () => new Set([...first, ...(await members())]).size, POLL).toBe(70)
    })

    test('the list sums patterns, and opens a channel that has no subscriber', async () => {
      await ask(atRight, 'PUBLISH', 'room:empty', 'left behind')
      await expect.poll(() => keptCount('room:empty'), POLL).toBe(1)
      await console.goTo('channels?kind=pattern')
      await console.row('room:*1').filter({ hasText: 'room:*12' }).waitFor()
      await choose('right')
      await console.row('room:*1').filter({ hasText: 'room:*11' }).waitFor()
      await console.button('Channels').click()
      await console.waitFor('fleet-note', 'for the whole fleet')
      await choose('Whole fleet')
      await console.page.getByLabel('Open by name').fill('room:empty')
      await console.button('Open').click()
      await console.waitFor('kept-message', 'left behind')
      await console.waitForPanel('Users', 'Users 0 members')
    })

    // The last two tests leave the fleet unhealthy.
    test('health lists every gateway, and shows the chosen one', async () => {
      await ask(atRight, 'RESPCAST', 'DRAIN')
      await console.goTo('health')
      await console.waitFor('gateway-health', 'left (current) Ready')
      await console.waitFor('gateway-health', 'right Not ready: draining')
      await console.waitFor('readiness', `process ID${left.pid}`)
      await choose('right')
      await console.waitFor('health-of', 'Details of right')
      await console.waitFor('readiness', new RegExp(`Not readydraining.*process ID${right.pid}`))
      await expectGoodLook()
      await choose('Whole fleet')
      await console.goTo('overview')
      await console.waitFor('findings', 'right: draining')
    })

    test('the overview warns when the upstream denies the keys of history and presence', async () => {
      await upstream.node.ask('ACL', 'SETUSER', 'default', 'resetkeys', '~{respcast:default}*')
      await console.goTo('overview')
      await console.waitFor('recording-warning', /left: .*NOPERM/)
      expect(await console.page.getByText('No issues detected').count()).toBe(0)
    })
  })
})
