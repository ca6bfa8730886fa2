/** The client's outbox and the server, one step of a simulated clock apart. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { StatusError } from '../../server/hook/call-error.ts'
import { connect } from '../../web/client/index.ts'
import { ENVIRONMENT } from '../support/client/browser-client.ts'
import { numbers } from '../support/client/client-bed.ts'
import { Dice } from '../support/model/dice.ts'
import { nextTurn } from '../support/wire/opened.ts'
import { TestCore } from '../support/core/test-core.ts'
import { tokenFor } from '../support/token/tokens.ts'
import { openerOf } from '../unit/web/client/support/fake-tabs.ts'

const ROUND_TRIP_MS = 60
const PUBLIC = { 'ws-publish-rate': '50', 'ws-command-rate': '100', 'ws-input-rate': '1mb' }
const SEEDS = numbers(10 * Number(process.env.RESPCAST_PROPERTY_SCALE ?? 1)).map(Number)

/** Only `room` has the hook. A payload is its label in angle brackets, and any padding. */
class Network {
  hook = (_label) => undefined
  /** By label: `sent`, or the error's code. */
  results = new Map()
  sockets = []
  #pending = 0
  #token = tokenFor({ channels: ['room', 'news'] })

  constructor(directives = {}, seed = 0) {
    this.core = new TestCore({ ...PUBLIC, ...directives })
    this.dice = new Dice(seed)
    this.core.hooks.add('room', 'onPublish', ({ payload }) => this.hook(labelsOf(payload)[0]))
    this.observer = this.core.connect()
    this.observer.send('PSUBSCRIBE', '*')
    this.shared = openerOf(this.core.clock, this.#open)
  }

  #open = (_url, _protocols, listener) => {
    const peer = this.core.connect({ transport: 'websocket', token: this.#token })
    const socket = { peer, listener, input: [] }
    this.sockets.push(socket)
    queueMicrotask(() => listener.opened())
    return { send: (bytes) => socket.input.push(Buffer.from(bytes)), close: () => {} }
  }

  async page(options = {}) {
    const client = connect(
      'ws://test/ws',
      { token: this.#token, retry: true, ...options },
      {
        ...ENVIRONMENT,
        clock: this.core.clock,
        random: this.dice.unit,
        openSocket: this.#open,
        shareTabs: async () => this.shared,
      },
    )
    onTestFinished(() => client.close())
    await this.roundTrips(() => client.state.status === 'online')
    return client
  }

  publish(client, channel, label, padding = 0) {
    this.#pending++
    void client
      .publish(channel, `<${label}>${' '.repeat(padding)}`)
      .then(
        () => 'sent',
        ({ prefix, code }) => prefix ?? code,
      )
      .then((result) => this.results.set(label, result))
      .then(() => this.#pending--)
  }

  async roundTrip() {
    for (const { peer, input } of this.sockets)
      for (const bytes of input.splice(0)) peer.write(bytes)
    await nextTurn()
    this.core.clock.advance(ROUND_TRIP_MS)
    for (const { peer, listener } of this.sockets) {
      const text = peer.read()
      if (text !== '') listener.received(Buffer.from(text, 'latin1'))
      if (peer.client.closed) listener.closed(1006, '')
    }
    await nextTurn()
  }

  async roundTrips(isDone = () => this.#pending === 0) {
    let count = 0
    for (; !isDone(); count++) await this.roundTrip()
    return count
  }

  /** The server does not notice, and continues with the commands that have reached it. */
  disconnect() {
    const { input, listener } = this.sockets.at(-1)
    input.length = this.dice.below(input.length + 1)
    listener.closed(1006, '')
  }

  sleep(ms) {
    return new Promise((resolve) => this.core.clock.after(ms, () => resolve()))
  }

  delivered() {
    return labelsOf(this.observer.read())
  }
}

const labelsOf = (text) => text.match(/(?<=<)[^>]+(?=>)/g) ?? []

describe.each([{}, { share: 'tabs' }])('a page with %j', (options) => {
  test.each(['news', 'room'])(
    'confirms 20 messages to %s in 2 round trips, then in 1',
    async (channel) => {
      const network = new Network()
      const pages = [await network.page(options), await network.page(options)]
      for (const expected of [2, 1]) {
        for (const label of numbers(40)) network.publish(pages[label % 2], channel, label)
        expect(await network.roundTrips()).toBe(expected)
        expect(network.delivered()).toHaveLength(40)
      }
    },
  )

  test.each(SEEDS)('delivers once and in order under faults (seed %i)', async (seed) => {
    const network = new Network({}, seed)
    const { dice } = network
    const settings = { ...options, replyTimeoutMs: dice.pick([300, 30_000]) }
    const pages = [await network.page(settings), await network.page(settings)]
    const expected = new Map()
    network.hook = async (label) => {
      if (dice.oneIn(12)) await network.sleep(dice.pick([100, 100, 700, 2500]))
      if (dice.oneIn(20)) throw new StatusError(503)
      return expected.get(label) === 'REJECTED' ? { reject: 'no' } : undefined
    }
    while (expected.size < 200) {
      const page = dice.below(2)
      for (let count = dice.oneIn(10) ? dice.below(40) : 0; count > 0; count--) {
        const label = `${page} ${expected.size}`
        const result = dice.oneIn(15) ? dice.pick(['REJECTED', 'NOPERM']) : 'sent'
        const channels = { sent: ['room', 'news'], REJECTED: ['room'], NOPERM: ['denied'] }
        expected.set(label, result)
        network.publish(pages[page], dice.pick(channels[result]), label)
      }
      if (dice.oneIn(25)) network.disconnect()
      await network.roundTrip()
    }
    await network.roundTrips()
    const byPage = (labels) => labels.toSorted((a, b) => a[0] - b[0])
    expect(network.results).toEqual(expected)
    expect(byPage(network.delivered())).toEqual(
      byPage([...expected.keys()].filter((label) => expected.get(label) === 'sent')),
    )
  })
})

test.each([
  ['a full outbox', {}, 1000, 0],
  ['a low publish rate', { 'ws-publish-rate': '1' }, 30, 0],
  ['a low input rate', { 'ws-input-rate': '10kb' }, 200, 1000],
  ['the largest messages', { 'ws-max-payload': '1kb' }, 60, 940],
])('%s costs neither a message nor the connection', async (_name, directives, count, padding) => {
  const network = new Network(directives)
  const page = await network.page()
  for (const label of numbers(count)) network.publish(page, 'room', label, padding)
  await network.roundTrips()
  expect([network.delivered(), network.sockets.length]).toEqual([numbers(count), 1])
})

test.each([
  ['a low limit for each user', { 'publish-max-ids-per-user': '4' }, 0],
  ['a store that many users fill', { 'publish-max-ids': '100' }, 25],
])('%s still recognizes all messages whose replies were lost', async (_name, directives, users) => {
  const network = new Network(directives)
  for (const name of numbers(users)) {
    network.core.setUser(name, 'on nopass +publish &*')
    const other = network.core.connect()
    await other.sendAndWait('AUTH', name, 'x')
    for (const id of numbers(4)) other.send('XPUBLISH', id, 'news', '')
  }
  const page = await network.page()
  for (const label of numbers(20)) network.publish(page, 'news', label)
  await network.roundTrip()
  network.sockets[0].listener.closed(1006, '')
  await network.roundTrips()
  expect(network.delivered()).toEqual(numbers(20))
})

test('keeps the order if a rejection is lost, and the hook passes the retry', async () => {
  const network = new Network()
  const page = await network.page()
  const answers = [{ reject: 'not now' }]
  network.hook = () => answers.pop()
  for (const label of 'ab') network.publish(page, 'room', label)
  await network.roundTrip()
  network.sockets[0].listener.closed(1006, '')
  await network.roundTrips()
  expect([answers, network.delivered()]).toEqual([[], ['a', 'b']])
})

test('a subscription does not wait for a whole pipeline to pass a slow hook', async () => {
  const network = new Network()
  const page = await network.page()
  network.hook = () => network.sleep(1500)
  for (const label of numbers(20)) network.publish(page, 'room', label)
  await network.roundTrip()
  let isLive = false
  void page.subscribe('news', () => {}).ready.then(() => (isLive = true))
  await network.roundTrips(() => isLive)
  expect(network.delivered()).toEqual(numbers(2))
  await network.roundTrips()
  expect(network.delivered()).toEqual(numbers(20).slice(2))
})
