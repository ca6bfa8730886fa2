/** XPUBLISH and Idempotency-Key across gateways. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { PUBLISH_DENIED } from '../../../server/fleet/broker/broker.ts'
import { digestOf } from '../../../server/fleet/broker/once/once.ts'
import { keySlot } from '../../../server/foundation/base/key-slot.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { callerAt, gatewayOn, type Caller } from '../../support/upstream/gateway-on.ts'
import { HttpClient } from '../../support/wire/http-client.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import type { TestGateway } from '../../support/server.ts'
import type { Directives } from '../../support/core/settings.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { startStableCluster } from '../../support/topologies/cluster.ts'
import type { Node } from '../../support/topologies/node.ts'
import { startStableTrio } from '../../support/topologies/sentinel.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import type { Topology } from '../../support/topologies/topology.ts'
import { gatewayRules } from '../../support/upstream/upstream-user.ts'

const IDS = '{respcast:default:data}:ids'
const HISTORY = { history: 'room:* sender yes' }
const KEY_REUSED = expect.stringMatching(/^-KEYREUSED /) as unknown
const NOT_PUBLISHED = '-TRYAGAIN not published'

async function subscriberAt({ port }: { readonly port: number }, ...command: string[]) {
  const connection = await LineConnection.open(port)
  connection.raw.command(...command)
  await connection.ask('PING')
  return connection
}

/** Two gateways, a session of one user at each, and a subscriber at the upstream itself. */
async function bedOn<T extends Topology>(starting: Promise<T>, directives: Directives = {}) {
  const upstream = await starting
  onTestFinished(() => upstream.stop())
  const [a, b] = await Promise.all([
    gatewayOn(upstream, directives),
    gatewayOn(upstream, directives),
  ])
  const token = await tokenOf('ann')
  const [atA, atB] = [await callerAt(a, token), await callerAt(b, token)]
  const native = await subscriberAt({ port: await upstream.portFor(IDS) }, 'PSUBSCRIBE', '[rcn]*')
  let barriers = 0
  /** The payloads since the last call. A last message takes the same path, so that none is still on its way. */
  const delivered = async (): Promise<string[]> => {
    const barrier = `barrier ${++barriers}`
    await untilAnswered(atA, barrier, 'chat', barrier)
    const payloads = () => native.pushes('pmessage').map(([, , , payload = '']) => payload)
    await eventually(payloads).toContain(barrier)
    return payloads().slice(payloads().indexOf(`barrier ${barriers - 1}`) + 1, -1)
  }
  return { upstream, a, b, atA, atB, delivered }
}

type Bed = Awaited<ReturnType<typeof bedOn>>

/** Sends an XPUBLISH again while it gets TRYAGAIN, as a client does. */
async function untilAnswered(call: Caller, ...args: string[]) {
  let reply: unknown
  await eventually(async () => (reply = await call('XPUBLISH', ...args))).not.toEqual(
    expect.stringMatching(/^-TRYAGAIN /),
  )
  return reply
}

async function senders(gateway: TestGateway, channel: string, count: number) {
  const follower = await LineConnection.follow(gateway.port, channel, '0')
  await eventually(() => follower.events).toHaveLength(count)
  return follower.pushes('xmessage').map(([, , payload, , sender]) => [payload, sender])
}

/** What holds in every topology. */
async function expectOnce({ a, b, atA, atB, delivered }: Bed): Promise<void> {
  const bob = await callerAt(b, await tokenOf('bob'))
  for (const channel of ['chat', 'room:1']) {
    const id = `id of ${channel}`
    expect(await atA('XPUBLISH', id, channel, 'one')).toBeGreaterThan(0)
    const first = await atA('XPUBLISH', id, channel, 'one')
    // A new publish would count this one too.
    await subscriberAt(b, 'SUBSCRIBE', channel)
    expect(await atB('XPUBLISH', id, channel, 'one')).toBe(first)
    expect(await atB('XPUBLISH', id, channel, 'two')).toEqual(KEY_REUSED)
    expect(await atB('XPUBLISH', id, 'news', 'one')).toEqual(KEY_REUSED)
    expect(await bob('XPUBLISH', id, channel, 'of bob')).toBeGreaterThan(0)
    expect(await delivered()).toEqual(['one', 'of bob'])
  }
  expect([a, b].map(({ core }) => core.counters.publishRepeats)).toEqual([2, 2])
  expect(await senders(a, 'room:1', 2)).toEqual([
    ['one', 'jwt:ann'],
    ['of bob', 'jwt:bob'],
  ])
}

/** The ids of {@link expectOnce} are still known, and new ones work. */
async function expectKept({ atA, atB, delivered }: Bed): Promise<void> {
  for (const call of [atA, atB]) {
    expect(await untilAnswered(call, 'id of chat', 'chat', 'one')).toBeTypeOf('number')
    expect(await untilAnswered(call, 'new', 'chat', 'new')).toBeTypeOf('number')
  }
  expect(await delivered()).toEqual(['new'])
}

describe('an id is published once', () => {
  test('with one upstream, also after SCRIPT FLUSH, until FLUSHALL', async () => {
    const bed = await bedOn(startStandalone(), { ...HISTORY, 'upstream-gap-tcp': 'ignore' })
    await expectOnce(bed)
    await bed.upstream.node.ask('SCRIPT', 'FLUSH')
    await expectKept(bed)
    await bed.upstream.node.ask('FLUSHALL')
    for (const call of [bed.atA, bed.atB]) await untilAnswered(call, 'new', 'chat', 'new')
    expect(await bed.delivered()).toEqual(['new'])
  })

  test('with Sentinel, also after a failover to a replica that has it', async () => {
    const bed = await bedOn(startStableTrio(), { ...HISTORY, 'upstream-gap-tcp': 'ignore' })
    const { upstream, atA, atB } = bed
    await expectOnce(bed)
    const old = await upstream.master()
    const replica = upstream.nodes.find((node) => node !== old) as Node
    await eventually(() => replica.ask('HLEN', IDS)).toBe(await old.ask('HLEN', IDS))
    await upstream.failOver()
    await old.kill()
    for (const call of [atA, atB]) {
      expect(await untilAnswered(call, 'id of chat', 'chat', 'two')).toEqual(KEY_REUSED)
    }
  })

  test('in a Cluster, also during and after a migration of the slot', async () => {
    const bed = await bedOn(startStableCluster(), { ...HISTORY, 'upstream-gap-tcp': 'ignore' })
    const { upstream, atA, atB, delivered } = bed
    await expectOnce(bed)
    const slot = keySlot(IDS)
    const from = await upstream.ownerOf(slot)
    const to = (await upstream.masters()).find((node) => node !== from) as Node
    const migration = { isRunning: true }
    const moved = upstream.moveSlot(slot, to).finally(() => (migration.isRunning = false))
    const sent: string[] = []
    do {
      const payload = `${sent.length}`
      sent.push(payload)
      for (const call of [atA, atB]) await untilAnswered(call, payload, 'chat', payload)
    } while (migration.isRunning)
    await moved
    expect((await delivered()).toSorted()).toEqual(sent.toSorted())
    await expectKept(bed)
    expect(await to.ask('HLEN', IDS)).toBeGreaterThan(0)
  })

  test('only at each gateway with upstream-control no, which reports no retry window', async () => {
    const bed = await bedOn(startStandalone(), { 'upstream-control': 'no' })
    const { upstream, a, atA, atB, delivered } = bed
    for (const call of [atA, atA, atB, atB])
      expect(await call('XPUBLISH', '1', 'chat', 'x')).toBe(1)
    await eventually(() => a.core.counters.messagesPublished).toBe(1)
    expect(await delivered()).toEqual(['x', 'x'])
    const connection = await LineConnection.open(a.port)
    await connection.ask('PING', 'respcast-retry')
    expect(connection.pushes('retry')).toEqual([['retry', '0']])
    expect(await upstream.node.ask('DBSIZE')).toBe(0)
    expect(textOf(await upstream.node.ask('INFO', 'commandstats'))).not.toContain('cmdstat_eval')
  })

  test('if the reply of the upstream is lost', async () => {
    const fleet = await RealFleet.start()
    const [a, b] = await Promise.all([fleet.add('a'), fleet.add('b')])
    const native = await subscriberAt(fleet.upstream, 'SUBSCRIBE', 'chat')
    const atA = await callerAt(a)
    a.link.hold('down')
    const reply = atA('XPUBLISH', '1', 'chat', 'x')
    await eventually(() => native.pushes('message')).toHaveLength(1)
    a.link.cutAll()
    a.link.release()
    expect(await reply).toBe('-TRYAGAIN unknown whether published')
    expect(await b.ask('XPUBLISH 1 chat x')).toBe(1)
    expect(await untilAnswered(atA, '1', 'chat', 'x')).toBe(1)
    await native.ask('PING')
    expect(native.pushes('message')).toHaveLength(1)
  })
})

test('XPUBLISH counts the receivers as PUBLISH does', async () => {
  const { upstream, a, b, atA, atB } = await bedOn(startStandalone(), HISTORY)
  const steps: (readonly [at: { port: number }, ...command: string[]])[] = [
    [a, 'PING'],
    [a, 'SUBSCRIBE', 'chat', 'room:1'],
    [a, 'SUBSCRIBE', 'chat', 'room:1'],
    [a, 'PSUBSCRIBE', 'ch*', 'room:*'],
    [a, 'PSUBSCRIBE', 'ch?t', 'chx*', 'room:[12]'],
    [b, 'PSUBSCRIBE', 'ch*x', 'room:*x'],
    [b, 'XSUBSCRIBE', 'STREAMS', 'room:1', '$'],
    [b, 'SUBSCRIBE', 'chat', 'room:1'],
    [upstream.node, 'SUBSCRIBE', 'chat', 'room:1'],
  ]
  let id = 0
  for (const [at, ...command] of steps) {
    await subscriberAt(at, ...command)
    for (const call of [atA, atB]) {
      for (const channel of ['chat', 'room:1']) {
        const expected = await call('PUBLISH', channel, 'x')
        expect(await call('XPUBLISH', `${++id}`, channel, 'x'), `${id}`).toBe(expected)
      }
    }
  }
})

test('an Idempotency-Key holds across gateways', async () => {
  const { a, b, atB, delivered } = await bedOn(startStandalone())
  const authorization = `Bearer ${await tokenOf('ann')}`
  const post = async (gateway: TestGateway, key: string, path: string, body: string) => {
    const http = new HttpClient(gateway.httpPort, { authorization })
    const headers = { 'idempotency-key': key, 'content-type': 'application/json' }
    const answer = await http.post(path, body, headers).finally(() => http.close())
    expect(answer.headers['respcast-retry-window']).toBe('300000')
    return [answer.status, answer.headers['idempotent-replayed'], answer.json]
  }
  const reused = [
    422,
    undefined,
    { error: expect.objectContaining({ code: 'KEYREUSED' }) as unknown },
  ]
  expect(await post(a, 'k', '/publish/chat', '1')).toEqual([
    200,
    undefined,
    { receivers: 1, exact: false },
  ])
  expect(await post(b, 'k', '/publish/chat', '1')).toEqual([
    200,
    'true',
    { receivers: 1, exact: false },
  ])
  expect(await post(b, 'k', '/publish/chat', '2')).toEqual(reused)
  expect(await atB('XPUBLISH', 'k', 'chat', '1')).toBe(1)
  expect(await delivered()).toEqual(['1'])

  // More than ten, so that one index is the prefix of another.
  const payloads = Array.from({ length: 12 }, (_, at) => `m${at}`)
  const batch = payloads.map((payload, at) => ({ channel: at === 1 ? 'unheard' : 'chat', payload }))
  const results = payloads.map((_, at) => ({ receivers: at === 1 ? 0 : 1, exact: false }))
  const postBatch = (gateway: TestGateway, messages: object[]) =>
    post(gateway, 'batch', '/publish', JSON.stringify(messages))
  expect(await postBatch(a, batch)).toEqual([200, undefined, { results }])
  expect(await postBatch(b, batch)).toEqual([200, 'true', { results }])
  expect(await postBatch(b, batch.slice(1))).toEqual(reused)
  expect(await delivered()).toEqual(payloads.toSpliced(1, 1))
})

test('the first answer wins over what the hook says about a repeat', async () => {
  const { a, b, atA, atB, delivered } = await bedOn(startStandalone(), HISTORY)
  const answers = {
    pass: () => undefined,
    replace: () => ({ payload: 'replaced' }),
    drop: () => ({ drop: true }),
    reject: () => ({ reject: 'no' }),
    fail: () => Promise.reject(new Error('down')),
  }
  let answer: keyof typeof answers = 'pass'
  for (const { core } of [a, b]) core.hooks.add('room:*', 'test', () => answers[answer]())
  const send = (call: Caller, id: string, verdict: typeof answer) => {
    answer = verdict
    return call('XPUBLISH', id, 'room:1', id)
  }
  const count = await send(atA, 'passed', 'pass')
  expect(await send(atA, 'original', 'replace')).toBe(count)
  expect(await send(atA, 'dropped', 'drop')).toBe(0)
  for (const verdict of Object.keys(answers) as (typeof answer)[]) {
    expect(await send(atB, 'passed', verdict), verdict).toBe(count)
    expect(await send(atB, 'original', verdict), verdict).toBe(count)
    expect(await send(atB, 'dropped', verdict), verdict).toBe(0)
  }
  expect(await send(atA, 'late', 'reject')).toBe('-REJECTED no')
  expect(await send(atA, 'late', 'fail')).toBe(NOT_PUBLISHED)
  expect(await send(atB, 'late', 'pass')).toBe(count)
  expect(await delivered()).toEqual(['passed', 'replaced', 'late'])
  expect(await senders(b, 'room:1', 3)).toEqual(
    ['passed', 'replaced', 'late'].map((payload) => [payload, 'jwt:ann']),
  )
})

test("a hook's late answer sends a gap to the pages of another gateway", async () => {
  const { a, b, atA } = await bedOn(startStandalone(), {
    ...HISTORY,
    'publish-hook-timeout': '100',
  })
  await eventually(() => a.core.control.nodes).toHaveLength(1)
  const page = connectBrowser(b.wsUrl, { token: await tokenOf('bob') })
  onTestFinished(() => page.close())
  const gaps: string[] = []
  for (const [channel, options] of [
    ['chat', {}],
    ['room:1', { from: 'now' }],
  ] as const) {
    const on = { gap: () => void gaps.push(channel) }
    await page.subscribe(channel, { ...options, on }).ready
  }
  const stored = Promise.withResolvers<void>()
  a.core.hooks.add('*', 'onPublish', () => stored.promise)
  for (const channel of ['chat', 'room:1'])
    expect(await atA('PUBLISH', channel, 'x')).toBe(NOT_PUBLISHED)
  stored.resolve()
  await eventually(() => gaps).toEqual(['chat', 'room:1'])
})

test('each XPUBLISH is one command to the upstream', async () => {
  const { upstream, atA } = await bedOn(startStandalone(), HISTORY)
  const monitor = await LineConnection.open(upstream.node.port)
  await monitor.ask('MONITOR')
  for (const id of ['1', '2', '2']) await atA('XPUBLISH', id, 'room:1', 'counted')
  await upstream.node.ask('ECHO', 'end')
  let text = ''
  await eventually(() => (text += monitor.raw.takeAll())).toContain('"ECHO" "end"')
  const own = text
    .split('\r\n')
    .filter((line) => !line.includes(' lua] '))
    .filter((line) => line.includes(IDS) || /] "S?PUBLISH" .*(counted|jwt:ann)/.test(line))
  expect(own.map((line) => /] "(\w+)"/.exec(line)?.[1])).toEqual(['EVAL', 'EVALSHA', 'EVALSHA'])
})

describe('the upstream', () => {
  test('needs only the documented user, and a denial uses up no id', async () => {
    const fleet = await RealFleet.start()
    const { upstream } = fleet
    const rule = ['ACL', 'SETUSER', 'gateways', 'on', '>long-and-random', ...gatewayRules()]
    await upstream.ask(...rule)
    const gateway = await fleet.add('a', {
      directives: { 'upstream-user': 'gateways', 'publish-max-ids': '2' },
      env: { RESPCAST_CONF_UPSTREAM_PASSWORD: rule[4]?.slice(1) ?? '' },
    })
    const native = await subscriberAt(upstream, 'SUBSCRIBE', 'chat')
    await upstream.ask('ACL', 'LOG', 'RESET')
    for (const id of [1, 2, 3, 3]) expect(await gateway.ask(`XPUBLISH ${id} chat ${id}`)).toBe(1)
    expect(await upstream.ask('ACL', 'LOG')).toEqual([])

    await upstream.ask('ACL', 'SETUSER', 'gateways', 'resetchannels', '&{respcast:*', '&__*')
    const call = await callerAt(gateway)
    const denied = await untilAnswered(call, '4', 'chat', '4')
    expect(denied).toBe(`-${PUBLISH_DENIED}`)
    await upstream.ask('ACL', 'SETUSER', 'gateways', 'allchannels')
    expect(await untilAnswered(call, '4', 'chat', 'other')).toBe(1)
    await native.ask('PING')
    expect(native.pushes('message').map((push) => push[2])).toEqual(['1', '2', '3', 'other'])
  })

  test.each(['publish-max-ids', 'publish-max-ids-per-user'])(
    'reports how long ids last at %s',
    async (limit) => {
      const fleet = await RealFleet.start()
      const directives = { [limit]: '2', 'http-idempotency-window': '100000' }
      const gateway = await fleet.add('a', { directives })
      const warnings = () => gateway.warnings(/^publish ids evicted early/)
      await gateway.ask('XPUBLISH 1 chat a', 'XPUBLISH 2 chat a')
      expect(warnings()).toEqual([])
      // Makes the first id 10,000 s older.
      const slot = `s${digestOf(['default'])}0`
      const [endsMs, id] = textOf(await fleet.upstream.ask('HGET', IDS, slot)).split(' ')
      await fleet.upstream.ask('HSET', IDS, slot, `${Number(endsMs) - 10_000_000} ${id}`)
      for (const next of [3, 4]) await gateway.ask(`XPUBLISH ${next} chat a`)
      expect(warnings()).toMatchObject([
        { keptSeconds: expect.closeTo(10_000, -3), windowSeconds: 100_000 },
      ])
    },
  )

  test('keeps ids of an unknown format, and publishes nothing', async () => {
    const { upstream, atA, delivered } = await bedOn(startStandalone())
    await upstream.node.ask('HSET', IDS, 'format', '2')
    expect(await atA('XPUBLISH', '1', 'chat', 'x')).toMatch(/^-ERR not published/)
    expect(await upstream.node.ask('HLEN', IDS)).toBe(1)
    await upstream.node.ask('DEL', IDS)
    expect(await delivered()).toEqual([])
  })

  test.each([
    ['is above maxmemory', ['maxmemory', '1'], 1],
    ['lacks its replicas', ['min-replicas-to-write', '1'], NOT_PUBLISHED],
  ])('that %s leaves no id half used', async (_, [name = '', value = ''], reply) => {
    const { upstream, atA, atB, delivered } = await bedOn(startStandalone())
    await upstream.node.ask('CONFIG', 'SET', name, value)
    expect(await atA('XPUBLISH', '1', 'chat', 'x')).toBe(reply)
    await upstream.node.ask('CONFIG', 'SET', name, '0')
    expect(await untilAnswered(atB, '1', 'chat', 'x')).toBe(1)
    expect(await delivered()).toEqual(['x'])
  })
})
