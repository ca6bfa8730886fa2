import type { Browser, BrowserContext, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { variants } from '../support/variants.ts'
import { Bed } from './bed.ts'
import { allowSlowTabsWorker, launchSuspendingChromium } from './chromium.ts'
import { inPage, openClient, SHARING } from './client-page.ts'

const GRANTS = { channels: ['room'], presence: ['room'] }

/** A suspended client also reconnects by a timer of 20 s. The page drops long timers, so that only an event can wake it. */
const subscribe = (options: object): string => `{
  const after = setTimeout
  globalThis.setTimeout = (callback, ms) => (ms >= 10_000 ? 0 : after(callback, ms))
  globalThis.notes = { heard: [], gaps: 0, causes: [], restored: [] }
  addEventListener('pageshow', ({ persisted }) => notes.restored.push(persisted))
  client.on('state', ({ cause }) => cause && notes.causes.push(cause.name))
  client.on('gap', () => notes.gaps++)
  client.subscribe('room', ({ data }) => notes.heard.push(data), ${JSON.stringify(options)}).caughtUp
}`

let browser: Browser
let context: BrowserContext
let bed: Bed
let observer: Page

beforeAll(async () => {
  ;({ browser, context } = await launchSuspendingChromium())
  await allowSlowTabsWorker(context)
})

afterAll(() => browser?.close())

beforeEach(async () => {
  bed = await Bed.start({ history: 'room', presence: 'room', 'presence-grace': '1' })
  observer = await open('observer', {})
  await observer.evaluate(`(globalThis.room = client.presence('room')).ready`)
})

afterEach(async () => {
  for (const page of context.pages()) await page.close()
  await bed.stop()
})

async function open(sub: string, options: object): Promise<Page> {
  const token = await bed.server.mint(sub, GRANTS)
  return openClient(context, bed.server.httpPort, { token, ...options })
}

function expectMembers(...users: string[]): Promise<void> {
  return inPage(observer, '[...room.members.keys()]').toEqual(users)
}

async function join(options: object, start: object = { from: 'now' }): Promise<Page> {
  const page = await open('ann', options)
  await page.evaluate(subscribe(start))
  return page
}

async function publishBefore(page: Page): Promise<void> {
  await bed.publish('room', 'before')
  await inPage(page, 'notes.heard').toEqual(['before'])
  await expectMembers('jwt:ann')
}

/** Runs `whileAway` while a page is in the back/forward cache. */
async function cache(page: Page, whileAway: () => Promise<void>): Promise<void> {
  await page.goto(`${bed.server.url}/client/tabs.js`)
  await whileAway()
  // A restored page has no `load` event.
  await page.goBack({ waitUntil: 'commit' })
  await inPage(page, 'notes.restored').toEqual([true])
}

/** Runs `whileAway` while a page is frozen. */
async function freeze(page: Page, whileAway: () => Promise<void>): Promise<void> {
  const session = await context.newCDPSession(page)
  await session.send('Page.setWebLifecycleState', { state: 'frozen' })
  await whileAway()
  await session.send('Page.setWebLifecycleState', { state: 'active' })
}

const RESUMED = { heard: ['before', 'missed'], gaps: 0, causes: ['suspended'] }

describe.each([
  ['in the back/forward cache', cache],
  ['that is frozen', freeze],
])('a page %s', (_where, suspend) => {
  test.each(variants(SHARING, (_, at) => at === 1))(
    'leaves its room, and resumes without a gap, with %s',
    async (_name, options) => {
      const page = await join(options)
      await publishBefore(page)
      await suspend(page, async () => {
        await expectMembers()
        await bed.publish('room', 'missed')
      })
      await inPage(page, 'notes').toMatchObject(RESUMED)
      await expectMembers('jwt:ann')
      expect(await page.evaluate('errors')).toEqual([])
    },
  )

  test('reports a gap on a plain subscription, and receives again', async () => {
    const page = await join({}, {})
    await publishBefore(page)
    await suspend(page, async () => {
      await expectMembers()
      expect(await bed.publish('room', 'missed')).toBe(0)
    })
    await inPage(page, 'notes.gaps').toBe(1)
    expect(await bed.publish('room', 'after')).toBe(1)
    await inPage(page, 'notes.heard').toEqual(['before', 'after'])
  })

  test('does not interrupt another tab, although it started their shared connection', async () => {
    const [page, other] = [await join({ share: 'tabs' }), await join({ share: 'tabs' })]
    await publishBefore(page)
    await suspend(page, async () => {
      expect(await bed.publish('room', 'missed')).toBe(1)
      await inPage(other, 'notes.heard').toEqual(RESUMED.heard)
    })
    await inPage(page, 'notes').toMatchObject(RESUMED)
    expect(await other.evaluate('notes')).toMatchObject({ ...RESUMED, causes: [] })
  })
})
