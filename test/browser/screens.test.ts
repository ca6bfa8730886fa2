// What every example page and the playground promise. The Next.js and Django examples have theirs in test/release.

import { randomUUID } from 'node:crypto'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { connectRaw } from '../support/wire/resp-client.ts'
import { variant, variants } from '../support/variants.ts'
import { startAnswer } from './answer-page.ts'
import { Bed } from './bed.ts'
import { describeInChromium } from './chromium.ts'
import { screenshots } from './example.ts'
import { enter } from './playground-page.ts'
import { clickTwice, warnsOnLeaving } from './screens/gestures.ts'
import { button, openCuttable, poll, startSite, type Site, type Tab } from './screens/site.ts'

const INTERNAL = /NOPERM|ERR_|REJECTED|TRYAGAIN|The client is|Failed to fetch|status \d{3}|\(1006\)/
const NOT_SENT = 'Your message was not sent. Try again.'

type Name = 'chat' | 'orders' | 'board' | 'streamed-answer' | 'playground'
type Rows<Row> = [Name, string, Row][]
type Step = (page: Page, tab: Tab) => Promise<unknown>

const sites = {} as Record<'chat' | 'orders' | 'board', Site>
const ends: (() => unknown)[] = []
let bed: Bed
/** Each test has its own, whose model waits after the first sentence. */
let answer: Awaited<ReturnType<typeof startAnswer>>

// The tests share the servers, so each changes data of its own.
beforeAll(async () => {
  bed = await Bed.start()
  ends.push(() => bed.stop())
  for (const name of ['chat', 'orders', 'board'] as const)
    sites[name] = await startSite(name, {}, (end) => void ends.push(end))
}, 180_000)

afterAll(async () => {
  for (const end of ends.toReversed()) await end()
}, 60_000)

const see = (page: Page, text: string) => page.getByText(text).first().waitFor()
const textOf = (page: Page) => page.locator('body').innerText()

const setMember = (person: string, method: string) =>
  sites.chat.call(`/rooms/general/members/${person}`, { 'x-demo-user': 'ann' }, {}, method)
const chat = async (path: string) => (await sites.chat.call(path, { 'x-demo-user': 'ann' })).json()
const orders = (path: string, body?: object) =>
  sites.orders.call(`/api/orgs/acme/${path}`, { cookie: 'user=ann' }, body)
const newestOrder = async (): Promise<number> => (await (await orders('orders')).json()).rows[0].id
const board = (path: string, body?: object) =>
  sites.board.call(`/api/boards/launch${path}`, { 'x-user': 'bob' }, body)
const addCard = (text: string) =>
  board('/cards', { id: randomUUID(), version: 0, text, x: 17, y: 20 })
const storedCards = async (text: string) =>
  (await (await board('')).json()).cards.filter((card) => card.text === text)

async function onChatServer(...command: string[]): Promise<string> {
  const terminal = await connectRaw(sites.chat.respPort())
  onTestFinished(() => terminal.destroy())
  terminal.command(...command)
  return terminal.takeUntil('\r\n')
}

/** Mutes Ann. @returns A function that ends the mute. */
async function mute(run: (...command: string[]) => Promise<string>, channel: string) {
  const target = `CHANNEL ${channel} FOR SUB ann ONLY PUBLISH`.split(' ')
  expect(await run('TOKEN', 'REVOKE', ...target, 'PERSIST')).not.toMatch(/^-/)
  return () => run('TOKEN', 'LIFT', ...target)
}

async function say(page: Page, text: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Message' }).fill(text)
  await button(page, 'Send').click()
}

/** Loads a page again. The old one is gone before `mend` restores the network. */
async function reloadAfter(page: Page, mend: () => Promise<void>): Promise<void> {
  const url = page.url()
  await page.goto('about:blank')
  await mend()
  await page.goto(url)
}

async function addOrder(page: Page): Promise<number> {
  const { id } = await (await orders('orders', {})).json()
  await page.getByRole('cell', { name: `${id}`, exact: true }).waitFor()
  return id
}

describeInChromium('the screens', (browser) => {
  async function open(name: Name): Promise<Tab> {
    if (name !== 'playground') {
      const { port } = name === 'streamed-answer' ? (answer = await startAnswer()) : sites[name]
      const tab = await openCuttable(browser(), port, '/?as=ann')
      if (name === 'chat') await button(tab.page, 'Remove').waitFor()
      if (name === 'streamed-answer')
        await tab.page.waitForFunction(
          "performance.getEntries().some(({ name }) => name.endsWith('/stream'))",
        )
      return tab
    }
    const token = await bed.server.mint('ann', { channels: ['news', 'room:*'] })
    const tab = await openCuttable(browser(), bed.server.httpPort, `/#token=${token}`)
    await tab.page.locator('[data-state=live]').waitFor()
    return tab
  }

  /** `before` shows something, `cut` runs during the outage, and `after` waits for the truth. */
  const STALE: Rows<{ before?: Step; cut: Step; after: Step }> = [
    [
      'chat',
      'members',
      {
        cut: () => setMember('dev', 'DELETE'),
        after: (page) => button(page, 'Invite Dev').waitFor(),
      },
    ],
    [
      'orders',
      'viewers and members',
      {
        async before(page) {
          await button(page, 'View').click()
          await page.getByText(/Viewing order \d+: ann/).waitFor()
        },
        async cut(page) {
          await page.getByText(/Viewing order \d+: …/).waitFor()
          await orders('members/bob', { isMember: false })
        },
        async after(page) {
          await page.getByText(/Viewing order \d+: ann/).waitFor()
          await button(page, 'Remove Bob').waitFor({ state: 'detached' })
          await button(page, 'Invite Bob').waitFor()
        },
      },
    ],
    [
      'board',
      'cards',
      { cut: () => addCard('Missed'), after: (page) => button(page, 'Missed').waitFor() },
    ],
    [
      'streamed-answer',
      'answer',
      {
        async before(page) {
          await button(page, 'Ask').click()
          await see(page, 'Nothing is lost.')
        },
        cut: async () => answer.streamRest(),
        after: (page) => see(page, 'with a hole in it.'),
      },
    ],
    [
      'playground',
      'feed',
      {
        cut: (page) => page.locator('[data-state=asked]').waitFor(),
        after: (page) => see(page, 'may be missing'),
      },
    ],
  ]

  test.each(STALE)(
    '%s is not live in an outage, and then corrects its %s',
    async (name, _, row) => {
      const tab = await open(name)
      await row.before?.(tab.page, tab)
      await tab.cut()
      await row.cut(tab.page, tab)
      await tab.mend()
      await row.after(tab.page, tab)
      expect(await textOf(tab.page)).not.toMatch(INTERNAL)
    },
  )

  /** Each asks for something that does not happen as asked. */
  const RESULTS: Rows<Step> = [
    [
      'chat',
      'a message that is rejected',
      async (page) => {
        await say(page, 'https://example.com')
        await see(page, 'Links are not allowed in this chat.')
        expect(await page.getByRole('log').innerText()).not.toContain('example.com')
      },
    ],
    [
      'orders',
      'a payment that another has made first',
      async (page) => {
        const id = await addOrder(page)
        await page.route('**/payment', async (route) => {
          await orders(`orders/${id}/payment`, {})
          await route.continue()
        })
        await button(page, 'Pay').click()
        await see(page, `Order ${id} is already paid.`)
      },
    ],
    [
      'orders',
      'an export that fails',
      async (page) => {
        await button(page, 'Export').click()
        await see(page, 'The export failed.')
        await screenshots(page, 'orders-export')
      },
    ],
    [
      'board',
      'a card whose place another has taken first',
      async (page) => {
        await page.route('**/cards', (route) => addCard('First').then(() => route.continue()))
        await enter(page, 'New card', 'Second')
        await poll(() => storedCards('Second')).toHaveLength(1)
        const [[first], [{ x, y }]] = [await storedCards('First'), await storedCards('Second')]
        expect([x, y]).not.toEqual([first.x, first.y])
        await page.locator(`[style*="${x}cqw ${y}cqh"]`, { hasText: 'Second' }).waitFor()
      },
    ],
    [
      'streamed-answer',
      'a stop that fails',
      async (page) => {
        await page.route('**/stream', (route) => route.abort())
        await button(page, 'Ask').click()
        await button(page, 'Stop').click()
        await see(page, 'The answer has not stopped yet.')
        await page.unrouteAll()
        await poll(() => page.locator('#problem').innerText()).toBe('')
      },
    ],
    [
      'playground',
      'a message that reaches no subscriber',
      async (page) => {
        await enter(page, 'Channel', 'room:empty')
        await see(page, 'Published to 0 receivers')
      },
    ],
  ]

  test.each(variants(RESULTS))('%s states what applies after %s', async (name, _, step) => {
    const tab = await open(name)
    await step(tab.page, tab)
    expect(await textOf(tab.page)).not.toMatch(INTERNAL)
  })

  /** Each repeats an action, does another so that a repeat would have arrived, and returns the number of effects. */
  const REPEATS: Rows<(page: Page, tab: Tab) => Promise<number>> = [
    [
      'chat',
      'a double click on Remove',
      async (page) => {
        for (const person of ['bob', 'cleo', 'dev']) await setMember(person, 'PUT')
        await button(page, 'Remove Dev').waitFor()
        let removals = 0
        page.on('request', (request) => request.method() === 'DELETE' && removals++)
        await clickTwice(button(page, 'Remove Bob'), () => button(page, 'Invite Bob').waitFor())
        await button(page, 'Invite Bob').click()
        await button(page, 'Remove Bob').waitFor()
        return removals
      },
    ],
    [
      'chat',
      'a retry of a message whose reply was lost',
      async (page, { proxy }) => {
        const stored = async () =>
          (await chat('/rooms/general/messages')).filter(({ text }) => text === 'Only once')
        // This shows that the page has its token for publishing.
        await say(page, 'Beforehand')
        await page.getByRole('log').getByText('Beforehand').waitFor()
        await page.locator('.outgoing li').waitFor({ state: 'detached' })
        proxy.hold('down')
        await say(page, 'Only once')
        await poll(stored).toHaveLength(1)
        await reloadAfter(page, async () => {
          proxy.cutAll()
          proxy.release()
        })
        await button(page, 'Try again').click()
        await page.locator('.outgoing li').waitFor({ state: 'detached' })
        await say(page, 'Afterwards')
        await page.getByRole('log').getByText('Afterwards').waitFor()
        expect(await stored()).toHaveLength(1)
        return page.getByText('Only once').count()
      },
    ],
    [
      'orders',
      'a double click on Pay, and a repeated request',
      async (page) => {
        const id = await addOrder(page)
        await button(page, 'Pay').dblclick()
        await see(page, `Order ${id} was paid`)
        expect((await orders(`orders/${id}/payment`, {})).status).toBe(409)
        await orders('orders/1/payment', {})
        await see(page, 'Order 1 was paid')
        expect(await page.getByRole('alert').count()).toBe(0)
        return page.getByText(`Order ${id} was paid`).count()
      },
    ],
    [
      'orders',
      'a retry of New order whose response was lost',
      async (page) => {
        const before = await newestOrder()
        await page.route('**/acme/orders', (route) => route.fetch().then(() => route.abort()), {
          times: 1,
        })
        await button(page, 'New order').click()
        await see(page, 'The server did not confirm this.')
        await Promise.all([
          page.waitForResponse('**/acme/orders'),
          button(page, 'New order').click(),
        ])
        return (await newestOrder()) - before
      },
    ],
    [
      'board',
      'a double click on Add',
      async (page) => {
        await page.getByLabel('New card').fill('Once')
        await button(page, 'Add').dblclick()
        await poll(() => page.locator('[aria-busy=true]').count()).toBe(0)
        await button(page, 'Once').waitFor()
        return (await storedCards('Once')).length
      },
    ],
    [
      'streamed-answer',
      'a double click on Ask',
      async (page) => {
        await button(page, 'Ask').dblclick()
        await see(page, 'Nothing is lost.')
        return page.locator('.user').count()
      },
    ],
    [
      'playground',
      'a double click on Publish',
      async (page) => {
        await page.getByTestId('publish-payload').fill('once')
        await clickTwice(page.getByTestId('publish'), () => see(page, 'Published to'))
        await enter(page, 'Message', 'last')
        await page.locator('.payload', { hasText: 'last' }).waitFor()
        return page.locator('.payload', { hasText: 'once' }).count()
      },
    ],
    [
      'playground',
      'a double click on Unsubscribe',
      async (page) => {
        for (const name of ['room:1', 'room:2']) await enter(page, 'Name', name)
        await poll(() => page.getByText('History is').count()).toBe(3)
        await clickTwice(button(page, 'Unsubscribe'), async () => {})
        return 3 - (await page.getByTestId('subscription').count())
      },
    ],
  ]

  test.each(REPEATS)('%s acts once for %s', async (name, _, repeat) => {
    const tab = await open(name)
    expect(await repeat(tab.page, tab)).toBe(1)
  })

  const outage = (_: Page, tab: Tab) => tab.cut().then(() => tab.mend)

  /** `begin` causes the failure, and returns a function that ends it. `remains` is what remains true afterwards. */
  interface Failure {
    begin: (page: Page, tab: Tab) => Promise<() => Promise<unknown>>
    act: Step
    sentence: string
    remains?: string
  }

  const FAILURES: Rows<Failure> = [
    [
      'chat',
      'a mute',
      {
        begin: () => mute(onChatServer, 'chat:general'),
        act: (page) => say(page, 'Can you hear me?'),
        sentence: 'You cannot send messages here.',
        remains: NOT_SENT,
      },
    ],
    [
      'chat',
      'an outage',
      {
        begin: outage,
        act: (page) => button(page, 'Remove').click(),
        sentence: 'The server did not confirm this.',
      },
    ],
    [
      'orders',
      'an outage',
      {
        begin: outage,
        act: (page) => button(page, 'New order').click(),
        sentence: 'The server did not confirm this.',
      },
    ],
    [
      'board',
      'an outage',
      { begin: outage, act: (page) => enter(page, 'New card', 'Late'), sentence: 'Connecting…' },
    ],
    [
      'streamed-answer',
      'an outage',
      {
        async begin(page) {
          await page.route('**/stream', (route) => route.abort())
          return () => page.unrouteAll()
        },
        act: (page) => page.reload(),
        sentence: 'The chat cannot be reached.',
      },
    ],
    [
      'playground',
      'a mute',
      {
        begin: () => mute((...command) => bed.command(...command), 'news'),
        act: (page) => enter(page, 'Message', 'hello'),
        sentence: 'You cannot send messages here.',
        remains: NOT_SENT,
      },
    ],
    [
      'playground',
      'an outage',
      {
        begin: outage,
        act: (page) => enter(page, 'Message', 'hello'),
        sentence: 'There is no connection.',
        remains: NOT_SENT,
      },
    ],
  ]

  test.each(variants(FAILURES))(
    '%s explains %s in a sentence, until it ends',
    async (name, cause, row) => {
      const tab = await open(name)
      const end = await row.begin(tab.page, tab)
      await row.act(tab.page, tab)
      await see(tab.page, row.sentence)
      expect(await textOf(tab.page)).not.toMatch(INTERNAL)
      await screenshots(tab.page, `${name}-${cause.split(' ')[1]}`)
      await end()
      await poll(() => textOf(tab.page)).not.toContain(row.sentence)
      expect(await textOf(tab.page)).toContain(row.remains ?? '')
      expect(await textOf(tab.page)).not.toMatch(INTERNAL)
    },
  )

  /** `finish` gets the text to the server after the reload. */
  const UNSENT: Rows<{
    send: (page: Page, text: string) => Promise<void>
    marked: string
    finish?: (page: Page) => Promise<void>
    stored: (text: string) => Promise<unknown[]>
  }> = [
    [
      'chat',
      'message',
      {
        send: say,
        marked: '.outgoing li',
        async finish(page) {
          await see(page, 'Your message may not have been sent.')
          await screenshots(page, 'chat-unsent')
          await button(page, 'Try again').dblclick()
        },
        stored: async (text) =>
          (await chat('/rooms/general/messages')).filter((message) => message.text === text),
      },
    ],
    [
      'board',
      'card',
      {
        send: (page, text) => enter(page, 'New card', text),
        marked: '.card[aria-busy=true]',
        stored: storedCards,
      },
    ],
  ]

  test.each(UNSENT)(
    '%s shows an unsent %s, warns, and keeps it across a reload',
    async (name, _, row) => {
      const { page, proxy, cut } = await open(name)
      const text = 'Sent in a tunnel'
      await cut()
      await row.send(page, text)
      const marked = page.locator(row.marked, { hasText: text })
      await marked.waitFor()
      await poll(() => warnsOnLeaving(page)).toBe(true)

      await reloadAfter(page, () => proxy.accept())
      await row.finish?.(page)
      await poll(() => row.stored(text)).toHaveLength(1)
      await marked.waitFor({ state: 'detached' })
      await see(page, text)
      await poll(() => warnsOnLeaving(page)).toBe(false)
    },
  )

  variant('the board covers no card with a new one, and says when it is full', async () => {
    const { page } = await openCuttable(browser(), (await startSite('board')).port, '/')
    await button(page, 'Choose a name').waitFor()
    for (let at = 0; (await page.getByRole('alert').count()) === 0; at++) {
      expect(at).toBeLessThan(20)
      await enter(page, 'New card', `Card ${at}`)
      await poll(() => page.locator('[aria-busy=true]').count()).toBe(0)
    }
    await see(page, 'was not saved. The board is full.')
    const cards = await page.locator('.card').all()
    const boxes = await Promise.all(cards.map((card) => card.boundingBox()))
    expect(boxes.length).toBeGreaterThan(12)
    for (const a of boxes) {
      const covered = boxes.filter(
        (b) => Math.abs(a.x - b.x) < a.width && Math.abs(a.y - b.y) < a.height,
      )
      expect(covered).toEqual([a])
    }
    await screenshots(page, 'board-full')
  })

  test('only the owner changes the members of orders, and stays one', async () => {
    await orders('members/bob', { isMember: true })
    for (const [user, path, isMember, status] of [
      ['bob', 'acme/members/ann', false, 403],
      ['bob', 'acme/members/bob', false, 403],
      ['bob', 'globex/members/bob', true, 403],
      ['ann', 'acme/members/ann', false, 400],
      ['ann', 'acme/members/bob', 'no', 400],
      ['ann', 'acme/members/eve', true, 404],
    ] as const) {
      const response = await sites.orders.call(
        `/api/orgs/${path}`,
        { cookie: `user=${user}` },
        { isMember },
      )
      expect([user, path, response.status]).toEqual([user, path, status])
    }
    expect((await (await orders('orders')).json()).members).toEqual(['ann', 'bob'])
  })
})
