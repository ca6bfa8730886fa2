import { expect, test } from 'vitest'
import { PasswordWatch } from '../../../../server/fleet/upstream/password-watch.ts'
import { Source } from '../../../../server/fleet/broker/redis/source.ts'
import { SubscriberLink } from '../../../../server/fleet/broker/redis/subscriber-link.ts'
import { FakeNetwork, NODE, pushOf } from '../../../support/upstream/fake-node.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'

/** An open subscriber link, whose replies are the hardest to tell apart. */
function openLink() {
  const network = new FakeNetwork()
  const { log, lines } = recordedLog()
  const file: { password: string | undefined } = { password: 'first' }
  const credentials = new PasswordWatch(network.clock, log, () => {
    if (file.password === undefined) throw new Error('The file is missing.')
    return { user: 'u', password: file.password }
  })
  const sources = new Map<string, Source>()
  const events: string[] = []
  const ignore = (): void => {}
  const subscriber = new SubscriberLink(network.host({ log, credentials }), {
    ...{
      up: ignore,
      message: ignore,
      left: ignore,
      lost: ignore,
      dropped: ignore,
      changing: ignore,
    },
    down: () => void events.push('down'),
    find: (_space, name) => sources.get(name),
    confirmed: ({ name }) => void events.push(`confirmed ${name}`),
    refused: ({ name }, line) => void events.push(`refused ${name}: ${line}`),
    reply: () => void events.push('stray reply'),
  })
  subscriber.connection.connectTo(NODE)
  network.clock.advance(0)
  const socket = network.last
  socket.shakeHands()
  const sentAfter = (ms: number): string[][] => {
    network.clock.advance(ms)
    network.turn.end()
    return socket.take()
  }
  const subscribe = (name: string): void => {
    const source = new Source('channel', name)
    source.isOccupied = true
    sources.set(name, source)
    subscriber.update(source)
    sentAfter(0)
  }
  const warnings = (): string[] =>
    lines.filter(({ level }) => level.startsWith('warn')).map(({ msg }) => msg)
  return { network, subscriber, socket, file, events, sentAfter, subscribe, warnings }
}

test('a changed password is sent once, and polling ends with the link', () => {
  const { network, subscriber, socket, file, events, sentAfter } = openLink()
  expect(sentAfter(3_000)).toEqual([])
  file.password = 'second'
  expect(sentAfter(3_000)).toEqual([['AUTH', 'u', 'second']])
  socket.receive('+OK\r\n')
  expect([sentAfter(10_000), events]).toEqual([[], []])
  subscriber.connection.stop()
  expect(network.clock.pendingTimers).toBe(0)
})

test('a rejected password is retried, and logged once without the text of the error', () => {
  const { socket, file, events, sentAfter, warnings } = openLink()
  file.password = 'canary'
  sentAfter(1_000)
  socket.receive("-ERR unknown command 'AUTH', with args beginning with: 'u' 'canary'\r\n")
  expect(sentAfter(4_000)).toEqual([])
  expect(sentAfter(1_000)).toEqual([['AUTH', 'u', 'canary']])
  socket.receive('-WRONGPASS no\r\n')
  expect(warnings()).toEqual([
    'upstream-password-file: 127.0.0.1:6379 rejected the new password (ERR), so the connection keeps its login: check the password file',
  ])
  file.password = 'third'
  expect([sentAfter(1_000), events]).toEqual([[['AUTH', 'u', 'third']], []])
})

test('an unreadable file is logged once and leaves the link up', () => {
  const { file, events, sentAfter, warnings } = openLink()
  file.password = undefined
  expect([sentAfter(5_000), events]).toEqual([[], []])
  expect(warnings()).toEqual(['The file is missing. Open connections keep their login.'])
})

test('errors of AUTH and of the subscriptions around it reach their own commands', () => {
  const { socket, file, events, sentAfter, subscribe, warnings } = openLink()
  subscribe('before')
  file.password = 'second'
  sentAfter(1_000)
  subscribe('after')
  socket.receive('-NOPERM no\r\n', '-WRONGPASS no\r\n', pushOf('subscribe', 'after', 1))
  expect(events).toEqual(['refused before: NOPERM no', 'confirmed after'])
  expect(warnings()).toEqual([expect.stringContaining('(WRONGPASS)')])
})
