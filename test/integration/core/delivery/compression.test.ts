import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { ask } from '../../../support/wire/ask.ts'
import { makeCertificates } from '../../../support/network/certificates.ts'
import { jsonText, noise, wireMessages, wireText } from '../../../support/wire/compression.ts'
import {
  embedIn,
  hostApplication,
  serve,
  TOKEN,
} from '../../../support/application/host-application.ts'
import { eventually, opener } from '../../../support/wire/opened.ts'
import { clientFrame } from '../../../support/wire/raw-upgrade.ts'
import { encodeCommand } from '../../../support/wire/resp-client.ts'
import { COMPRESSING, expectCompression } from './expect-compression.ts'

const open = opener()

/** A server, and a session whose frames the test reads itself. */
async function connect(offer = 'permessage-deflate') {
  const server = await open.server({
    directives: { ...COMPRESSING, history: '*', presence: 'room' },
  })
  const token = await server.mint('42', { channels: ['*'], presence: ['room'] })
  const socket = await open.upgrade(server.httpPort, {
    headers: { 'Sec-WebSocket-Extensions': offer, Authorization: `Bearer ${token}` },
  })
  /** Sends a pipeline. @returns The frames that arrive until `awaited` has. */
  async function exchange(awaited: string, ...commands: string[][]): Promise<Buffer> {
    const { length } = socket.received()
    const fresh = (): Buffer => socket.received().subarray(length)
    socket.write(clientFrame(Buffer.concat(commands.map((words) => encodeCommand(...words)))))
    await eventually(awaited, () => wireText(fresh()).includes(awaited))
    return fresh()
  }
  await exchange('PONG', ['PING'])
  return { server, socket, exchange }
}

describe('messages, replays and history replies are compressed', () => {
  test('standalone', async () => {
    const server = await open.server({ directives: COMPRESSING })
    await expectCompression(server.wsUrl, { token: TOKEN })
  })

  test('over TLS', async () => {
    const certificates = await makeCertificates()
    open.onEnd(() => certificates.remove())
    const { cert, key } = certificates.server
    const server = await open.server({
      directives: { ...COMPRESSING, 'http-tls': 'yes', 'tls-cert-file': cert, 'tls-key-file': key },
    })
    await expectCompression(server.wsUrl.replace('ws:', 'wss:'), {
      token: TOKEN,
      ca: readFileSync(certificates.ca),
    })
  })

  test('in an embedding application', async () => {
    const app = hostApplication()
    await embedIn(app, { directives: COMPRESSING })
    const { port } = await serve(app)
    await expectCompression(`ws://127.0.0.1:${port}/ws`, { token: TOKEN })
  })
})

test.each(['WATCH room', 'SCAN room 0 COUNT 100'])(
  'the members in PRESENCE %s are compressed',
  async (line) => {
    const { server, exchange } = await connect()
    for (let i = 0; i < 20; i++) {
      const member = await open.session(server, `${'member'.repeat(10)}${i}`, {
        channels: ['room'],
        presence: ['room'],
      })
      await member.subscribe('room')
    }
    const wire = await exchange('member19', ['PRESENCE', ...line.split(' ')])
    expect(wire.length).toBeLessThan(wireText(wire).length / 3)
  },
)

test.each([
  ['permessage-deflate; client_max_window_bits', true],
  ['permessage-deflate; client_max_window_bits=9', true],
  ['permessage-deflate; server_no_context_takeover; client_no_context_takeover', true],
  ['permessage-deflate; server_max_window_bits=15', true],
  ['permessage-deflate; server_max_window_bits=10', true],
  ['permessage-deflate; server_max_window_bits=9', false],
  ['permessage-deflate; server_max_window_bits="8"', false],
  ['permessage-deflate; server_max_window_bits=8, permessage-deflate', true],
  ['x-webkit-deflate-frame', false],
])('the offer "%s" gets compression: %s', async (offer, isAccepted) => {
  const { socket, exchange } = await connect(offer)
  const agreed = socket.headers.get('sec-websocket-extensions')
  const parameters = expect.arrayContaining([
    'server_no_context_takeover',
    'server_max_window_bits=10',
  ])
  expect(agreed?.split('; ')).toEqual(isAccepted ? parameters : undefined)
  const payload = jsonText(2_000).repeat(4)
  const wire = await exchange(payload, ['SUBSCRIBE', 'a'], ['PUBLISH', 'a', payload])
  expect(wireMessages(wire).some(({ isCompressed }) => isCompressed)).toBe(isAccepted)
})

describe('the size on the wire does not reveal a correct guess of a secret', () => {
  const SECRET = noise(300, 1)
  const WRONG = noise(300, 2)
  /** Positions and timestamps differ between runs. A match would save almost 300 bytes. */
  const JITTER_BYTES = 40

  /** Bytes that a correct guess saves, if it directly follows the secret in one write. */
  async function saving(
    lines: string,
    isLive: boolean,
    padding: number,
    guessChannel = 'b',
  ): Promise<number> {
    const commands = lines.split('; ').map((line) => line.split(' '))
    const pad = 'x'.repeat(padding)
    async function sizeWith(guess: string): Promise<number> {
      const { server, exchange } = await connect()
      const publishes = [
        ['PUBLISH', 'a', pad],
        ['PUBLISH', 'a', pad + SECRET],
        ['PUBLISH', guessChannel, guess + pad],
        ['PUBLISH', guessChannel, `${pad}end`],
      ]
      const backend = await open.tcp(server)
      if (isLive) await exchange('subscribe', ...commands)
      else for (const words of publishes) await ask(backend, ...words)
      const wire = await exchange(
        'xend',
        ...(isLive ? [['MULTI'], ...publishes, ['EXEC']] : commands),
      )
      const shared = wireMessages(wire).find(({ text }) => text.includes(pad + SECRET))
      expect([shared?.isCompressed, shared?.text.includes(guess + pad)]).toEqual([true, true])
      return shared?.wireBytes ?? Number.NaN
    }
    return (await sizeWith(WRONG)) - (await sizeWith(SECRET))
  }

  describe.each([400, 2_000])('in another channel, with %i bytes of padding', (padding) => {
    test.each([
      ['SUBSCRIBE a b', true],
      ['PSUBSCRIBE *', true],
      ['XSUBSCRIBE STREAMS a b $ $', true],
      ['XSUBSCRIBE STREAMS a b 0 0', false],
      ['XREAD STREAMS a b 0 0', false],
      ['MULTI; XRANGE a - +; XRANGE b - +; EXEC', false],
    ])('%s', async (lines, isLive) => {
      expect(await saving(lines, isLive, padding)).toBeLessThan(JITTER_BYTES)
    })
  })

  test('except within one channel, which shows that the comparison detects a leak', async () => {
    expect(await saving('PSUBSCRIBE *', true, 400, 'a')).toBeGreaterThan(200)
  })

  test('in a reply, which stays uncompressed next to a compressed message', async () => {
    const { exchange } = await connect()
    const secret = 'secret'.repeat(300)
    await exchange('subscribe', ['SUBSCRIBE', 'a'])
    const wire = await exchange(
      'message',
      ['MULTI'],
      ['PUBLISH', 'a', secret],
      ['PING', secret],
      ['EXEC'],
    )
    expect(wireMessages(wire).at(-1)?.isCompressed).toBe(true)
    expect(wire.includes(`:1\r\n$1800\r\n${secret}\r\n`)).toBe(true)
  })
})
