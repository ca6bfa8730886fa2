import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import type { Schema } from '../../../../../shared/base/standard-schema.ts'
import { channelStore } from '../../../../../web/bindings/store/channel-store.ts'
import type { ChannelOptions } from '../../../../../web/bindings/store/channel-store.ts'
import { LINGER_MS } from '../../../../../web/bindings/store/lingering-store.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'

type Options = ChannelOptions<number, number[]>

/** A server that has kept the messages 1 and 2 of `room`. */
function bed() {
  const server = new TestServer({ history: { room: {} } })
  const client = memoryClient(server.WebSocket)
  onTestFinished(() => client.close())
  const errors: unknown[] = []
  client.on('error', (error) => errors.push(error))
  /** @returns The position of the message. */
  const publish = (payload: string): string => {
    server.publish('room', payload)
    return server.position
  }
  const positions = [publish('1'), publish('2')]
  const show = (options: Options) => {
    const store = channelStore<number, number[]>(client, 'room', {
      ...(options.schema ? {} : { codec: 'json' }),
      initial: [],
      reduce: (all, { data }) => [...all, data],
      ...options,
    })
    const seen: ReturnType<typeof store.snapshot>[] = []
    const hide = store.subscribe(() => seen.push(store.snapshot()))
    return { store, seen, hide }
  }
  return { server, client, errors, publish, positions, show }
}

/** Removes the last listener of a store, and lets the store stop. */
function stop(hide: () => void): void {
  vi.useFakeTimers()
  hide()
  vi.advanceTimersByTime(LINGER_MS)
  vi.useRealTimers()
}

/** Accepts every number, each in a later event-loop iteration. */
const SLOW: Schema<number> = z
  .number()
  .refine(() => new Promise((resolve) => setImmediate(resolve, true)))

test.each<[string, Options, number[]]>([
  ['no history', {}, []],
  ['an empty replay', { from: 'now' }, []],
  ['a replay', { from: 'start' }, [1, 2]],
  ['the last message', { from: { last: 1 } }, [2]],
  ['an asynchronous schema', { from: 'start', schema: SLOW }, [1, 2]],
])('with %s, loading ends once the value is complete', async (_name, options, value) => {
  const { store, seen } = bed().show(options)
  expect(store.snapshot()).toMatchObject({ loading: true, position: undefined })
  await expect.poll(() => store.snapshot().loading).toBe(false)
  expect(seen.find(({ loading }) => !loading)).toMatchObject({ status: 'live', value })
})

test.each<[string, (parts: ReturnType<typeof bed>) => void]>([
  ['denied', ({ server }) => server.deny('room')],
  ['ended', ({ client }) => client.close()],
])('a channel that is %s is not loading', async (status, prepare) => {
  const parts = bed()
  prepare(parts)
  const { store } = parts.show({ from: 'start' })
  await expect.poll(store.snapshot).toMatchObject({ status, loading: false, value: [] })
})

test('a reconnect catches up without loading again', async () => {
  const { server, publish, show } = bed()
  const { store, seen } = show({ from: 'start' })
  await expect.poll(() => store.snapshot().loading).toBe(false)
  seen.length = 0
  server.closeAll()
  const position = publish('3')
  await expect.poll(store.snapshot).toMatchObject({ value: [1, 2, 3], position, gap: undefined })
  expect(seen.filter(({ loading }) => loading)).toEqual([])
})

test.each<[string, Options]>([
  ['no schema', {}],
  ['an asynchronous schema', { schema: SLOW }],
])(
  'with %s, each rendered value and position resume to the whole value',
  async (_name, options) => {
    const { publish, show } = bed()
    const { store, seen } = show({ ...options, from: 'start' })
    await expect.poll(() => store.snapshot().loading).toBe(false)
    publish('3')
    const last = publish('4')
    await expect.poll(store.snapshot).toMatchObject({ value: [1, 2, 3, 4], position: last })
    for (const { value, position = 'start' } of seen) {
      const { store: resumed } = show({ from: position, initial: value })
      await expect
        .poll(resumed.snapshot)
        .toMatchObject({ loading: false, value: [1, 2, 3, 4], gap: undefined })
    }
  },
)

test('a quiet channel has a position, and one that is not followed has none', async () => {
  const { publish, positions, show } = bed()
  const [quiet, plain] = [show({ from: 'now' }).store, show({}).store]
  await expect.poll(quiet.snapshot).toMatchObject({ loading: false, position: positions[1] })
  publish('3')
  await expect.poll(plain.snapshot).toMatchObject({ value: [3], position: undefined })
})

test('the position moves past a gap, so that resuming does not report it again', async () => {
  const { server, positions, show } = bed()
  server.trim('room')
  const { store } = show({ from: positions[0] })
  await expect.poll(store.snapshot).toMatchObject({ loading: false, gap: expect.any(Object) })
  const { store: resumed } = show({ from: store.snapshot().position })
  await expect.poll(resumed.snapshot).toMatchObject({ loading: false, gap: undefined })
})

test('a store that is shown again continues at its position', async () => {
  const { publish, show } = bed()
  const { store, hide } = show({ from: 'start' })
  await expect.poll(() => store.snapshot().loading).toBe(false)
  stop(hide)
  const position = publish('3')
  store.subscribe(() => undefined)
  await expect.poll(store.snapshot).toMatchObject({ value: [1, 2, 3], position, gap: undefined })
})

test.each<[Options['from'], number[], boolean]>([
  ['start', [1, 2], false],
  [{ last: 1 }, [2], false],
  ['now', [], true],
])(
  'a store from %j that was hidden before it connected has %j when it is shown again, gap: %s',
  async (from, value, hasGap) => {
    const { store, hide } = bed().show({ from })
    stop(hide)
    store.subscribe(() => undefined)
    await expect.poll(store.snapshot).toMatchObject({ status: 'live', loading: false, value })
    expect(store.snapshot().gap !== undefined).toBe(hasGap)
  },
)

test('a schema reads JSON, and an invalid message is reported and skipped', async () => {
  const { errors, publish, show } = bed()
  publish('"three"')
  const position = publish('4')
  const { store } = show({ from: 'start', schema: z.number().transform((n) => 10 * n) })
  await expect.poll(store.snapshot).toMatchObject({ loading: false, value: [10, 20, 40], position })
  expect(errors).toMatchObject([{ name: 'DecodeError', issues: [expect.any(Object)] }])
})

test('each message is validated by the schema of the last rendering', async () => {
  const { errors, publish, show } = bed()
  const { store } = show({ from: 'start', schema: z.number().max(1) })
  await expect.poll(store.snapshot).toMatchObject({ loading: false, value: [1] })
  store.schema = z.number().max(3)
  publish('3')
  await expect.poll(() => store.snapshot().value).toEqual([1, 3])
  expect(errors).toHaveLength(1)
})

test('a value that is no schema is rejected', () => {
  expect(() => bed().show({ schema: {} as Schema<number> })).toThrow('must be a Standard Schema')
})
