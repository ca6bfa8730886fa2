import { expect, test } from 'vitest'
import { publishStream } from '../../../web/ai/stream/index.ts'
import { BACKEND_ACL, backendAt } from '../../support/application/backend-library.ts'
import { opener } from '../../support/wire/opened.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'

const times = (length, make) => Array.from({ length }, (_, at) => make(at))
const outcomeOf = (call) => call.catch((error) => error.toJSON())

/** The library's batching against a build of the server. */
export function batchingSuite(dist?: string) {
  const open = opener()

  async function start(...directives) {
    const gateway = await GatewayProcess.start({
      dist,
      acl: BACKEND_ACL.replace(/&\* \+@all\n$/, '&room:* +@all\n'),
      directives: [...'--history room:* count 1000 bytes 4mb'.split(' '), ...directives],
    })
    open.onEnd(() => gateway.stop())
    const statuses = []
    const backend = backendAt(`http://127.0.0.1:${gateway.adminPort}`, {
      async fetch(url, init) {
        const response = await fetch(url, init)
        if (url.endsWith('/publish')) statuses.push(response.status)
        return response
      },
    })
    const kept = async (channel) =>
      (await backend.history(channel, { count: 1000, order: 'asc' })).messages.map(
        ({ payload }) => payload,
      )
    return { backend, gateway, statuses, kept }
  }

  test('each call of a batch has the outcome that it has alone', async () => {
    const { backend, gateway, kept } = await start()
    const subscriber = await connectRaw(gateway.port)
    open.onEnd(() => subscriber.destroy())
    await subscriber.subscribe('room:heard', 1, 2)
    await backend.publish('room:1', 'first', { id: 'used' })
    const denied = [
      ['secret', 'x'],
      ['room:1', 'other', { id: 'used' }],
      ['private', 'x'],
    ]
    const invalid = [
      ['', 'x'],
      ['room:1', {}],
      ['room:1', '\ud800'],
      ['room:1', 'x', { ttl: 1 }],
      ['room:1', 'x'.repeat(66_000)],
    ]
    for (const bad of [denied, [...denied, ...invalid]]) {
      const calls = bad.flatMap((each) => [
        each,
        ['room:heard', 'x'],
        ['room:1', Uint8Array.of(255)],
      ])
      const alone = []
      for (const args of calls) alone.push(await outcomeOf(backend.publish(...args)))
      expect(alone.map((each) => each.retry ?? each)).toEqual(bad.flatMap(() => [false, 1, 0]))
      expect(await Promise.all(calls.map((args) => outcomeOf(backend.publish(...args))))).toEqual(
        alone,
      )
    }
    expect(await kept('room:heard')).toHaveLength(2 * (3 + 8))
  })

  test('one id for different messages fails a publishBatch unsent, but only one of merged calls', async () => {
    const { backend, statuses, kept } = await start()
    const first = { channel: 'room:1', payload: 'é', id: 'a' }
    for (const [between, change] of [
      [0, { channel: 'room:2' }],
      [300, { payload: 'y' }],
    ]) {
      const others = times(between, () => ({ channel: 'room:1', payload: 'x' }))
      expect(
        await outcomeOf(backend.publishBatch([first, ...others, { ...first, ...change }])),
      ).toMatchObject({
        code: 'BADREQUEST',
        message: expect.stringContaining(
          `messages[${between + 1}].id is also the id of messages[0]`,
        ),
      })
    }
    expect(statuses).toEqual([])
    await backend.publishBatch([first, first, { ...first, payload: Buffer.from('é') }])
    expect(await kept('room:1')).toEqual(['é'])
    const merged = await Promise.all(
      ['b', 'b', 'c', undefined].map((id, at) =>
        outcomeOf(backend.publish('room:3', `${at}`, { id })),
      ),
    )
    expect(merged.flatMap(({ code }) => code ?? [])).toEqual(['KEYREUSED'])
    expect(await kept('room:3')).toHaveLength(3)
  })

  test.each([
    ['the defaults', [], 20],
    ['no ids', ['--http-idempotency-window', '0'], 20],
    ['a low size limit', ['--http-max-payload', '10kb'], 200],
  ])('with %s, 1,000 messages need few requests', async (_, directives, most) => {
    const { backend, statuses, kept } = await start(...directives)
    const payloads = times(1000, (at) => `${at} ${'✓"'.repeat(at % 300)}`)
    for (const channel of ['room:1', 'room:2']) {
      statuses.length = 0
      await Promise.all(payloads.map((payload) => backend.publish(channel, payload)))
      expect((await kept(channel)).toSorted((a, b) => parseInt(a) - parseInt(b))).toEqual(payloads)
    }
    // The second round knows the limit.
    expect(new Set(statuses)).toEqual(new Set([200]))
    expect(statuses.splice(0).length).toBeLessThan(most)
    expect(
      await backend.publishBatch(payloads.map((payload) => ({ channel: 'room:3', payload }))),
    ).toHaveLength(1000)
    expect(await kept('room:3')).toEqual(payloads)
    expect(statuses.length).toBeLessThan(most)
  })

  test('a batch in parts fails as one request does', async () => {
    const { backend, kept } = await start()
    const batch = times(300, (at) => ({ channel: 'room:1', payload: `${at}` }))
    const changed = (change) => batch.with(200, { ...batch[200], ...change })
    for (const change of [
      { channel: '' },
      { payload: {} },
      { payload: '\ud800' },
      { payload: undefined },
      { id: 'ü'.repeat(128) },
      { ttl: 1 },
    ]) {
      const short = await outcomeOf(backend.publishBatch([changed(change)[200]]))
      expect(await outcomeOf(backend.publishBatch(changed(change)))).toEqual(
        JSON.parse(JSON.stringify(short).replaceAll('[0]', '[200]')),
      )
    }
    expect(await kept('room:1')).toEqual([])
    await expect(backend.publishBatch(changed({ channel: 'secret' }))).rejects.toMatchObject({
      code: 'NOPERM',
      message: expect.stringMatching(/^messages\[200]: No perm/),
      receivers: times(300, (at) => (at === 200 ? null : 0)),
    })
    expect(await kept('room:1')).toHaveLength(299)
  })

  test('the frames of simultaneous streams share requests, and stay in order', async () => {
    const { backend, statuses, kept } = await start()
    const sources = []
    const streams = await Promise.all(
      times(50, (at) =>
        publishStream(
          backend,
          `room:${at}`,
          new ReadableStream({ start: (source) => sources.push(source) }),
        ),
      ),
    )
    statuses.length = 0
    for (const source of sources) source.enqueue('word')
    for (const source of sources) source.close()
    await Promise.all(streams.map(({ done }) => done))
    expect(statuses.length).toBeLessThan(10)
    const frames = (await kept('room:49')).map((frame) => JSON.parse(frame))
    expect(frames.map(({ seq }) => seq)).toEqual([...frames.keys()])
    expect(frames.at(-1).end).toBe(true)
  })
}
