import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { defineChannels } from '../../../server/backend/index.ts'
import { Link } from '../../../web/client/connection/link.ts'
import {
  channelStore,
  PresenceStore,
  publishStore,
  SubscriptionStore,
} from '../../../web/bindings/store/index.ts'
import { listening } from '../../support/application/backend-library.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { printedLines, shown, startApplication } from '../../support/application/declared.ts'

async function start(options = {}) {
  const db = { members: new Set(['1', '2']), isDown: false, lookup: undefined }
  async function subscribe(_user, { id }) {
    const isMember = db.members.has(id)
    await db.lookup?.()
    if (db.isDown && id === '2') throw new Error('no database')
    return isMember
  }
  const channels = defineChannels({
    'org:{id}': { history: true, subscribe },
    'plain:{id}': { subscribe, publish: subscribe },
    'job:{id}': { presence: true, subscribe: () => true },
  })
  return { db, printed: printedLines(), ...(await startApplication(channels, options)) }
}

/** What `useSubscription` does. */
function follow(client, name) {
  const events = []
  const onMessage = ({ data }) => events.push(data)
  const store = new SubscriptionStore(client, name, {
    onMessage,
    onStale: () => events.push('stale'),
  })
  return Object.assign(shown(store), { events })
}

const expectStatus = (views, status) =>
  expect
    .poll(() => [...new Set(views.map((view) => view().status))], { timeout: 60_000 })
    .toEqual([status])

test('channels that are wanted together share one request, also if one is denied', async () => {
  const { page } = await start()
  const { client, requests } = page()
  const denials = []
  client.on('denied', ({ name }) => denials.push(name))
  const [first, denied] = [follow(client, 'org:1'), follow(client, 'org:9')]
  await expectStatus([first], 'live')
  await expectStatus([denied], 'denied')
  await expectStatus([follow(client, 'org:2'), follow(client, 'plain:1')], 'live')
  expect(requests).toEqual([
    ['org:1', 'org:9'],
    ['org:1', 'org:9', 'org:2', 'plain:1'],
  ])
  expect(new Set(denials)).toEqual(new Set(['org:9']))
})

describe('recheck', () => {
  test('ends what is denied, resumes what is allowed without an error, and starts what is new', async () => {
    const { db, page, respcast } = await start()
    const { client } = page()
    const [kept, plain, lost, gained] = ['org:1', 'plain:1', 'org:2', 'org:3'].map((name) =>
      follow(client, name),
    )
    await expectStatus([kept, plain, lost], 'live')
    await expectStatus([gained], 'denied')
    await respcast.publish('org:1', 'before')
    await expect.poll(() => kept.events).toContain('before')
    db.members = new Set(['1', '3'])
    expect(await respcast.recheck('ann')).toMatchObject({ sessions: 1 })
    for (const name of ['org:1', 'org:2']) await respcast.publish(name, 'after')
    await expectStatus([lost], 'denied')
    await expectStatus([kept, plain, gained], 'live')
    await expect.poll(() => kept.events).toEqual(['stale', 'before', 'after'])
    expect([plain.events, lost.events, gained.events]).toEqual([
      ['stale', 'stale'],
      ['stale'],
      ['stale'],
    ])
    expect([...kept.errors, ...plain.errors, gained().error]).toEqual([undefined])
  })

  test('that overtakes many tokens in a row shows no error', async () => {
    const { db, page, respcast } = await start()
    let rechecks = 4
    db.lookup = () => rechecks-- > 0 && respcast.recheck('ann')
    const view = follow(page().client, 'org:1')
    await expectStatus([view], 'live')
    expect([rechecks, ...view.errors]).toEqual([-1])
  })
})

describe('a temporary failure is no denial:', () => {
  test.each([
    ['authorize', (token) => ({ authorize: token })],
    ['appDefaults', (token) => ({ authorize: undefined, token, appDefaults: true })],
  ])('a 502 of the route, with %s', async (_name, optionsOf) => {
    const { page, respcast } = await start()
    let failures = 0
    const token = ({ channels }) => {
      if (failures-- > 0) throw new Error('502')
      return respcast.token('ann', { subscribe: channels, presence: channels })
    }
    const { client } = page('ann', optionsOf(token))
    await client.connect()
    failures = 2
    const views = [
      shown(channelStore(client, 'org:1', {})),
      shown(new PresenceStore(client, 'job:1', {})),
    ]
    await expect.poll(() => views[0]().paused?.code).toBe('TRYAGAIN')
    await expectStatus(views, 'live')
    expect(views.flatMap(({ errors }) => [...errors])).toEqual([])
  })

  test.each([false, true])('a callback that throws (its channel was live: %s)', async (wasLive) => {
    const { db, page, warnings } = await start()
    const { client } = page()
    db.isDown = !wasLive
    const failing = follow(client, 'org:2')
    if (wasLive) await expectStatus([failing], 'live')
    db.isDown = true
    await expectStatus([follow(client, 'org:1')], 'live')
    await expect.poll(failing).toMatchObject({ status: 'pending', paused: { code: 'TRYAGAIN' } })
    db.isDown = false
    await expectStatus([failing], 'live')
    expect([...failing.errors, ...warnings]).toEqual([expect.stringContaining('no database')])
  })
})

test('a shown error also tells the developer its cause, once', async () => {
  const { page, printed } = await start()
  const { client } = page()
  const views = [
    ...['plain:1', 'plain:2'].map((name) => channelStore(client, name, { from: 'start' })),
    new PresenceStore(client, 'org:1', {}),
    channelStore(client, 'typo:1', {}),
  ].map(shown)
  await expectStatus(views, 'denied')
  for (const _ of [1, 2]) await publishStore(client, 'org:1').snapshot().publish(1)
  await client.refreshToken()
  await client.why('org:1')
  await expect
    .poll(() => printed.map(String).toSorted())
    .toEqual([
      expect.stringMatching(/"plain:1".*add a history directive/),
      expect.stringMatching(/"typo:1".*the token does not grant it/),
      expect.stringMatching(/presence of "org:1".*presence: true/),
      expect.stringMatching(/publishing to "org:1".*publish callback/),
    ])
})

test.each([
  ['authorize', 'Back at noon', false],
  ['token', 'Back at noon', true],
  ['token', undefined, true],
])(
  'a page with %s that loads in a closed room shows %j, and returns',
  async (_name, message, isFixed) => {
    const { page, respcast, printed } = await start()
    await respcast.closeChannel('org:1', { message })
    const token = await respcast.token('ann', { subscribe: ['org:*'] })
    const { client } = page('ann', isFixed ? { authorize: undefined, token } : {})
    const reasons = new Set()
    const plain = client.subscribe('org:1', () => undefined, {
      on: { denied: ({ reason }) => reasons.add(reason) },
    })
    const view = follow(client, 'org:1')
    await expect.poll(() => view().error).toBe(message ?? 'You do not have access.')
    await respcast.openChannel('org:1')
    await expectStatus([view, () => plain], 'live')
    await plain.ready
    expect([...reasons, ...printed]).toEqual([message ?? 'channel revoked'])
  },
)

test('only members get the message of a closed room', async () => {
  const { page, respcast } = await start()
  await respcast.closeChannel('org:9', { message: 'Internal' })
  await expect(page().client.subscribe('org:9').ready).rejects.toThrow(/access a channel$/)
})

describe('rows with a channel and presence', () => {
  const rows = (client, count) =>
    Array.from({ length: count }, () =>
      shown(new PresenceStore(client, `job:${crypto.randomUUID()}`, { join: true })),
    )

  test('200 work, and so do 200 others on the next page', async () => {
    const { page, printed } = await start()
    const { client } = page()
    const first = rows(client, 200)
    await expectStatus(first, 'live')
    await expect.poll(() => first.every((view) => view().subjects.join() === 'ann')).toBe(true)
    for (const view of first) view.end()
    const second = rows(client, 200)
    await expectStatus(second, 'live')
    expect([...second.flatMap(({ errors }) => [...errors]), ...printed]).toEqual([])
  })

  test('channels without history share their commands', async () => {
    const { client } = (await start()).page()
    const send = vi.spyOn(Link.prototype, 'send')
    onTestFinished(() => send.mockRestore())
    await expectStatus(rows(client, 100), 'live')
    expect(send.mock.calls.filter(([[name]]) => name.endsWith('SUBSCRIBE'))).toHaveLength(2)
  })

  test('only those beyond the limit fail, with the cause, until there is room', async () => {
    const { page, printed } = await start()
    const all = rows(page().client, 260)
    const extra = all.slice(256)
    await expectStatus(extra, 'denied')
    await expectStatus(all.slice(0, 256), 'live')
    expect(printed).toEqual([expect.stringContaining('more than the 256 channels')])
    for (const view of all.slice(0, 4)) view.end()
    await expectStatus(extra, 'live')
  })
})

test.each([false, true])(
  'a page publishes where it does not subscribe (retry: %s)',
  async (retry) => {
    const { page } = await start()
    const view = follow(page('bob').client, 'plain:1')
    await expectStatus([view], 'live')
    const { client, requests, failures } = page()
    await client.connect()
    if (retry) failures.push(502)
    await Promise.all([1, 2, 3].map((data) => client.publish('plain:1', data, { retry })))
    await expect.poll(() => view.events).toEqual(['stale', 1, 2, 3])
    await expect(client.publish('plain:9', 1, { retry })).rejects.toMatchObject({
      prefix: 'NOPERM',
    })
    expect(requests).toHaveLength(retry ? 4 : 3)
  },
)

test('the route gets tokenHeaders, and a failure of it is printed once', async () => {
  const { respcast, origin, printed } = await start()
  const route = respcast.tokenRoute({ user: () => 'ann' })
  let csrf
  let rejected = 0
  const authorize = await listening((request, response) => {
    if (request.headers['x-csrf-token'] === 'right') return void route(request, response)
    if (++rejected === 2) csrf = 'right'
    response.writeHead(419).end()
  })
  const tokenHeaders = async () => ({ 'X-CSRF-Token': csrf })
  const client = connectBrowser(`${origin}/respcast`, { authorize, tokenHeaders })
  onTestFinished(() => client.close())
  await client.subscribe('org:1').ready
  expect(printed).toEqual([expect.stringMatching(/419.*tokenHeaders/)])
})
