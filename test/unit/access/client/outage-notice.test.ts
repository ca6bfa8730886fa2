import { expect, test } from 'vitest'
import { OutageNotices } from '../../../../server/access/client/outage-notice.ts'
import { coreWithControl } from '../../../support/upstream/fake-control.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

async function start() {
  const { server, control } = coreWithControl()
  const state = { interruptions: [], problems: [], figures: {} }
  const history = { head: { epoch: 7, number: 9 } }
  const { clients, registry, scheduler, clock } = server
  const node = {}
  const notices = new OutageNotices({
    ...{ clients, control, history, node, registry, scheduler },
    broker: state,
    brokerStatus: state,
    presence: { store: { problems: [] } },
    sharedClock: clock,
  })
  notices.start()
  async function subscriber(
    options = { transport: 'websocket', token: tokenFor({ channels: ['a'] }) },
  ) {
    const one = server.connect(options)
    await one.settled()
    one.read()
    return Object.assign(one, { first: wordsOf(one.send('SUBSCRIBE', 'a')) })
  }
  const page = await subscriber()
  clock.advance(250)
  /** The notices that the page gets in that time. */
  const pass = (ms) => {
    clock.advance(ms)
    return wordsOf(page.read())
  }
  return { notices, clock, node, state, control, history, subscriber, page, pass }
}

const wordsOf = (wire) => wire.match(/^\w.*/gm)?.join(' ') ?? ''

test('a pause reaches the pages that it affects, also later ones, and no Redis client', async () => {
  const { state, control, history, subscriber, page, pass } = await start()
  const [other, tcp] = [await subscriber(), await subscriber({ transport: 'tcp', protocol: 3 })]
  state.interruptions = [{ name: 'a', holders: [page.client, tcp.client] }]
  expect([pass(500), other.read()]).toEqual(['paused plain:a', ''])
  history.isInterrupted = true
  expect(pass(500)).toBe('paused history plain:a')
  expect((await subscriber()).first).toBe('subscribe a paused history')
  state.interruptions = []
  control.fence(true)
  expect(pass(500)).toMatch(/paused history plain$/)
  expect(tcp.read()).toBe('')
})

test.each([
  [250, ''],
  [500, 'paused history, paused'],
  [1000, 'paused history, outage 7-9 paused'],
])('a problem of %i ms is reported as "%s"', async (ms, expected) => {
  const { history, pass } = await start()
  Object.assign(history, { isInterrupted: true, isBlocked: true })
  const during = pass(ms)
  Object.assign(history, { isInterrupted: false, isBlocked: false })
  expect([during, pass(250)].filter(Boolean).join(', ')).toBe(expected)
})

test('a pause waits for the end of its outage, but not forever', async () => {
  const { state, history, pass } = await start()
  state.problems = ['a shard is down']
  history.isInterrupted = true
  pass(500)
  history.isInterrupted = false
  expect([pass(5000), pass(250)]).toEqual(['', 'paused'])
})

const LOSSES = {
  'a lost instance': ({ control, clock }) => (control.lostPublisherMs = clock.wallMs()),
  'a failed publish': ({ notices }) => notices.publishFailed({ retry: true }),
  'a publish whose outcome is unknown': ({ notices }) =>
    notices.publishFailed({ causeCode: 'UNKNOWN' }),
}

test.each(Object.keys(LOSSES))(
  '%s is an outage, and so is a second one within 5 s',
  async (name) => {
    const scene = await start()
    const { pass } = scene
    LOSSES[name](scene)
    expect(pass(1000)).toBe('outage 7-9')
    LOSSES[name](scene)
    expect([pass(4000), pass(600_000)]).toEqual(['outage 7-9', ''])
    expect((await scene.subscriber()).first).toBe('subscribe a outage 7-9')
  },
)

test.each(Object.keys(LOSSES))(
  'a loop of %s is an outage a minute, until a quiet minute',
  async (name) => {
    const scene = await start()
    const lose = (ms) => (LOSSES[name](scene), scene.pass(ms))
    const outagesIn = (seconds) =>
      Array.from({ length: seconds * 4 }, () => lose(250)).filter(Boolean)
    expect(outagesIn(120).length).toBeLessThan(8)
    expect(outagesIn(300)).toHaveLength(5)
    expect(scene.pass(70_000)).toBe('outage 7-9')
    expect([lose(4000), lose(4000)]).toEqual(['outage 7-9', 'outage 7-9'])
  },
)

test('a publish that is rejected for good is no outage', async () => {
  const { notices, pass } = await start()
  notices.publishFailed({ retry: false, causeCode: 'NOPERM' })
  expect(pass(120_000)).toBe('')
})

test("a peer's outage reaches the pages, and covers a loss before it", async () => {
  const { control, clock, node, pass } = await start()
  const outageMs = clock.wallMs()
  Object.assign(control, { nodes: [{ outageMs }], lostPublisherMs: outageMs - 500 })
  expect([pass(250), pass(120_000), node.outageMs]).toEqual(['outage 7-9', '', outageMs])
})

test('it holds a loss until it has reported it, and its peers have had time to hear of that', async () => {
  const { notices, pass } = await start()
  expect(notices.holdsLoss).toBe(false)
  notices.publishFailed({ retry: true })
  pass(250)
  expect(notices.holdsLoss).toBe(true)
  pass(10_000)
  expect(notices.holdsLoss).toBe(false)
  notices.publishFailed({ retry: true })
  pass(500)
  notices.publishFailed({ retry: true })
  expect([pass(1000), notices.holdsLoss]).toEqual(['', true])
  expect([pass(60_000), notices.holdsLoss]).toEqual(['outage 7-9', false])
})
