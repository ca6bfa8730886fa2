import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../../../web/client/browser-environment.ts'
import { settingsOf } from '../../../../../web/client/options.ts'
import { publishStream, readStream } from '../../../../../web/ai/stream/index.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { inherited } from '../../../../support/client/inherited.ts'
import { streamBed } from '../../../../support/client/streams.ts'
import { online } from '../support/scenes.ts'

test.each([inherited, Object.create])('connect reads inherited options (%#)', (inherit) => {
  const options = {
    login: { user: 'ops', password: 'secret' },
    lazy: true,
    resume: true,
    retry: true,
    debug: true,
    transports: ['sse'],
    tabsWorker: '/worker.js',
    heartbeatMs: 5,
  }
  expect(settingsOf(inherit(options))).toMatchObject(options)
})

test('call takes inherited options', async () => {
  const { client } = await online()
  const signal = AbortSignal.abort(new Error('enough'))
  await expect(client.call('PING', inherited({ signal }))).rejects.toThrow('enough')
})

test('a callback may be a method that uses this', async () => {
  class Options {
    readonly #text = 'own'
    token() {
      return this.#text
    }
    errorMessage() {
      return this.#text
    }
  }
  expect((settingsOf(new Options()).token as () => string)()).toBe('own')
  const { server, client } = streamBed()
  const source = new ReadableStream({ pull: (controller) => controller.error(new Error('failed')) })
  const stream = await publishStream(server, 'answer:1', source, new Options())
  await expect(stream.done).rejects.toThrow('failed')
  await expect(readStream(client, stream).getReader().read()).rejects.toThrow(/^own$/)
})

test('the test server reads inherited history rules', async () => {
  const { server, client } = streamBed({ history: inherited({ news: {} }) })
  server.publish('news', 'a')
  await client.connect()
  expect(await client.history('news')).toHaveLength(1)
})

type Use = (options: object, bed: ReturnType<typeof streamBed>) => unknown

const NUMBERS: [place: string, names: string[], use: Use][] = [
  ['connect', ['handshakeTimeoutMs', 'probeTimeoutMs'], (options) => settingsOf(options)],
  [
    'reconnect',
    ['baseMs', 'maxMs', 'resetAfterMs', 'maxAttempts'],
    (reconnect) => settingsOf({ reconnect }),
  ],
  ['buffer', ['messages', 'bytes'], (buffer, { client }) => client.subscribe('a', { buffer })],
  ['history', ['count', 'timeoutMs'], (options, { client }) => client.history('answer:1', options)],
  ['publish', ['timeoutMs'], (options, { client }) => client.publish('a', 'b', options)],
  [
    'publish with retry',
    ['timeoutMs'],
    (options, { client }) => client.publish('a', 'b', Object.assign(options, { retry: true })),
  ],
  ['TestServer', ['tokenMs'], (options) => new TestServer(options)],
  ['a history rule', ['count'], (news) => new TestServer({ history: { news } })],
]

test.each(NUMBERS)('%s names an invalid number in %j', async (_, names, use) => {
  const bed = streamBed()
  await bed.client.connect()
  for (const name of names) {
    for (const value of [-5, -Infinity, NaN, 'soon', '60000'])
      await expect(async () => use(inherited({ [name]: value }), bed)).rejects.toThrow(
        `${name} must be a positive number`,
      )
    expect(bed.server.published).toEqual([])
    for (const value of [60_000, undefined]) await use({ [name]: value }, bed)
  }
})

test.each([2 ** 31, Number.MAX_SAFE_INTEGER, Infinity])(
  'a delay of %d does not overflow',
  (delayMs) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const callback = vi.fn<() => void>()
    systemClock.after(delayMs, callback)
    vi.advanceTimersByTime(2 ** 31 - 2)
    expect(callback).not.toHaveBeenCalled()
  },
)
