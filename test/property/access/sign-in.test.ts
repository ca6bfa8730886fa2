// Signing in and out without a page load, shared tabs, and the names in a full token.

import { describe, expect, test } from 'vitest'
import { SignedOutError } from '../../../web/client/index.ts'
import { tokenFor } from '../../support/token/tokens.ts'
import { finished, pass, World } from './world.ts'

const names = (count, family = 'order') =>
  Array.from({ length: count }, (_, at) => `${family}:${at + 1}`)

/** A page that has loaded signed out, and has subscribed. Its user has signed in since. */
async function afterSignIn() {
  const world = new World()
  const page = world.page(null)
  const seen = []
  const listen = () => page.client.subscribe('doc:1', ({ data }) => seen.push(data))
  const [view, room] = [listen(), page.client.presence('room:1')]
  await pass(1)
  expect([page.client.state.status, view.status]).toEqual(['denied', 'ended'])
  page.user = 'ann'
  const delivered = async () => {
    await pass(1)
    world.publish('doc:1', 'hello')
    await pass(1)
    return seen
  }
  return { page, client: page.client, view, room, seen, listen, delivered }
}

describe('after a sign-in', () => {
  test.each([
    ['retry()', (client) => client.retry()],
    ['connect()', (client) => client.connect()],
    ['disconnect() and connect()', (client) => (client.disconnect(), client.connect())],
  ])('%s restarts what the denied login ended, with one request', async (_name, act) => {
    const { page, client, room, delivered } = await afterSignIn()
    void act(client)
    expect([await delivered(), room.status]).toEqual([['hello'], 'live'])
    expect(page.requests).toHaveLength(2)
  })

  test('a retry that is denied too changes nothing about the next', async () => {
    const { page, client, view, delivered } = await afterSignIn()
    page.user = null
    client.retry()
    await pass(1)
    expect(view.status).toBe('ended')
    page.user = 'ann'
    client.retry()
    expect(await delivered()).toEqual(['hello'])
  })

  const other = ({ client, seen }) => client.subscribe('doc:1', (each) => seen.push(each.data))
  test.each([
    ['at once', async (page) => other(page)],
    ['when it is online', (page) => finished(page.client.connect().then(() => other(page)))],
    ['much later, with the same code', (page) => pass(60).then(page.listen)],
    ['with retry()', async ({ view }) => void view.retry()],
  ])('a page that subscribes again %s gets each message once', async (_when, again) => {
    const page = await afterSignIn()
    page.client.retry()
    await again(page)
    expect(await page.delivered()).toEqual(['hello'])
  })

  test.each([2, 32])(
    'a page that subscribes whenever it has ended gets one copy, after %i s',
    async (seconds) => {
      for (const style of ['polling', 'listening']) {
        const world = new World()
        const page = world.page(null)
        const seen = []
        let view
        const listen = () => {
          view = page.client.subscribe('doc:1', ({ data }) => seen.push(data), {
            on: {
              status: (now) => style === 'listening' && now === 'ended' && setTimeout(listen, 5000),
            },
          })
        }
        const poll = () => (view.status === 'ended' && listen(), setTimeout(poll, 5000))
        listen()
        if (style === 'polling') poll()
        await pass(seconds)
        page.user = 'ann'
        page.client.retry()
        await pass(30)
        world.publish('doc:1', 'hello')
        await pass(1)
        expect(seen).toEqual(['hello'])
        await world.end()
      }
    },
  )

  test('the retry() of another subscription to its channel ends nothing', async () => {
    const page = await afterSignIn()
    const awaited = other(page)
    await expect(awaited.ready).rejects.toThrow('Not signed in')
    page.client.retry()
    void awaited.retry()
    expect(await page.delivered()).toEqual(['hello', 'hello'])
  })

  test.each([
    ['has seen that it did not end', ({ view }) => view.status, other],
    ['has seen that, and uses the same code', ({ view }) => view.status, (page) => page.listen()],
    ['listens to its status', ({ view }) => view.addEventListener('status', () => {}), other],
    ['retries it', () => {}, (page) => void (other(page), page.view.retry())],
  ])('another subscriber ends nothing if the page %s', async (_name, before, subscribe) => {
    const page = await afterSignIn()
    await finished(page.client.connect())
    before(page)
    await pass(0)
    subscribe(page)
    expect(await page.delivered()).toEqual(['hello', 'hello'])
  })

  test('another subscriber ends nothing in the tick in which the page has checked it', async () => {
    const page = await afterSignIn()
    await finished(page.client.connect().then(() => page.view.status !== 'ended' && other(page)))
    expect(await page.delivered()).toEqual(['hello', 'hello'])
  })

  test('a page that subscribes again unless it is live gets each message once', async () => {
    const page = await afterSignIn()
    await finished(page.client.connect().then(() => page.view.status !== 'live' && page.listen()))
    expect(await page.delivered()).toEqual(['hello'])
  })

  test('a page that only shows the status, and subscribes again, gets each message once', async () => {
    const world = new World()
    const page = world.page(null)
    const seen = []
    const listen = () => {
      const view = page.client.subscribe('doc:1', ({ data }) => seen.push(data))
      view.addEventListener('status', () => view.status)
    }
    listen()
    await pass(1)
    page.user = 'ann'
    await finished(page.client.connect())
    await pass(1)
    listen()
    await pass(1)
    world.publish('doc:1', 'hello')
    await pass(1)
    expect(seen).toEqual(['hello'])
  })

  test('a later room with no listeners ends nothing', async () => {
    const { client, room } = await afterSignIn()
    client.retry()
    await pass(5)
    client.presence('room:1', { countOnly: true })
    await pass(1)
    expect(room.status).toBe('live')
  })

  test('a later subscriber with other code ends nothing', async () => {
    const page = await afterSignIn()
    page.client.retry()
    await pass(5)
    other(page)
    expect(await page.delivered()).toEqual(['hello', 'hello'])
  })

  test('a subscription that was ended meanwhile stays ended', async () => {
    const { client, view, delivered } = await afterSignIn()
    void view.unsubscribe()
    client.retry()
    expect([await delivered(), view.status]).toEqual([[], 'ended'])
  })
})

describe.each([
  ['opens a channel', (page) => void page.open('doc:2')],
  ['publishes', ({ client }) => void client.publish('form:1', 1).catch(() => undefined)],
  ['calls refreshToken()', ({ client }) => void client.refreshToken().catch(() => undefined)],
  ['refreshes its token', () => pass(850)],
])('a page whose session has ended, and that %s', (_name, act) => {
  test.each([401, 403])('stops at status %i, and returns after a sign-in', async (status) => {
    const world = new World()
    const page = world.page('ann')
    const view = page.open('doc:1')
    await pass(1)
    world.intercept = () => ({ status })
    await act(page)
    await pass(1)
    world.publish('doc:1', 'secret')
    await pass(1)
    expect(page.client.state).toMatchObject({ status: 'denied', cause: { name: 'signed-out' } })
    expect([view.messages, world.core.clients.size]).toEqual([[], 0])
    await expect(page.client.publish('doc:1', 1)).rejects.toMatchObject({ code: 'ERR_NOT_ONLINE' })
    world.intercept = () => undefined
    page.client.retry()
    await pass(1)
    for (const { status: now } of page.views.values()) expect(now).toBe('live')
  })

  test.each([false, true])(
    'stays online with a token function (appDefaults: %s)',
    async (appDefaults) => {
      const world = new World()
      const tokens = [tokenFor({ channels: ['doc:1'] })]
      const token = () => tokens.pop() ?? Promise.reject(new SignedOutError('no session'))
      const page = world.page('ann', { token, appDefaults })
      page.client.on('error', () => undefined)
      const view = page.open('doc:1')
      await pass(1)
      await act(page)
      await pass(1)
      expect(view.statuses).toEqual(['live'])
    },
  )
})

test.each([
  ['close', 'closed'],
  ['disconnect', 'idle'],
])('%s() holds against a listener that reconnects', async (method, status) => {
  const world = new World()
  const page = world.page('ann')
  const { client } = page
  const view = page.open('doc:1')
  await pass(1)
  view.addEventListener('status', () => (client.disconnect(), client.retry()), { once: true })
  client[method]()
  await pass(30)
  expect([client.state.status, world.core.clients.size]).toEqual([status, 0])
})

test('at the limit of a token, a subscription comes before the names that were published to', async () => {
  const world = new World()
  const page = world.page('ann')
  for (const name of names(250)) page.open(name)
  await pass(1)
  for (const name of names(6, 'form')) await finished(page.client.publish(name, 1))
  const view = page.open('doc:1')
  await pass(5)
  expect(view.statuses).toEqual(['live'])
})

test.each([1, 2, 3, 4, 5])(
  'five tabs are live after each dropped socket (seed %i)',
  async (seed) => {
    const world = new World({ seed })
    const views = []
    for (const name of names(5, 'doc')) {
      views.push(world.page('ann', { share: 'tabs' }).open(name))
      await pass(1)
    }
    for (let drop = 0; drop < 5; drop++) {
      world.cut()
      await pass(11)
      expect([world.core.clients.size, ...views.map(({ status }) => status)]).toEqual([
        1,
        ...views.map(() => 'live'),
      ])
    }
    expect(views.flatMap(({ statuses }) => statuses)).not.toContain('denied')
  },
)

test.each([12, 25])(
  "a sign-in %i ms into a banned user's background attempt uses none of that token",
  async (ms) => {
    const world = new World()
    await finished(world.hosts[0].ban('ann'))
    const page = world.page('ann')
    const view = page.open('doc:1')
    while (page.client.state.status !== 'denied') await pass(1)
    for (const { length } = page.requests; page.requests.length === length;) await pass(0.005)
    await pass(ms / 1000)
    page.user = 'bob'
    page.client.retry()
    await pass(5)
    expect([page.client.identity.user, view.status]).toEqual(['jwt:bob', 'live'])
  },
)

test("a sign-in during a banned user's refreshToken() continues as the new user", async () => {
  const world = new World()
  await finished(world.hosts[0].ban('ann'))
  const page = world.page('ann')
  const view = page.open('doc:1')
  while (page.client.state.status !== 'denied') await pass(1)
  const refreshed = page.client.refreshToken()
  await pass(0.015)
  page.user = 'bob'
  page.client.retry()
  await pass(5)
  await refreshed
  expect([page.client.identity.user, view.status]).toEqual(['jwt:bob', 'live'])
})
