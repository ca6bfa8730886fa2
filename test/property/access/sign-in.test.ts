// Signing in and out without a page load, shared tabs, and the names in a full token.

import { describe, expect, test, vi } from 'vitest'
import { SignedOutError } from '../../../web/client/index.ts'
import { tokenFor } from '../../support/token/tokens.ts'
import { finished, pass, World } from './world.ts'

const names = (count, template = 'order') =>
  Array.from({ length: count }, (_, at) => `${template}:${at + 1}`)

/** A page that has loaded signed out, and has subscribed. Its user has signed in since. */
async function afterSignIn() {
  const world = new World()
  const page = world.page(null)
  const seen = []
  const listen = () => page.client.subscribe('doc:1', ({ data }) => seen.push(data))
  const [view, room] = [listen(), page.client.presence('room:1')]
  await pass(1)
  expect([page.client.state.status, view.status, room.status]).toEqual(Array(3).fill('denied'))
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
  ])('%s continues what the login denied, with one request', async (_name, act) => {
    const { page, client, room, delivered } = await afterSignIn()
    void act(client)
    expect([await delivered(), room.status]).toEqual([['hello'], 'live'])
    expect(page.requests).toHaveLength(2)
  })

  test('a subscription that the denied login has ended can retry a later denial', async () => {
    const world = new World()
    const page = world.page(null)
    const view = page.open('doc:1')
    await expect(finished(view.ready)).rejects.toMatchObject({ code: 'ERR_DENIED' })
    page.user = 'ann'
    page.client.retry()
    await finished(view.retry())
    world.forbidden.add('ann doc:1')
    await finished(world.hosts[0].recheck('ann'))
    await pass(5)
    await expect(finished(view.retry())).rejects.toMatchObject({ code: 'ERR_DENIED' })
  })

  test('a reload during a denial runs once the channel is granted again', async () => {
    const world = new World()
    const onChange = vi.fn<() => void>()
    const view = world.page('ann').client.subscribe('doc:1', { onChange, on: { denied() {} } })
    await pass(1)
    world.forbidden.add('ann doc:1')
    await finished(world.hosts[0].recheck('ann'))
    await pass(5)
    view.reload()
    await pass(5)
    expect([view.status, onChange.mock.calls.length]).toEqual(['denied', 1])
    world.forbidden.clear()
    await finished(view.retry())
    await pass(5)
    expect([view.status, onChange.mock.calls.length]).toEqual(['live', 2])
  })

  test('a retry that is denied too changes nothing about the next', async () => {
    const { page, client, view, delivered } = await afterSignIn()
    page.user = null
    client.retry()
    await pass(1)
    expect(view.status).toBe('denied')
    page.user = 'ann'
    client.retry()
    expect(await delivered()).toEqual(['hello'])
  })

  const other = ({ client, seen }) => client.subscribe('doc:1', (each) => seen.push(each.data))
  test.each([
    ['before it', async (page) => void (other(page), page.client.retry())],
    ['at once', async (page) => void (page.client.retry(), other(page))],
    ['when it is online', (page) => finished(page.client.connect().then(() => other(page)))],
    ['with the same code', (page) => finished(page.client.connect().then(page.listen))],
  ])('a second subscription %s leaves the first, and both get each message', async (_when, act) => {
    const page = await afterSignIn()
    await act(page)
    expect(await page.delivered()).toEqual(['hello', 'hello'])
  })

  test.each([
    ['ready', (view) => view.ready],
    ['caughtUp', (view) => view.caughtUp],
    ['a loop', (view) => view[Symbol.asyncIterator]().next()],
  ])(
    '%s has rejected, and its subscription continues only after its retry()',
    async (_name, wait) => {
      const page = await afterSignIn()
      const awaited = other(page)
      await expect(wait(awaited)).rejects.toThrow('Not signed in')
      await finished(page.client.connect())
      expect(awaited.status).toBe('ended')
      void awaited.retry()
      expect(await page.delivered()).toEqual(['hello', 'hello'])
    },
  )

  test('a listener that retried each denial has heard one', async () => {
    const { client, delivered } = await afterSignIn()
    const codes = []
    const view = client.subscribe('doc:1', {
      on: { denied: ({ code }) => (codes.push(code), void view.retry()) },
    })
    await pass(1)
    client.retry()
    expect([await delivered(), codes]).toEqual([['hello'], ['NOAUTH']])
  })

  test('a subscription that was ended meanwhile stays ended', async () => {
    const { client, view, delivered } = await afterSignIn()
    void view.unsubscribe()
    client.retry()
    expect([await delivered(), view.status]).toEqual([[], 'ended'])
  })
})

test.each([
  ['removed', (world) => (world.forbidden.add('ann room:1'), world.hosts[0].recheck('ann'))],
  ['banned', (world) => world.hosts[0].ban('ann')],
])('the room of a member who is %s is denied and empty', async (_name, remove) => {
  const world = new World()
  const [ann, bob] = [world.page('ann'), world.page('bob')]
  const [view] = [ann.open('room:1'), bob.open('room:1')]
  const changes = []
  const room = ann.client.presence('room:1', { on: { change: (change) => changes.push(change) } })
  await pass(1)
  expect(room.count).toBe(2)
  await finished(remove(world))
  await pass(10)
  expect([view.status, room.status, room.members.size, room.count]).toEqual([
    'denied',
    'denied',
    0,
    0,
  ])
  expect(changes.at(-1).left).toHaveLength(2)
})

test.each([
  ['its token expires', () => pass(3600)],
  ['it is signed out', (world) => finished(world.hosts[0].signOut('ann')).then(() => pass(5))],
])("a token function that answers for Bob in Ann's tab is denied when %s", async (_when, act) => {
  const world = new World()
  let user = 'ann'
  const token = () => world.hosts[0].issuer.token(user, { channels: ['doc:1'] })
  const page = world.page('ann', { token })
  page.client.on('error', () => undefined)
  const view = page.open('doc:1')
  await pass(1)
  user = 'bob'
  await act(world)
  expect(page.client.state).toMatchObject({ status: 'denied', cause: { name: 'other-user' } })
  expect([page.client.identity.user, view.status]).toEqual(['jwt:ann', 'denied'])
  page.client.retry()
  await pass(1)
  expect([page.client.identity.user, view.status]).toEqual(['jwt:bob', 'live'])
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
