import { describe, expect, test } from 'vitest'
import { CLOSES } from '../../../../server/access/client/close.ts'
import { DIRECTIVES } from '../../../../server/foundation/config/directives.ts'
import { RequestRates } from '../../../../server/net/http/client-routes/rates.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { guestTokenFor, tokenFor } from '../../../support/token/tokens.ts'

const IP = '127.0.0.1'
const times = (length, make) => Array.from({ length }, (_, at) => make(at))

function start(directives = {}) {
  const { log, lines } = recordedLog()
  const core = new TestCore({ history: [['kept']], ...directives }, log)
  const warnings = () =>
    lines.filter(({ level }) => level === 'warn').map((line) => JSON.stringify(line))
  return { core, warnings }
}

function pageOf(core) {
  const page = core.connect({ transport: 'websocket' })
  page.becomeDefault()
  return page
}

const sends =
  (count, ...words) =>
  (core) => {
    const page = pageOf(core)
    return times(count, () => page.send(...words)).includes('')
  }

/** Traffic over each limit. It reports whether any of it was held or rejected. */
const TRAFFIC = {
  'ws-command-rate': sends(450, 'PING'),
  'ws-publish-rate': sends(110, 'PUBLISH', 'a', 'x'),
  'ws-subscription-rate': sends(20, 'SUBSCRIBE', ...times(50, String)),
  'ws-input-rate': sends(40, 'PUBLISH', 'a', 'x'.repeat(60_000)),
  'reply-rate-per-user': (core) => {
    core.connect().send('PUBLISH', 'kept', 'x'.repeat(1_000_000))
    return sends(19, 'XRANGE', 'kept', '-', '+')(core)
  },
  'ws-max-connections-per-ip': (core) =>
    times(258, (at) => {
      if (core.admission.admit({ transport: 'websocket', ip: IP })) return true
      const token = guestTokenFor({ channels: ['a'] }, at)
      const { client } = core.connect({ transport: 'websocket', address: `${IP}:5`, token })
      core.admission.joined(client, IP)
      return client.closed
    }).some(Boolean),
  'ws-max-connections-per-user': async (core) => {
    const token = tokenFor({ channels: ['a'] })
    const pages = times(34, () => core.connect({ transport: 'websocket', token }))
    for (const page of pages) await page.settled()
    return pages.some(({ client }) => client.closed)
  },
  'http-connection-rate-per-ip': (core) =>
    times(1010, () => core.admission.isTooFast('http', IP)).some(Boolean),
  'http-publish-rate-per-ip': (core) => {
    const rates = new RequestRates(core, '')
    return times(410, () => rates.countAddress(IP)).some(Boolean)
  },
  'http-publish-rate-per-user': (core) => {
    const rates = new RequestRates(core, '')
    return times(110, () => rates.countUser('ann', 1, IP)).some(Boolean)
  },
}

describe.each(DIRECTIVES.filter((each) => each.beyondLoopback))(
  'traffic over $name',
  ({ name, beyondLoopback }) => {
    test('passes on loopback, with one warning', async () => {
      const { core, warnings } = start()
      expect(await TRAFFIC[name](core)).toBe(false)
      expect(warnings()).toEqual([expect.stringMatching(`${name} .* ${beyondLoopback} `)])
    })

    test('passes silently if it is set to 0', async () => {
      const { core, warnings } = start({ [name]: '0' })
      expect([await TRAFFIC[name](core), warnings()]).toEqual([false, []])
    })

    test('is limited and logged if it is in effect', async () => {
      const { core, warnings } = start({ [name]: beyondLoopback })
      expect(await TRAFFIC[name](core)).toBe(true)
      expect(warnings()[0]).toContain(name)
      expect(warnings().join()).not.toContain('loopback')
    })
  },
)

test.each([
  ['40 messages a second', 400, 1, 25, 0],
  ['one long pipeline', 1, 500, 0, 0],
  ['a long pipeline each minute', 2, 250, 60_000, 0],
  ['90 messages a second in short pipelines', 200, 3, 33, 1],
])('on loopback, only a lasting excess warns: %s', (_, rounds, length, pauseMs, count) => {
  const { core, warnings } = start()
  const page = pageOf(core)
  for (let id = 0; id < rounds * length; id++) {
    if (id % length === 0) core.clock.advance(pauseMs)
    const after = id % length === 0 ? [] : ['AFTER', `${id - 1}`]
    expect(page.send('XPUBLISH', `${id}`, ...after, 'a', 'x')).toBe(':0\r\n')
  }
  expect(warnings()).toEqual(times(count, () => expect.stringContaining('{ latest: true }')))
})

test('backends cause no warning', () => {
  const { core, warnings } = start()
  const backend = core.connect()
  times(300, () => backend.send('PUBLISH', 'a', 'x'))
  times(300, () => core.admission.backends.begin(IP, { user: 'a', password: 'b' }).end(true))
  expect([core.admission.backends.hasBackend(IP), warnings()]).toEqual([true, []])
})

test('a page that does not slow down is logged when it is throttled and when it is closed', () => {
  const { core, warnings } = start({ 'ws-publish-rate': '1' })
  const page = pageOf(core)
  times(30, () => page.send('PUBLISH', 'a', 'x'))
  core.clock.advance(12_000)
  expect([...warnings(), page.client.closeCause.close.reason]).toEqual(
    times(3, () => expect.stringContaining('ws-publish-rate')),
  )
})

test.each([
  ['ws-max-payload', {}, pageOf],
  ['ws-max-message-out', { 'ws-max-message-out': '64kb' }, (core) => core.connect()],
  ['bytes of its history rule', { history: [['kept', 'bytes', '64kb']] }, (core) => core.connect()],
])('a message that a late page misses is logged with the %s', (name, directives, publisherOf) => {
  const { core, warnings } = start(directives)
  publisherOf(core).send('PUBLISH', 'kept', 'x'.repeat(72_000))
  expect(pageOf(core).send('XSUBSCRIBE', 'STREAMS', 'kept', '0')).not.toContain('xxx')
  expect(warnings()).toEqual([expect.stringContaining(name)])
})

describe('at one address, the public defaults', () => {
  const PUBLIC = { 'trusted-proxies': '192.0.2.1' }
  const ALL = { channels: ['*'] }

  /** Connects as a listener does. @returns Undefined if the connection is rejected. */
  function arrive(core, token, ip = IP) {
    if (core.admission.isTooFast('http', ip)) return undefined
    if (core.admission.admit({ transport: 'websocket', ip })) return undefined
    return core.connect({ transport: 'websocket', address: `${ip}:5`, token }).client
  }

  test.each([
    ['signed-in users', (at) => tokenFor(ALL, { sub: `${at % 300}` }), true],
    ['one signed-in user', () => tokenFor(ALL), false],
    ['guests', (at) => guestTokenFor(ALL, at), false],
    ['clients without a login', () => undefined, false],
  ])('limit the reconnects of all but a crowd of users: %s', (_, tokenAt, admitsAll) => {
    const { core } = start(PUBLIC)
    const admitted = times(1_500, (at) => {
      const client = arrive(core, tokenAt(at))
      client?.close(CLOSES.peerClosed)
      return client
    })
    expect(admitted.every(Boolean)).toBe(admitsAll)
  })

  test('bound the clients that never log in, which evict only each other', () => {
    const { core } = start({ ...PUBLIC, 'http-connection-rate-per-ip': '0' })
    const other = arrive(core, undefined, '192.0.2.7')
    times(1_200, () => arrive(core, undefined))
    expect([core.clients.size, other.closed]).toEqual([1_000, false])
  })
})
