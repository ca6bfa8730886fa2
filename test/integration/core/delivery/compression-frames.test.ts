import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { DeflateBudget } from '../../../../server/core/delivery/deflate-budget.ts'
import { payloadOf } from '../../../../server/core/delivery/segment.ts'
import { ReplyWriter } from '../../../../server/core/resp/reply-writer.ts'
import { jsonText, noise, wireMessages, wireText } from '../../../support/wire/compression.ts'
import { seededRandom } from '../../../support/model/random.ts'
import { push } from '../../../support/wire/resp-client.ts'
import type { Directives } from '../../../support/core/settings.ts'
import { command, TestCore, type TestClient } from '../../../support/core/test-core.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

const TEXT = jsonText(2_048)
const HUGE = jsonText(2_000_000)

const message = (channel: string, payload: string): string =>
  push(3, 'message', channel, payload).toString('latin1')

const sent = ({ sink }: TestClient): Buffer => Buffer.from(sink.take(), 'latin1')

function drain({ sink }: TestClient): void {
  sink.blocks = false
  sink.drain()
  sink.writer?.onWritable()
}

function setUp(directives: Directives = {}) {
  const core = new TestCore(directives)
  const spend = vi.spyOn(DeflateBudget.prototype, 'spend')
  /** Total input of zlib. */
  const deflatedBytes = (): number =>
    spend.mock.calls.reduce(
      (sum, [bytes], at) => (spend.mock.results[at]?.value ? sum + bytes : sum),
      0,
    )
  // The flusher yields by the clock, so compression has to take time.
  const nowMs = core.clock.monotonicMs.bind(core.clock)
  core.clock.monotonicMs = () => nowMs() + deflatedBytes() / 20_000
  onTestFinished(() => spend.mockRestore())
  return {
    core,
    backend: core.connect(),
    join: (line = 'SUBSCRIBE a b', compresses = true): TestClient => {
      const client = core.connect({ transport: 'websocket', compresses })
      client.becomeDefault()
      client.send(...line.split(' '))
      return client
    },
    /** Does not end the event-loop iteration. */
    publish: (key: string, text: string): void =>
      void core.registry.deliver({
        space: 'channel',
        key,
        payload: payloadOf(Buffer.from(text, 'latin1')),
      }),
    read: (client: TestClient): Buffer => {
      core.turn.end()
      return sent(client)
    },
    deflatedBytes,
  }
}

describe('compressed delivery', () => {
  test.each([
    ['SUBSCRIBE a', 'PUBLISH'],
    ['PSUBSCRIBE *', 'PUBLISH'],
    ['SSUBSCRIBE a', 'SPUBLISH'],
    ['XSUBSCRIBE STREAMS a $', 'PUBLISH'],
  ])('compresses once for all clients of %s that negotiated it', (line, verb) => {
    const { backend, join, deflatedBytes } = setUp({ history: '*' })
    const [first, plain, last] = [join(line), join(line, false), join(line)]
    backend.send(verb, 'a', TEXT)
    const text = plain.read()
    expect(text).toContain(TEXT)
    for (const client of [first, last]) {
      expect(wireMessages(sent(client))).toMatchObject([{ isCompressed: true, text }])
    }
    expect(deflatedBytes()).toBe(text.length)
    expect(first.client.output.bytes).toBe(plain.client.output.bytes)
  })

  test.each([
    ['a push of 1,023 bytes', false, [jsonText(991)]],
    ['a push of 1,024 bytes', true, [jsonText(992)]],
    ['an incompressible message', false, [noise(100_000)]],
    ['a partly compressible message', true, [noise(100_000) + jsonText(100_000) + noise(100_000)]],
    ['a burst of small messages', true, Array.from({ length: 500 }, (_, at) => jsonText(90, at))],
  ])('%s is compressed: %s', (_name, isCompressed, payloads) => {
    const { join, publish, read } = setUp()
    const client = join()
    for (const payload of payloads) publish('a', payload)
    const text = payloads.map((payload) => message('a', payload)).join('')
    expect(wireMessages(read(client))).toMatchObject([{ isCompressed, text }])
  })

  test.each([1, 2, 3, 4, 5])(
    'keeps the order and compresses no byte twice when clients read unevenly: seed %i',
    (seed) => {
      const { core, join, publish, read, deflatedBytes } = setUp()
      const random = seededRandom(seed)
      const readers = ['a', 'a', 'a b', 'a b', 'b'].map((names) => ({
        names,
        client: join(`SUBSCRIBE ${names}`),
        expected: '',
      }))
      let publishedBytes = 0
      for (let step = 0; step < 300; step++) {
        const channel = random() < 0.8 ? 'a' : 'b'
        const size = Math.floor(random() * (random() < 0.02 ? 600_000 : 1_500))
        const payload = (random() < 0.2 ? noise : jsonText)(size, step)
        publish(channel, payload)
        publishedBytes += message(channel, payload).length
        for (const reader of readers) {
          const { client, names } = reader
          if (names.includes(channel)) reader.expected += message(channel, payload)
          const roll = random()
          if (roll < 0.05) client.sink.blocks = true
          else if (roll < 0.15) {
            expect(client.sink.wasTamperedWith).toBe(false)
            drain(client)
          } else if (roll < 0.2) {
            client.write(command('PING'))
            reader.expected += '+PONG\r\n'
          }
        }
        if (random() < 0.2) core.turn.endOne()
      }
      for (const { client, expected } of readers) {
        drain(client)
        expect(wireText(read(client)) === expected).toBe(true)
      }
      expect(deflatedBytes()).toBeLessThanOrEqual(publishedBytes)
    },
  )

  test('compresses a deferred reply, but not what replaced a part that was rolled back', () => {
    const { join, read } = setUp()
    const client = join()
    const writer = new ReplyWriter()
    let mark = 0
    for (const text of [TEXT, TEXT]) {
      mark = writer.mark()
      writer.simple(text)
      writer.allowCompression(mark)
    }
    writer.rollback(mark)
    writer.simple(TEXT)
    client.client.output.fill(client.client.output.reserve(), writer)
    const wire = read(client)
    expect(wireMessages(wire)).toMatchObject([
      { isCompressed: true, text: `+${TEXT}\r\n`.repeat(2) },
    ])
    expect(wire.includes(TEXT)).toBe(true)
  })
})

describe('a huge message', () => {
  test('is compressed over several iterations, between the writes to others, without tripping the output limit', () => {
    const { core, join, publish, read, deflatedBytes } = setUp({
      'client-output-buffer-limit': 'websocket 1mb 0 0',
    })
    const [client, other] = [join('SUBSCRIBE a'), join('SUBSCRIBE b')]
    publish('a', HUGE)
    publish('b', 'small')
    client.client.output.reserve()
    core.turn.endOne()
    expect(deflatedBytes()).toBe(262_144)
    core.turn.endOne()
    expect([sent(client).length, wireText(sent(other))]).toEqual([0, message('b', 'small')])
    const wire = read(client)
    expect(wireText(wire) === message('a', HUGE)).toBe(true)
    expect(wire.length).toBeLessThan(HUGE.length / 4)
  })

  test('stops waiting for compression only where messages pile up behind it', () => {
    const { core, join, publish, read } = setUp()
    const [busy, quiet] = [join(), join('SUBSCRIBE a')]
    publish('a', HUGE)
    core.turn.endOne()
    publish('b', HUGE)
    const wire = read(busy)
    expect(wireText(wire) === message('a', HUGE) + message('b', HUGE)).toBe(true)
    expect(wireMessages(wire)[0]?.wireBytes).toBeGreaterThan(HUGE.length / 2)
    expect(read(quiet).length).toBeLessThan(HUGE.length / 4)
  })

  test('precedes the close frame without delaying it', () => {
    const { core, join, publish } = setUp()
    const client = join()
    publish('a', HUGE)
    client.write(command('QUIT'))
    core.turn.endOne()
    expect(client.sink.ends).toHaveLength(1)
    expect(wireText(sent(client)) === `${message('a', HUGE)}+OK\r\n`).toBe(true)
  })
})

describe('limits with compression', () => {
  test('ws-max-message-out counts uncompressed bytes', () => {
    const { core, join, publish, read } = setUp({ 'ws-max-message-out': '2048' })
    const client = join()
    publish('a', `${TEXT}x`)
    publish('a', TEXT)
    const nowMs = core.clock.wallMs()
    const gap = `>4\r\n$3\r\ngap\r\n$1\r\na\r\n:${nowMs}\r\n:${nowMs}\r\n`
    expect(wireText(read(client))).toBe(gap + message('a', TEXT))
  })

  test('a blocked socket gets no further write, and is closed at the hard limit', () => {
    const { core, join, backend } = setUp({ 'client-output-buffer-limit': 'websocket 100k 0 0' })
    const client = join()
    client.sink.blocks = true
    for (let i = 0; i < 50; i++) backend.send('PUBLISH', 'a', TEXT)
    expect(wireText(sent(client))).toBe(message('a', TEXT))
    expect(client.sink.ends).toMatchObject([{ code: 4450 }])
    expect(core.counters.outputLimitDisconnections).toBe(1)
  })

  test('waiting for compression does not reset the soft limit', () => {
    const { core, join, publish } = setUp({ 'client-output-buffer-limit': 'websocket 0 100k 10' })
    const client = join()
    for (let i = 0; i < 4; i++) publish('a', HUGE)
    for (let i = 0; i < 3; i++) {
      drain(client)
      client.sink.blocks = true
      core.turn.end()
      core.clock.advance(6_000)
    }
    expect(client.sink.ends).toMatchObject([{ code: 4450 }])
  })
})

describe.each(['close', 'unsubscribe'])('with ws-revocation %s, a revocation', (mode) => {
  test.each([
    ['is being compressed', HUGE, false],
    ['was compressed for another client', TEXT, true],
  ])('drops a queued message that %s', async (_name, payload, isBlocked) => {
    const { core, backend, join, publish, read } = setUp({ 'ws-revocation': mode })
    const token = tokenFor({ channels: ['a', 'b'] })
    const client = core.connect({ transport: 'websocket', token, compresses: true })
    await client.settled()
    join()
    client.sink.blocks = isBlocked
    client.send('SUBSCRIBE', 'a', 'b')
    publish('a', payload)
    publish('b', 'kept'.repeat(500))
    core.turn.endOne()
    expect(backend.send('ACL', 'SETUSER', 'jwt:42', 'resetchannels', '&b')).toBe('+OK\r\n')
    drain(client)
    const text = wireText(read(client))
    expect(text).toContain('revoked')
    expect(text.includes('customer')).toBe(false)
    expect(text.includes('kept')).toBe(mode === 'unsubscribe')
  })
})
