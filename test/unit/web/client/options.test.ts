import { describe, expect, test } from 'vitest'
import { settingsOf } from '../../../../web/client/options.ts'
import type { ConnectOptions } from '../../../../web/client/options.ts'
import { FakeServer, settle } from './support/fake-server.ts'

const LOGIN = { user: 'ops', password: 'a secret' }

const TIMES = ['heartbeatMs', 'handshakeTimeoutMs', 'probeTimeoutMs', 'replyTimeoutMs'] as const

/** Options as a JavaScript caller may pass them. */
function untyped(options: object): ConnectOptions {
  return options
}

test.each([true, false])('askWhenDenied: %s is rejected in favor of authorize', (askWhenDenied) => {
  expect(() => settingsOf(untyped({ token: () => 'a.b.c', askWhenDenied }))).toThrow(
    new TypeError('askWhenDenied is not an option: use authorize instead of token'),
  )
})

describe('times', () => {
  test.each(TIMES)('%s takes a number; null selects the default', (name) => {
    expect(settingsOf({ [name]: Infinity })[name]).toBe(Infinity)
    expect(settingsOf(untyped({ [name]: null }))[name]).toBe(settingsOf({})[name])
  })

  test.each(TIMES)('%s rejects a numeric string', (name) => {
    expect(() => settingsOf(untyped({ [name]: '5' }))).toThrow(
      new TypeError(`${name} must be a positive number of milliseconds, not a string`),
    )
  })

  test.each(TIMES)('%s rejects a value that is not a number', (name) => {
    for (const value of [Number.NaN, true, {}]) {
      expect(() => settingsOf(untyped({ [name]: value }))).toThrow(
        new TypeError(`${name} must be a positive number of milliseconds`),
      )
    }
  })

  test.each([0, -1])('replyTimeoutMs rejects %d', (replyTimeoutMs) => {
    expect(() => settingsOf({ replyTimeoutMs })).toThrow(
      new TypeError('replyTimeoutMs must be a positive number of milliseconds'),
    )
  })

  test.each(['handshakeTimeoutMs', 'probeTimeoutMs'] as const)('%s may be 0', (name) => {
    expect(settingsOf({ [name]: 0 })[name]).toBe(0)
  })

  test.each([0, -1])('heartbeatMs %j probes every ten seconds', async (heartbeatMs) => {
    const server = new FakeServer()
    server.client({ token: 'a.b.c', heartbeatMs })
    await server.online()
    for (let round = 0; round < 2; round++) {
      await server.pass(9999)
      expect(server.socket.commands()).toEqual([])
      await server.pass(1)
      expect(server.socket.commands()).toEqual([['PING', 'respcast-lag']])
      server.socket.receive('+PONG\r\n')
      await settle()
    }
  })

  test('heartbeatMs Infinity never probes', async () => {
    const server = new FakeServer()
    server.client({ token: 'a.b.c', heartbeatMs: Infinity })
    await server.online()
    await server.pass(60_000)
    expect(server.socket.commands()).toEqual([])
  })
})

describe('options', () => {
  test('may be inherited, as the getters of a class are', () => {
    class Options {
      readonly #token = 'a.b.c'
      get token(): string {
        return this.#token
      }
    }
    expect(settingsOf(new Options()).token).toBe('a.b.c')
  })

  test('that are null select the defaults', async () => {
    const server = new FakeServer()
    const client = server.client(untyped({ token: 'a.b.c', codec: null, reconnect: null }))
    await server.online()
    const seen: unknown[] = []
    client.subscribe('news', ({ data }) => void seen.push(data), null as never)
    server.socket.confirm('subscribe', 'news')
    server.socket.push('message', 'news', 'a')
    expect(seen).toEqual([Uint8Array.of(97)])
  })
})

describe('the option login', () => {
  test.each([
    ['a token', { token: 'a.b.c' }],
    ['a token function', { token: () => 'a.b.c' }],
    ['tokenInBand', { tokenInBand: true }],
    ['share', { share: 'tabs' }],
  ])('cannot be combined with %s', (_name, options) => {
    const both = { ...options, login: LOGIN } as unknown as ConnectOptions
    expect(() => settingsOf(both)).toThrow(TypeError)
    expect(() => settingsOf(both)).toThrow(
      'login cannot be combined with token, tokenInBand or share',
    )
  })

  test.each([{}, { user: 'ops' }, { password: 'secret' }, { user: 1, password: 'secret' }, 'ops'])(
    'has a user and a password: %j',
    (login) => {
      const options = { login } as unknown as ConnectOptions
      expect(() => settingsOf(options)).toThrow(new TypeError('login needs a user and a password'))
    },
  )

  test('either a token or a login compiles', () => {
    const check = (...options: ConnectOptions[]): number => options.length
    // @ts-expect-error No password.
    expect(check({ login: { user: 'ops' } })).toBe(1)
    expect(check({ token: 'a.b.c' }, { login: LOGIN }, {})).toBe(3)
  })
})

test('reconnect.delayMs may be a method that uses this', async () => {
  const reconnect = {
    stepMs: 1234,
    delayMs() {
      return this.stepMs
    },
  }
  const server = new FakeServer()
  const client = server.client({ token: 'a.b.c', reconnect })
  await server.online()
  await server.socket.end()
  expect(client.state).toMatchObject({ retryInMs: 1234 })
})
