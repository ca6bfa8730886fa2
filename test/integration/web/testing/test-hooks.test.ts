import { expect, onTestFinished, test, vi } from 'vitest'
import { UNPROCESSABLE } from '../../../../shared/protocol/hook/health.ts'
import type { PublishHook } from '../../../../shared/protocol/hook/publish-hook.ts'
import { verdictOf } from '../../../../server/hook/verdict.ts'
import type { ConnectOptions } from '../../../../web/client/options.ts'
import { TestServer, type TestHook } from '../../../../web/testing/index.ts'
import { memoryClient } from '../../../support/client/memory-client.ts'
import { settle } from '../../../unit/web/client/support/fake-server.ts'

const FAILED = 'TRYAGAIN not published'

async function start(hook: PublishHook, options?: ConnectOptions) {
  const server = new TestServer({ info: (user) => ({ name: user }) })
  server.onPublish('room:*', hook)
  const client = memoryClient(server.WebSocket, options)
  onTestFinished(() => client.close())
  await client.connect()
  return {
    server,
    client,
    publish: (text: string) =>
      client.publish('room:1', text).catch(({ message }: Error) => message),
    texts: () => server.published.map((message) => message.text()),
  }
}

/** The reply and the published payloads of the real server. */
function expectedOf(answer: unknown): unknown[] {
  try {
    const { answer: reply, payload = 'a' } = verdictOf(answer)
    return reply === undefined ? [0, payload.toString()] : [reply]
  } catch {
    return [FAILED]
  }
}

test.each<[unknown]>([
  [undefined],
  [{}],
  [{ drop: false, reject: undefined }],
  [{ payload: 'b' }],
  [{ payload: Uint8Array.of(98) }],
  [{ b64payload: 'Yg==' }],
  [{ b64payload: '!' }],
  [{ drop: true }],
  [{ reject: 'spam' }],
  [{ reject: '' }],
  [{ rejected: 'spam' }],
  [{ reject: true }],
  [{ drop: true, payload: 'b' }],
  [null],
  [true],
  [new Error('returned')],
])('treats the answer %j as the server does', async (answer) => {
  const { publish, texts } = await start((() => answer) as TestHook)
  expect([await publish('a'), ...texts()]).toEqual(expectedOf(answer))
})

test('fails a hook that throws or times out', async () => {
  const signals: AbortSignal[] = []
  const { publish, texts } = await start(({ payload, signal }) => {
    if (payload === 'throw') throw new Error('down')
    signals.push(signal)
    return new Promise(() => undefined)
  })
  expect(await publish('throw')).toBe(FAILED)
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const reply = publish('hang')
  await vi.advanceTimersByTimeAsync(2000)
  expect([await reply, signals[0]?.aborted, texts()]).toEqual([FAILED, true, []])
})

test('ends a message that the hook keeps failing on', async () => {
  const hook = vi.fn<TestHook>(({ payload }) => void JSON.parse(payload))
  const { publish, texts } = await start(hook, { token: 'any', retry: true })
  expect(await Promise.all(['bad', '1'].map(publish))).toEqual([UNPROCESSABLE, 0])
  expect([texts(), hook.mock.calls.filter(([{ payload }]) => payload === '1').length]).toEqual([
    ['1'],
    1,
  ])
})

test('holds later commands during a call, and checks the permission after it', async () => {
  const releases: (() => void)[] = []
  const { server, client, publish, texts } = await start(
    () => new Promise<void>((resolve) => releases.push(resolve)),
  )
  const replies = Promise.all([publish('a'), client.publish('news', 'b'), publish('c')])
  await settle()
  expect([releases.length, texts()]).toEqual([1, []])
  releases[0]?.()
  await settle()
  server.deny('room:*')
  releases[1]?.()
  expect([await replies, texts()]).toEqual([
    [0, 0, expect.stringMatching(/^NOPERM/)],
    ['a', 'b'],
  ])
})

test('sends the empty channel through a hook for *, as the server does', async () => {
  const { server, client } = await start(() => undefined)
  server.onPublish('*', () => ({ reject: 'no' }))
  await expect(client.publish('', 'a')).rejects.toThrow('REJECTED no')
})

test('trusts a password user', async () => {
  const login = { user: 'ops', password: 'secret' }
  const { publish, texts } = await start(() => ({ reject: 'no' }), { login })
  expect([await publish('a'), texts()]).toEqual([0, ['a']])
})

test('calls the hook again after a lost reply, and publishes once', async () => {
  const hook = vi.fn<TestHook>().mockReturnValueOnce(undefined).mockReturnValue({ reject: 'no' })
  const { server, client, publish } = await start(hook)
  server.loseReply()
  expect(await client.publish('room:1', Uint8Array.of(0xff), { retry: true })).toBe(0)
  const [first, second] = hook.mock.calls.map(([message]) => message)
  expect(first).toMatchObject({
    channel: 'room:1',
    b64payload: '/w==',
    user: 'jwt:test',
    sub: 'test',
    info: { name: 'jwt:test' },
    id: expect.stringMatching(/./),
  })
  expect([second?.id, server.published.length]).toEqual([first?.id, 1])
  expect(await publish('b')).toBe('REJECTED no')
})

test('a template matches its own channels, and hash tags keep their hooks', async () => {
  const { server, client } = await start(() => {})
  const hooks = {
    'a:{id}': 'a:7',
    'a:{id}:chat': 'a:7:chat',
    'b:{eu}': 'b:{eu}',
    'b:{us}': 'b:{us}',
  }
  for (const [pattern, channel] of Object.entries(hooks)) {
    server.onPublish(pattern, () => ({ reject: pattern }))
    await expect(client.publish(channel, '')).rejects.toThrow(`REJECTED ${pattern}`)
  }
})
